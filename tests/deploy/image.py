"""The image under a docker daemon. The pages are run as written, so they need the ports 9000 and 9001,
and are skipped where a container or a volume is named `coffer` already."""

import concurrent.futures
import contextlib
import json
import os
import re
import resource
import shutil
import socket
import subprocess
import tarfile
import time
import unittest

import boto3
import botocore.config

from common import (ACCESS, ROOT, SECRET, Case, blocks, certificate, free_port, get, peak_memory,
                    run, until)

IMAGE = os.environ["IMAGE"]
KEY = "-e", f"COFFER_ROOT_ACCESS_KEY={ACCESS}", "-e", f"COFFER_ROOT_SECRET_KEY={SECRET}"


def docker(*words, **more):
    return run("docker", *words, **more)


def inspect(name):
    return json.loads(docker("inspect", name))[0]


class Image(Case):
    def container(self, *flags):
        self.port = free_port()
        name = docker("run", "-d", "-p", f"127.0.0.1:{self.port}:9000", *flags, IMAGE).split()[-1]
        self.addCleanup(docker, "rm", "--force", "--volumes", name)
        return name

    def ready(self):
        until(lambda: get(f"http://127.0.0.1:{self.port}/-/ready"))

    def client(self):
        self.ready()
        s3 = boto3.client("s3", "us-east-1", endpoint_url=f"http://127.0.0.1:{self.port}",
                          aws_access_key_id=ACCESS, aws_secret_access_key=SECRET,
                          config=botocore.config.Config(max_pool_connections=32, signature_version="s3v4"))
        self.addCleanup(s3.close)
        s3.create_bucket(Bucket="first")
        return s3

    def test_it_has_little_more_than_one_program(self):
        [image] = json.loads(docker("image", "inspect", IMAGE))
        print(f"{image['Size'] / 1e6:.1f} MB", end=" ", flush=True)
        config = image["Config"]
        self.assertEqual((config["User"], list(config["Volumes"])), ("65532:65532", ["/data"]))
        self.assertEqual(list(config["ExposedPorts"]), ["9000/tcp", "9001/tcp"])
        docker("export", "--output", self.folder / "files", self.container())
        with tarfile.open(self.folder / "files") as files:
            programs = [file.name for file in files if file.size and file.mode & 0o111
                        and "/ld-linux-" not in file.name]
            # The benchmark has the goal for the binary itself.
            self.assertLessEqual(image["Size"], files.getmember("usr/local/bin/coffer").size + 5e6)
        self.assertEqual(programs, ["usr/local/bin/coffer"])

    def test_locked_down_it_gets_healthy_and_says_what_to_do_next(self):
        begun = time.monotonic()
        name = self.container("--read-only", "--cap-drop", "ALL", "--security-opt", "no-new-privileges")
        self.ready()
        print(f"ready after {time.monotonic() - begun:.2f} s", end=" ", flush=True)
        until(lambda: inspect(name)["State"]["Health"]["Status"] == "healthy")
        log = docker("logs", name)
        self.assertIn("listens on [::]:9000 and [::]:9001 without TLS", log)
        self.assertNotRegex(log, "WARN|ERROR|/signin#")
        self.assertIn("/signin#", run("sh", "-c", re.search("run `(.*)` for a sign-in link", log)[1]))

    def test_it_gets_healthy_with_tls_and_as_any_user(self):
        certificate(self.folder / "cert", self.folder / "key")
        run("chmod", "-R", "a+rX", self.folder)
        name = self.container("--user", "1000690000", "-v", f"{self.folder}:/tls:ro",
                              "-e", "COFFER_TLS_CERT=/tls/cert", "-e", "COFFER_TLS_KEY=/tls/key")
        until(lambda: inspect(name)["State"]["Health"]["Status"] == "healthy")
        self.assertNotIn("without TLS", docker("logs", name))
        self.assertIn("serving", docker("exec", name, "coffer", "status"))

    def test_what_cannot_work_says_what_to_do(self):
        (self.folder / "key").touch(0o600)
        (self.folder / "open").mkdir()
        (self.folder / "open").chmod(0o777)
        key = "-e", "COFFER_ROOT_KEY_FILE=/run/secrets/key"
        for flags, code, advice in [
            (("-v", f"{self.folder}:/data"), 1, "chown -R 65532"),
            (("-v", f"{self.folder}/open:/data:ro"), 1, "mount it writable"),
            (("-v", f"{self.folder}/key:/run/secrets/key", *key), 2, "let user 65532 read it"),
            (("-v", f"{self.folder}/open:/run/secrets/key", *key), 2, "where a file is missing"),
        ]:
            self.assertIn(advice, docker("run", "--rm", *flags, IMAGE, code=code, timeout=60))
        self.assertIn("cannot connect to", docker("run", "--rm", IMAGE, "health", code=1))

    def test_it_stops_in_order_although_an_upload_hangs(self):
        name = self.container(*KEY)
        link = self.client().generate_presigned_url("put_object", {"Bucket": "first", "Key": "k"})
        with socket.create_connection(("127.0.0.1", self.port)) as upload:
            upload.sendall(f"PUT /{link.split('/', 3)[3]} HTTP/1.1\r\nHost: 127.0.0.1:{self.port}\r\n"
                           "Content-Length: 1000000\r\nExpect: 100-continue\r\n\r\n".encode())
            self.assertIn(b" 100 ", upload.recv(100))
            docker("stop", name)
        self.assertEqual(inspect(name)["State"]["ExitCode"], 0)
        docker("start", name)
        until(lambda: "replayed 0 commands" in docker("logs", name))

    def test_strangers_cannot_fill_its_memory(self):
        name = self.container("--memory", "256m", "--memory-swap", "256m")
        self.ready()
        resource.setrlimit(resource.RLIMIT_NOFILE, (4096, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
        with contextlib.ExitStack() as connections:
            for _ in range(3000):
                with contextlib.suppress(OSError):
                    connection = connections.enter_context(socket.create_connection(("127.0.0.1", self.port), 1))
                    connection.sendall(b"GET / HTTP/1.1\r\nlong: " + b"x" * 100_000)
            self.ready()
        self.assertFalse(inspect(name)["State"]["OOMKilled"])

    def test_it_works_in_128_mib_and_asks_for_more(self):
        name = self.container("--memory", "128m", "--memory-swap", "128m", *KEY)
        s3, body = self.client(), os.urandom(32 << 20)

        def round_trip(number):
            sent = body if number < 48 else body[:4096]
            s3.put_object(Bucket="first", Key=str(number), Body=sent)
            return s3.get_object(Bucket="first", Key=str(number))["Body"].read() == sent

        with concurrent.futures.ThreadPoolExecutor(32) as clients:
            self.assertTrue(all(clients.map(round_trip, range(2000))))
        print(f"peak {peak_memory(inspect(name)['State']['Pid']) >> 20} MiB", end=" ", flush=True)
        self.assertIn("allow at least 256", docker("logs", name))


@unittest.skipUnless(IMAGE == "coffer", "the pages name the image coffer")
class Pages(Case):
    def setUp(self):
        super().setUp()
        for kind in ("container", "volume"):
            if subprocess.run(["docker", kind, "inspect", "coffer"], capture_output=True).returncode == 0:
                self.skipTest(f"there is a {kind} named coffer")
        self.addCleanup(docker, "volume", "rm", "coffer", code=None)
        self.addCleanup(docker, "rm", "--force", "coffer", code=None)
        for name in ("README.md", "compose.yaml"):
            shutil.copy(ROOT / name, self.folder)

    def type(self, *lines):
        project = {"COMPOSE_PROJECT_NAME": f"coffer-test-{os.getpid()}"}
        return run("bash", "-euo", "pipefail", "-c", "\n".join(lines), cwd=self.folder, env=project, timeout=120)

    def signs_in(self, said):
        url, secret = re.search(r"(http\S+)/signin#(\S+)", said).groups()
        self.assertIn(".wasm", run("curl", "-sS", "-H", "accept: text/html", f"{url}/signin"))
        answer = run("curl", "-isS", "-H", "x-coffer-console: 1", "--json", json.dumps({"secret": secret}),
                     f"{url}/api/v1/session/link")
        self.assertIn("set-cookie", answer)

    def test_readme(self):
        [lines] = [block for block in blocks("README.md") if "docker run" in block]
        self.signs_in(self.type(lines, "aws s3 cp s3://first/README.md - | cmp - README.md"))

    def test_docker_and_compose(self):
        *plain, compose = blocks("docs/operations/docker.md")
        self.assertIn("No problems found", self.type(*plain))
        self.addCleanup(self.type, "docker compose down --volumes")
        self.signs_in(self.type(compose, '[ "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" = "$(cat secrets/root.key)" ]'))
        self.assertNotRegex(self.type("docker compose logs"), "WARN|ERROR")
        on_empty = "! timeout 30 docker compose run --rm --no-TTY --env COFFER_DRIVES=/data/empty coffer 2>&1"
        self.assertIn("records that there was one", self.type(on_empty))
