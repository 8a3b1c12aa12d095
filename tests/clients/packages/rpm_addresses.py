"""No list of an RPM upstream sends a client with a key to another address."""

import bz2
import contextlib
import gzip
import hashlib
import sqlite3
import unittest
from compression import zstd

from archives import sha256
from mock_upstream import reply
from more_formats import Rpm
from relayed import OriginCase, group

ELSEWHERE = "http://127.0.0.1/elsewhere"
LOCAL = '<location href="tool.rpm"/>'
BASED = f'<location xml:base="{ELSEWHERE}" href="tool.rpm"/>'
ABSOLUTE = f'<location href="{ELSEWHERE}/tool.rpm"/>'
PACKAGES = """CREATE TABLE packages (  pkgKey INTEGER PRIMARY KEY,  pkgId TEXT,  name TEXT,
  arch TEXT,  version TEXT,  epoch TEXT,  release TEXT,  summary TEXT,  description TEXT,  url TEXT,
  time_file INTEGER,  time_build INTEGER,  rpm_license TEXT,  rpm_vendor TEXT,  rpm_group TEXT,
  rpm_buildhost TEXT,  rpm_sourcerpm TEXT,  rpm_header_start INTEGER,  rpm_header_end INTEGER,
  rpm_packager TEXT,  size_package INTEGER,  size_installed INTEGER,  size_archive INTEGER,
  location_href TEXT,  location_base TEXT,  checksum_type TEXT)"""


def package(location, name="tool"):
    return (
        f'<package pkgid="{name}"><name>{name}</name><version ver="1" rel="1"/>'
        f"<checksum>{name}</checksum><url>{ELSEWHERE}</url>"
        f"<description>Reads xml:base.</description>{location}</package>"
    )


def xml(*packages):
    return f"<metadata>{''.join(packages)}</metadata>".encode()


def deltas(filename):
    return f"<prestodelta><delta><filename>{filename}</filename></delta></prestodelta>".encode()


def zchunk(text, dictionary=b"", digest=hashlib.sha512):
    def number(value):
        return bytes([value | 128]) if value < 128 else bytes([value & 127]) + number(value >> 7)

    shared = zstd.ZstdDict(dictionary, is_raw=True) if dictionary else None
    chunks = [(dictionary, dictionary and zstd.compress(dictionary))]
    for start in range(0, len(text), 50):
        plain = text[start : start + 50]
        chunks.append((plain, zstd.compress(plain, zstd_dict=shared)))
    index = number(3) + number(len(chunks))
    for plain, packed in chunks:
        index += digest(packed).digest()[:16] + number(len(packed)) + number(len(plain))
    data = b"".join(packed for _, packed in chunks)
    header = hashlib.sha256(data).digest() + number(0) + number(2)
    header += number(len(index)) + index + number(0)
    lead = b"\0ZCK1" + number(1) + number(len(header))
    return lead + hashlib.sha256(lead + header).digest() + header + data


def database(base=None, *statements, page_size=1024):
    """Its rows overflow, and with small pages its schema needs several."""
    with contextlib.closing(sqlite3.connect(":memory:", autocommit=True)) as db:
        db.execute(f"PRAGMA page_size = {page_size}")
        db.execute(PACKAGES)
        for it in range(20):
            db.execute(f"CREATE INDEX packagename{it} ON packages (name)")
        db.executemany(
            "INSERT INTO packages (description, url, location_base) VALUES (?, ?, ?)",
            [("long " * 20 * it, ELSEWHERE, base if it == 70 else None) for it in range(100)],
        )
        for it in statements:
            db.execute(it)
        return bz2.compress(db.serialize())


def entry(kind, href, body):
    checksum = f'<checksum type="sha256">{sha256(body)}</checksum>'
    return f'<data type="{kind}">{checksum}<location href="{href}"/></data>'


class Addresses(OriginCase):
    def cache_of(self, files, entries="", primary=None):
        primary = primary or xml(package(LOCAL))
        repomd = f"<repomd>{entry('primary', 'repodata/primary.xml', primary)}{entries}</repomd>"
        files = {"repomd.xml": repomd.encode(), "primary.xml": primary, **files}
        replies = {f"/repodata/{name}": reply(200, body) for name, body in files.items()}
        origin = self.mock(lambda handler: replies.get(handler.path, reply(404))(handler))
        flags = "--allow-private-upstream", "--trust-unsigned", "--public", "true"
        return Rpm(self.store, "--upstream", origin.url, *flags)

    def get(self, repository, name, **options):
        return self.store.ask("GET", f"{repository.base}/repodata/{name}", **options)

    def check(self, kind, name, local, others):
        """The stored repomd.xml names each list under its type, under another, or not at all."""
        bodies = {f"{number}-{name}": it for number, it in enumerate(local + others)}
        for listed in (kind, "group", None):
            entries = [entry(listed, f"repodata/{path}", it) for path, it in bodies.items()]
            cache = self.cache_of(bodies, "".join(entries) if listed else "")
            self.get(cache, "repomd.xml").expect(200)
            for path, body in bodies.items():
                with self.subTest(path=path, listed=listed):
                    self.assertEqual(self.get(cache, path, key=None).expect(200).body, body)
                    if body in local:
                        self.assertEqual(self.get(cache, path).expect(200).body, body)
                    else:
                        self.assertIn(b"use a group", self.get(cache, path).expect(403).body)

    def test_xml(self):
        local, based = xml(package(LOCAL)), xml(package(BASED))
        others = [
            gzip.compress(based),
            xml(package(ABSOLUTE)),
            xml(package(ABSOLUTE.replace("://", "&#58;//"))),
            f'<!DOCTYPE metadata [<!ATTLIST location xml:base CDATA "{ELSEWHERE}">]>'.encode()
            + local,
            b'<?xml version="1.0" encoding="UTF-7"?>' + local,
            based.decode().encode("utf-16-le"),
        ]
        declared = b'<?xml version="1.0" encoding="UTF-8"?>\n' + local + b"\n"
        self.check("filelists", "filelists.xml", [local, zstd.compress(declared)], others)

    def test_deltas(self):
        names = f"{ELSEWHERE}/a.drpm", ELSEWHERE.replace("://", ":<!-- -->//")
        others = [deltas(it) for it in names] + [xml(BASED)]
        self.check("prestodelta", "prestodelta.xml", [deltas("drpms/a.drpm")], others)

    def test_zchunk(self):
        local, based = xml(package(LOCAL)), xml(package(BASED))
        others = [
            zchunk(based),
            zchunk(based, based),
            zchunk(local, digest=hashlib.sha256),
            zchunk(local)[:-1],
        ]
        self.check("primary_zck", "primary.xml.zck", [zchunk(local), zchunk(local, based)], others)

    def test_sqlite(self):
        others = [
            database(ELSEWHERE),
            database(ELSEWHERE, page_size=4096),
            database(None, "CREATE VIEW every AS SELECT * FROM packages"),
            database(None, "CREATE INDEX bases ON packages (location_base)"),
            database(ELSEWHERE, "ALTER TABLE packages DROP COLUMN arch"),
        ]
        local = [database(), database("", page_size=4096), database(page_size=65536)]
        self.check("primary_db", "primary.sqlite.bz2", local, others)

    def test_repomd_cannot_name_a_list_so_that_it_escapes_its_check(self):
        for entries in (
            entry("primary_zck", "repodata/comps.xml", b""),
            entry("primary_zck", "repodata/primary.rpm", b""),
            entry("primary_zck", "repodata/comps.xml?primary", b""),
            entry("primary_zck", "primary.xml.zck", b""),
            entry("primary_db", "repodata/other.sqlite", b""),
            entry("group", f"{ELSEWHERE}/comps.xml", b""),
            f"<tags>{entry('primary_db', 'repodata/comps.xml', b'')}</tags>",
        ):
            with self.subTest(entries=entries):
                cache = self.cache_of({}, entries)
                self.get(cache, "repomd.xml").expect(403)
                self.get(cache, "repomd.xml", key=None).expect(200)

    def test_a_group_leaves_out_addresses_that_it_cannot_remove(self):
        spaced = BASED.replace("base=", "base =")
        primary = xml(package(LOCAL), package(ABSOLUTE, "absolute"), package(spaced, "spaced"))
        files = xml(package(BASED))
        entries = entry("filelists", "repodata/filelists.xml", files)
        both = group(self.cache_of({"filelists.xml": files}, entries, primary))
        index = self.get(both, "repomd.xml").expect(200).body.decode()
        names = [it.removeprefix("repodata/") for it in index.split('"') if it.endswith(".xml.gz")]
        lists = b"".join(gzip.decompress(self.get(both, it).expect(200).body) for it in names)
        self.assertEqual(lists.count(b"<location"), 1)
        self.assertIn(LOCAL.encode(), lists)


if __name__ == "__main__":
    unittest.main()
