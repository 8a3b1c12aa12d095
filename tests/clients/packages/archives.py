"""Crates, tarballs, wheels and images made from nothing; the same arguments give the same bytes."""

import base64
import gzip
import hashlib
import io
import json
import tarfile
import warnings
import zipfile

MANIFEST = "application/vnd.oci.image.manifest.v1+json"
CONFIG = "application/vnd.oci.image.config.v1+json"
LAYER = "application/vnd.oci.image.layer.v1.tar+gzip"


def pattern(seed, length):
    """`length` bytes that follow from `seed`."""
    return hashlib.shake_128(str(seed).encode()).digest(length)


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def digest(data, algorithm="sha256"):
    return f"{algorithm}:{hashlib.new(algorithm, data).hexdigest()}"


def b64(data):
    return base64.b64encode(data).decode()


def integrity(data):
    return "sha512-" + b64(hashlib.sha512(data).digest())


def as_json(value):
    return json.dumps(value).encode()


def tar_head(path, size=0, kind=tarfile.REGTYPE, target=""):
    head = tarfile.TarInfo(path)
    head.size, head.type, head.linkname = size, kind, target
    return head.tobuf(tarfile.GNU_FORMAT)


def tar_entries(files):
    """Pairs of path and bytes as a tar archive without its end."""
    return b"".join(tar_head(path, len(x)) + x + bytes(-len(x) % 512) for path, x in files)


def packed(data):
    return gzip.compress(data, 1, mtime=0)


def tgz(files, more=b""):
    """`more` is put, as it is, behind the entries."""
    return packed(tar_entries(files) + more + bytes(1024))


def zipped(files, reverse_directory=False):
    archive = io.BytesIO()
    with zipfile.ZipFile(archive, "w") as writer, warnings.catch_warnings():
        warnings.simplefilter("ignore")  # Some tests want a path twice.
        for path, data in files:
            writer.writestr(zipfile.ZipInfo(path), data, zipfile.ZIP_DEFLATED, 1)
        if reverse_directory:
            writer.filelist.reverse()
    return archive.getvalue()


def crate_files(name, version, filling=b""):
    manifest = f'[package]\nname = "{name}"\nversion = "{version}"\nedition = "2021"\n'
    files = [("Cargo.toml", manifest.encode()), ("src/lib.rs", b""), ("filling", filling)]
    return [(f"{name}-{version}/{path}", data) for path, data in files]


def npm_files(name, version, filling=b""):
    manifest = as_json({"name": name, "version": version})
    return [("package/package.json", manifest), ("package/filling", filling)]


def core_metadata(name, version, requires=()):
    lines = [f"Name: {name}", f"Version: {version}", "Summary: Greets", "Requires-Python: >=3.8"]
    lines += [f"Requires-Dist: {other}" for other in requires]
    return "\n".join(["Metadata-Version: 2.1", *lines, ""]).encode()


def python_stem(name, version):
    return f"{name.replace('-', '_')}-{version}"


def wheel_name(name, version):
    return f"{python_stem(name, version)}-py3-none-any.whl"


def wheel_files(name, version, filling=b"", requires=()):
    module, info = name.replace("-", "_"), f"{python_stem(name, version)}.dist-info"
    about = b"Wheel-Version: 1.0\nGenerator: tests\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
    files = [
        (f"{module}/__init__.py", f"VERSION = '{version}'\n".encode()),
        (f"{module}/filling", filling),
        (f"{info}/WHEEL", about),
        (f"{info}/METADATA", core_metadata(name, version, requires)),
    ]
    record = "".join(f"{path},,\n" for path in [*dict(files), f"{info}/RECORD"])
    return [*files, (f"{info}/RECORD", record.encode())]


def sdist_files(name, version):
    stem, project = python_stem(name, version), f'[project]\nname = "{name}"\n'.encode()
    return [(f"{stem}/PKG-INFO", core_metadata(name, version)), (f"{stem}/pyproject.toml", project)]


def descriptor(media_type, data):
    return {"mediaType": media_type, "digest": digest(data), "size": len(data)}


def image(*fillings):
    """The manifest of an image with one layer for each filling, and its blobs."""
    tars = [tar_entries([(f"file-{n}", x)]) + bytes(1024) for n, x in enumerate(fillings)]
    layers = [packed(tar) for tar in tars]
    root = {"type": "layers", "diff_ids": [digest(tar) for tar in tars]}
    config = as_json({"architecture": "amd64", "os": "linux", "config": {}, "rootfs": root})
    manifest = {
        "schemaVersion": 2,
        "mediaType": MANIFEST,
        "config": descriptor(CONFIG, config),
        "layers": [descriptor(LAYER, layer) for layer in layers],
    }
    return as_json(manifest), [config, *layers]
