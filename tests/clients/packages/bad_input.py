"""What no good client sends. It is refused with a sentence in the client's own form, nothing of it
is stored, and memory stays small."""

import gzip
import socket
import struct
import tarfile
import unittest
import zlib

import archives
from archives import as_json, b64, digest, packed, pattern, sha256, tar_entries, tar_head
from archives import tgz, zipped
from formats import FORMATS, JSON, Cargo, Files, Npm, Oci, Pypi, for_each_format
from store import BUCKET, Case, Request, until

MIB = 1 << 20
DEEP = b"[" * 10_000 + b"]" * 10_000
# As they stand in a path.
BAD_SEGMENTS = ["..", ".", "%2e%2e", "a%2f..%2fb", "..%5cb", "a%00b", "a%0ab", "%ff", "a" * 10_000]
# The first letters are Cyrillic and of full width; the Kelvin sign is `k` in lower case.
BAD_NAMES = ["\u0430pp", "\uff41pp", "\u212ait", "a\u202eb", "..", "../b", "a b", "", ".coffer"]
BAD_NAMES += ["a" * 10_000]


def deflated_zeros(before, mebibytes, after):
    """A deflate stream with many zeros in its middle, with the CRC and length of its content."""
    packer, zeros = zlib.compressobj(9, wbits=-15), bytes(MIB)
    first, each = (packer.compress(x) + packer.flush(zlib.Z_FULL_FLUSH) for x in [before, zeros])
    crc = zlib.crc32(before)
    for _ in range(mebibytes):
        crc = zlib.crc32(zeros, crc)
    stream = first + each * mebibytes + packer.compress(after) + packer.flush()
    return stream, zlib.crc32(after, crc), len(before) + mebibytes * MIB + len(after)


def tar_bomb(files, path):
    before = tar_entries(files) + tar_head(path, 2048 * MIB)
    stream, crc, length = deflated_zeros(before, 2048, bytes(1024))
    return packed(b"")[:10] + stream + struct.pack("<II", crc, length)


def zip_of(path, stream, crc, length, names):
    """A zip archive of one deflated entry, which its directory lists under each of `names`."""
    sizes = struct.pack("<HHHIIII", 20, 0, 8, 0, crc, len(stream), length)
    entry = b"PK\3\4" + sizes + struct.pack("<HH", len(path), 0) + path + stream
    rows = [b"PK\1\2\x14\0" + sizes + struct.pack("<H16x", len(name)) + name for name in names]
    directory, count = b"".join(rows), len(rows)
    place = (count, count, len(directory), len(entry))
    end = b"PK\6\6" + struct.pack("<QHH8x4Q", 44, 45, 45, *place)
    end += b"PK\6\7" + struct.pack("<IQI", 0, len(entry) + len(directory), 1)
    end += b"PK\5\6" + struct.pack("<4xHHIIH", *[min(count, 0xFFFF)] * 2, *place[2:], 0)
    return entry + directory + end


def lying_tars(files, root):
    """Archives of these files, each with one thing wrong."""
    whole = tgz(files)
    return {
        "dots": tgz([*files, (f"{root}/../../evil", b"x")]),
        "absolute path": tgz([*files, ("/etc/evil", b"x")]),
        "dots in a long name": tgz([*files, (f"{root}/{'a' * 200}/../../../evil", b"x")]),
        "a path twice": tgz([*files, (files[0][0], files[0][1] + b"\n")]),
        "symbolic link": tgz(files, tar_head(f"{root}/link", 0, tarfile.SYMTYPE, "/etc/passwd")),
        "hard link": tgz(files, tar_head(f"{root}/link", 0, tarfile.LNKTYPE, "../../etc/passwd")),
        "shorter than it says": tgz(files, tar_head(f"{root}/short", MIB)),
        "cut short": whole[: len(whole) // 2],
        "no manifest": tgz(files[1:]),
        "not gzip": pattern(1, 3000),
        "nothing": b"",
        "bomb": tar_bomb(files, f"{root}/zeros"),
    }


class BadInput(Case):
    def refuses(self, repository, requests, *statuses):
        """Each of these named requests is refused, and leaves the repository as it was."""
        before = repository.objects()
        for name, request in requests.items():
            with self.subTest(name[:40]):
                answers = []
                growth = self.store.growth_during(lambda: answers.append(self.store.send(request)))
                repository.complaint(answers[0].expect(*statuses or (400, 413, 422)))
                self.assertLess(growth, 64 * MIB)
        self.assertEqual(repository.objects(), before)

    def refuses_archives(self, repository, lies, **more):
        uploads = {x: repository.upload("tool", "1.0.0", lie, **more) for x, lie in lies.items()}
        self.refuses(repository, uploads)
        # So it was for what they had in them.
        repository.published("tool", "1.0.0")


class Archives(BadInput):
    def test_crates(self):
        files = archives.crate_files("tool", "1.0.0")
        lies = lying_tars(files, "tool-1.0.0")
        lies["another folder"] = tgz([*files, ("tool-1.0.0-other/evil", b"x")])
        for name, version in [("other", "1.0.0"), ("tool", "1.0.1")]:
            manifest = archives.crate_files(name, version)[0][1]
            lies[f"manifest of {name} {version}"] = tgz([(files[0][0], manifest), *files[1:]])
        lies["deep manifest"] = tgz([(files[0][0], files[0][1] + b"deep = " + DEEP), *files[1:]])
        self.refuses_archives(Cargo(self.store), lies)

    def test_a_million_entries(self):
        head, packer = tar_head("tool-1.0.0/000000"), zlib.compressobj(1, wbits=31)
        parts = [packer.compress(tar_entries(archives.crate_files("tool", "1.0.0")))]
        unnamed = int(head[148:154], 8) - sum(b"000000")
        for name in (b"%06d" % number for number in range(1_000_000)):
            checked = head[:11], name, head[17:148], b"%06o" % (unnamed + sum(name)), head[154:]
            parts.append(packer.compress(b"".join(checked)))
        parts += [packer.compress(bytes(1024)), packer.flush()]
        self.refuses_archives(Cargo(self.store), {"a million entries": b"".join(parts)})

    def test_tarballs_of_npm(self):
        lies = lying_tars(archives.npm_files("tool", "1.0.0"), "package")
        lies["manifest of another"] = tgz(archives.npm_files("other", "1.0.0"))
        lies["deep manifest"] = tgz([("package/package.json", DEEP)])
        self.refuses_archives(Npm(self.store), lies)

    def test_source_distributions(self):
        lies = lying_tars(archives.sdist_files("tool", "1.0.0"), "tool-1.0.0")
        form = {"file": "tool-1.0.0.tar.gz", "filetype": "sdist", "pyversion": "source"}
        self.refuses_archives(Pypi(self.store), lies, **form)

    def test_wheels(self):
        files, path = archives.wheel_files("tool", "1.0.0"), "tool-1.0.0.dist-info/METADATA"
        others, about = [x for x in files if x[0] != path], dict(files)[path]
        small, (stream, crc, length) = (
            deflated_zeros(about, 0, b""),
            deflated_zeros(about, 512, b""),
        )
        name = path.encode()
        lies = {
            "dots": zipped([*files, ("../evil.py", b"x")]),
            "absolute path": zipped([*files, ("/etc/evil", b"x")]),
            "a path twice": zipped([*files, (path, about + b"Requires-Dist: evil\n")]),
            "no metadata": zipped(others),
            "metadata of another": zipped([*others, (path, archives.core_metadata("b", "1.0.0"))]),
            "another version": zipped([*others, (path, archives.core_metadata("tool", "2"))]),
            "cut short": zipped(files)[:-30],
            "not zip": pattern(1, 3000),
            "bomb": zip_of(name, stream, crc, length, [name]),
            "longer than it says": zip_of(name, stream, small[1], small[2], [name]),
            "a million in one place": zip_of(
                name, *small, [name, *(b"%d" % n for n in range(10**6))]
            ),
        }
        self.refuses_archives(Pypi(self.store), lies)

    def test_a_wheel_may_list_some_entries_out_of_order(self):
        repository, files = Pypi(self.store), archives.wheel_files("tool", "1.0.0")
        many = [*files, *((f"tool/{n}", b"") for n in range(1100))]
        scattered = repository.upload("tool", "1.0.0", zipped(many, reverse_directory=True))
        self.assertIn("out of order", repository.complaint(self.store.send(scattered).expect(400)))
        patched = repository.upload("tool", "1.0.0", zipped(files, reverse_directory=True))
        self.store.send(patched).expect(200)


class Bodies(BadInput):
    def test_files(self):
        repository = Files(self.store)
        good, other = repository.upload("tool", "1.0.0", b"bytes"), bytes(32)
        sums = {
            "X-Checksum-Sha256": other.hex(),
            "X-Checksum-Sha1": other[:20].hex(),
            "X-Checksum-Md5": other[:16].hex(),
            "Content-MD5": b64(other[:16]),
            "Repr-Digest": f"sha-256=:{b64(other)}:",
        }
        wrong = [*sums.items(), *((name, "sha-256=nonsense") for name in sums)]
        self.refuses(repository, {f"{x}: {y}": good._replace(headers={x: y}) for x, y in wrong})
        self.refuses(repository, {"latest": repository.upload("tool", "latest", b"x")})

    def test_cargo(self):
        repository = Cargo(self.store)
        crate = repository.artifact("tool", "1.0.0", b"")
        good = repository.upload("tool", "1.0.0", crate)
        bodies = {
            "nothing": b"",
            "metadata of 4 GiB": b"\xff" * 4 + good.body[4:],
            "crate of 4 GiB": good.body[: -len(crate) - 4] + b"\xff" * 4 + crate,
            "shorter than it says": good.body[:-1],
            "longer than it says": good.body + b"x",
            "deep": repository.upload("tool", "1.0.0", crate, DEEP).body,
            "no JSON": repository.upload("tool", "1.0.0", crate, b"\xff{").body,
        }
        for version in ["1", "01.0.0", "1.0.0/../x", "1.0.0-" + "a" * 10_000]:
            artifact = repository.artifact("tool", version, b"")
            bodies[f"version {version}"] = repository.upload("tool", version, artifact).body
        self.refuses(repository, {name: good._replace(body=x) for name, x in bodies.items()})
        repository.published("tool", "1.0.0")
        built = repository.artifact("tool", "1.0.0+b", b"")
        self.refuses(repository, {"build": repository.upload("tool", "1.0.0+b", built)}, 400, 409)

    def test_npm(self):
        repository = Npm(self.store)
        tarball = repository.artifact("tool", "1.0.0", pattern(1, 3000))
        good, data = repository.upload("tool", "1.0.0", tarball), b64(tarball).encode()
        changes = {
            "base64 cut short": (data, data[:-5]),
            "not base64": (data, data[:99] + b"*" + data[100:]),
            "length": (b'"length": ', b'"length": 1'),
            "integrity": (archives.integrity(tarball).encode(), archives.integrity(b"").encode()),
            "shasum": (digest(tarball, "sha1")[5:].encode(), b"0" * 40),
            "another name": (b'"name": "tool"', b'"name": "other"'),
            "deep": (b'"dist": ', b'"deep": ' + DEEP + b', "dist": '),
            "long text": (b'"dist": ', b'"long": "' + b"a" * 100 * MIB + b'", "dist": '),
            "cut short": (good.body, good.body[:-2]),
            "more behind it": (good.body, good.body + b"{}"),
        }
        bodies = {name: good.body.replace(*change) for name, change in changes.items()}
        self.refuses(repository, {name: good._replace(body=x) for name, x in bodies.items()})

    def test_an_npm_document_without_attachment_publishes_nothing(self):
        repository = Npm(self.store)
        repository.published("tool", "1.0.0")
        for package in ["tool", "other"]:
            path = repository.index(package)
            document = repository.document(package, "2.0.0", b"")
            document["versions"].update(self.store.ask("GET", path).json().get("versions", {}))
            del document["_attachments"]
            self.assertLess(self.store.ask("PUT", path, as_json(document), JSON).status, 500)
        self.assertEqual([repository.versions(x) for x in ["tool", "other"]], [["1.0.0"], []])

    def test_a_large_attachment_is_not_held_in_memory(self):
        repository = Npm(self.store)
        repository.published("tool", "1.0.0", size=8 * MIB)
        files = tar_entries(archives.npm_files("tool", "2.0.0", pattern(2, 100 * MIB)))
        tarball = gzip.compress(files + bytes(1024), 0)
        upload = repository.upload("tool", "2.0.0", tarball)
        self.assertLess(
            self.store.growth_during(lambda: self.store.send(upload).expect(201)), 40 * MIB
        )
        self.assertEqual(sha256(repository.read("tool", "2.0.0").body), sha256(tarball))

    def test_pypi(self):
        repository = Pypi(self.store)
        wheel = repository.artifact("tool", "1.0.0", b"")
        good = repository.upload("tool", "1.0.0", wheel)
        fields = [{"sha256_digest": "0" * 64}, {"md5_digest": "0" * 32}, {":action": "other"}]
        files = ["other-1.0.0", "tool-2.0.0", "../tool-1.0.0", "a/tool-1.0.0"]
        fields += [{"file": f"{stem}-py3-none-any.whl"} for stem in files] + [{"file": "tool.exe"}]
        wrong = {str(x): repository.upload("tool", "1.0.0", wheel, **x) for x in fields}
        wrong["no end"] = good._replace(body=good.body[: -len(repository.BOUNDARY) - 8])
        wrong["no file"] = good._replace(body=good.body.replace(b'"content"', b'"other"'))
        wrong["no form"] = good._replace(headers=JSON)
        wrong["long field"] = repository.upload("tool", "1.0.0", wheel, summary="a" * 100 * MIB)
        self.refuses(repository, wrong, 400, 413, 415)

    def test_manifests(self):
        repository = Oci(self.store)
        manifest = repository.artifact("app", "1", b"layer")
        good = repository.upload("app", "1", manifest)
        config = digest(repository.blobs[manifest][0]).encode()
        bodies = {
            "unknown blob": manifest.replace(config, digest(b"unknown").encode()),
            "path for a digest": manifest.replace(config, b"sha256:../../other"),
            "size": manifest.replace(b'"size": ', b'"size": 1', 1),
            "deep": manifest[:-1] + b', "layers": ' + DEEP + b"}",
            "cut short": manifest[:-1],
        }
        wrong = {name: good._replace(body=body) for name, body in bodies.items()}
        for reference in [digest(b"other"), "md5:" + "0" * 32, "-tag", "a" * 129]:
            wrong[reference] = good._replace(path=repository.download("app", reference))
        wrong["blobs of another image"] = good._replace(path=repository.download("other", "1"))
        wrong["blob"] = repository.blob_upload("app", b"these bytes", digest(b"others"))
        self.refuses(repository, wrong, 400, 404)
        self.refuses(
            repository, {"4 MiB + 1": good._replace(body=manifest.ljust(4 * MIB + 1))}, 413
        )
        self.store.send(good._replace(body=manifest.ljust(4 * MIB))).expect(201)

    def test_chunks(self):
        repository, blob, send = Oci(self.store), pattern(1, 3000), self.store.send
        location = repository.begin("app")
        location = repository.location(send(repository.chunk(location, 0, blob[:1000])).expect(202))
        chunks = {f"at {x}": repository.chunk(location, x, blob[x:]) for x in [0, 999, 1001, 2000]}
        self.refuses(repository, chunks, 416)
        short = repository.chunk(location, 1000, blob[1000:])._replace(body=blob[1000:2000])
        self.refuses(repository, {"shorter than its range": short}, 400, 416)
        elsewhere = repository.chunk(location.replace("/app/", "/other/"), 1000, blob[1000:])
        self.refuses(repository, {"another image": elsewhere}, 404)
        self.assertEqual(self.store.ask("GET", location).expect(204).headers["Range"], "0-999")
        repository.complaint(send(repository.completion(location, digest(blob))).expect(400))
        for named in [digest(blob), digest(blob[:1000])]:
            self.store.ask("HEAD", repository.blob("app", named)).expect(404)


class Heads(BadInput):
    @for_each_format
    def test_names(self, repository):
        uploads = {}
        for name in BAD_NAMES:
            upload = repository.upload(name, "1.0.0", repository.artifact(name, "1.0.0", b""))
            path = "".join(chr(x) if 32 < x < 127 else f"%{x:02x}" for x in upload.path.encode())
            uploads[ascii(name)] = upload._replace(path=path)
        self.refuses(repository, uploads, 400, 404, 405, 414)

    @for_each_format
    def test_paths_lead_nowhere_else(self, repository):
        secret, name = Files(self.store), repository.name
        secret.published("tool", "1.0.0")
        repository.published("tool", "1.0.0")
        inside = [
            key.removeprefix(f"{name}/") for key in repository.objects() if "/.coffer/" in key
        ]
        self.assertTrue(inside)
        paths = [*inside, *(f"tool/{segment}/file.bin" for segment in BAD_SEGMENTS)]
        for up in ["../", "%2e%2e/", "..%2f", "tool/../../", "index/../../", "packages/../../"]:
            paths += [up + secret.key("tool", "1.0.0"), f"{up}{name}/{inside[0]}"]
        requests = [Request(x, f"{repository.base}/{y}") for x in ["GET", "DELETE"] for y in paths]
        self.refuses(repository, {f"{x.method} {x.path}": x for x in requests}, 400, 404, 405, 414)

    @for_each_format
    def test_expect_and_upgrade(self, repository):
        artifact = repository.artifact("tool", "1.0.0", b"x")
        good = repository.upload("tool", "1.0.0", artifact)
        h2c = {
            "Connection": "Upgrade, HTTP2-Settings",
            "Upgrade": "h2c",
            "HTTP2-Settings": "AAMAAABk",
        }
        expecting = good._replace(headers={**good.headers, **h2c, "Expect": "100-continue"})
        # Nobody is asked for a body that would be refused.
        stranger = self.store.begin(expecting, key=None)
        self.assertEqual(stranger.socket.recv(12, socket.MSG_PEEK), b"HTTP/1.1 401")
        repository.complaint(stranger.answer())
        wire = self.store.begin(expecting)
        self.assertEqual(wire.socket.recv(12, socket.MSG_PEEK), b"HTTP/1.1 100")
        wire.send(good.body).answer().expect(200, 201)
        read = self.store.ask("GET", repository.download("tool", "1.0.0"), headers=h2c)
        self.assertEqual(read.body, artifact)

    @for_each_format
    def test_a_packed_body_is_unpacked_or_refused(self, repository):
        artifact = repository.artifact("tool", "1.0.0", b"x")
        good = repository.upload("tool", "1.0.0", artifact)
        headers = {**good.headers, "Content-Encoding": "gzip"}
        stream, crc, length = deflated_zeros(b"", 512, b"")
        bomb = packed(b"")[:10] + stream + struct.pack("<II", crc, length)
        self.store.registry("set", repository.name, "--largest-file", "1 MiB")
        self.refuses(repository, {"bomb": good._replace(body=bomb, headers=headers)}, 400, 413, 415)
        answer = self.store.send(good._replace(body=packed(good.body), headers=headers))
        if answer.status < 300:
            self.assertEqual(repository.read("tool", "1.0.0").body, artifact)
        else:
            repository.complaint(answer.expect(400, 415))

    @for_each_format
    def test_files_that_are_too_large(self, repository):
        self.store.registry("set", repository.name, "--largest-file", "1 MiB")
        large = repository.large_upload("tool", MIB + 1)
        chunked = {**large.headers, "Content-Length": None, "Transfer-Encoding": "chunked"}
        body = b"%x\r\n%b\r\n0\r\n\r\n" % (len(large.body), large.body)
        both = {"with a length": large, "without": large._replace(body=body, headers=chunked)}
        self.refuses(repository, both, 413)

    @for_each_format
    def test_a_head_that_is_too_large(self, repository):
        large = Request("GET", repository.index("tool"), headers={"X-Filling": "a" * 70_000})
        # The door does not know the format, so it answers with JSON that every client can read.
        self.assertIn("maximum", repository.sentence(self.store.send(large).expect(400, 431)))

    def test_a_head_that_is_too_large_for_a_repository_with_a_host_name(self):
        repository = Npm(self.store, "--host", "npm.test")
        large = Request("GET", "/tool", headers={"Host": "npm.test", "X-Filling": "a" * 70_000})
        self.assertIn("maximum", repository.sentence(self.store.send(large).expect(400, 431)))


class Interruptions(BadInput):
    # Small segments, so that a large upload fills several.
    SETTINGS = 'segment_size = "4 MiB"\n'

    def halfway(self, repository, key):
        """An upload of which the server has taken in a part, and the rest of its body."""
        upload = repository.large_upload("tool", 24 * MIB)
        until("earlier uploads are gone", lambda: self.store.live_bytes() < MIB)
        wire = self.store.begin(upload, key).send(upload.body[:-MIB])
        until("the server has stored a part", lambda: self.store.live_bytes() > 4 * MIB)
        return wire, upload.body[-MIB:]

    @for_each_format
    def test_a_key_is_revoked_during_an_upload(self, repository):
        key, before = self.store.user(repository.name, "readwrite"), repository.objects()
        wire, rest = self.halfway(repository, key)
        self.store.manage("DELETE", f"access-keys/{key.access}").expect(204)
        repository.complaint(wire.send(rest).answer().expect(401, 403))
        self.assertEqual(repository.objects(), before)

    @for_each_format
    def test_the_repository_is_deleted_during_an_upload(self, repository):
        wire, rest = self.halfway(repository, self.store.user(repository.name, "readwrite"))
        self.store.registry("delete", repository.name, "--objects", "delete")
        repository.complaint(wire.send(rest).answer().expect(404, 409, 410))
        self.assertEqual(repository.objects(), {})

    def test_a_put_that_is_older_than_a_repository_replaces_nothing_in_it(self):
        Files(self.store)  # It makes the bucket.
        address = {"Bucket": BUCKET, "Key": "later/tool/1/file.bin"}
        url = self.store.s3().generate_presigned_url("put_object", address)
        put = Request("PUT", url.removeprefix(self.store.url), b"evil", {"Expect": "100-continue"})
        wire = self.store.begin(put, key=None)
        self.assertIn(b" 100 ", wire.socket.recv(100))
        repository = Files(self.store, name="later")
        published = repository.published("tool", "1")
        self.assertIn(b"a repository", wire.send(put.body).answer().expect(403).body)
        self.assertEqual(repository.read("tool", "1").body, published)

    @for_each_format
    def test_the_client_goes_away(self, repository):
        before = repository.objects()
        wire, _ = self.halfway(repository, self.store.user(repository.name, "readwrite"))
        wire.socket.close()
        until("the space is back", lambda: self.store.live_bytes() < MIB)
        self.assertEqual(repository.objects(), before)
        repository.published("tool", "9.0.0")


class Stalls(BadInput):
    SETTINGS = '[limits]\nidle_timeout = "1 s"\n'

    def test_a_body_that_does_not_go_on(self):
        repositories = [kind(self.store) for kind in FORMATS]
        uploads = [repository.large_upload("tool", 9000) for repository in repositories]
        wires = [self.store.begin(upload).send(upload.body[:-1000]) for upload in uploads]
        for repository, wire in zip(repositories, wires):
            with self.subTest(repository.FORMAT):
                # The door's answer, as for a head that is too large.
                self.assertIn("timeout", repository.sentence(wire.answer().expect(400, 408)))
                self.assertEqual(repository.versions("tool"), [])


if __name__ == "__main__":
    unittest.main()
