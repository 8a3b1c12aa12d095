"""`extraCA`: which servers the real binary trusts, for each kind of connection that it opens."""

import json
import socketserver
import ssl
import threading

from chart import PodCase
from common import ACCESS, COFFER, SECRET, needs, run, until

KINDS = ("backup", "ldap", "mail", "oidc", "traces", "upstream")
NEW_KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]


class Listener(socketserver.ThreadingTCPServer):
    """Speaks only the TLS handshake, and records whether the client accepted the certificate."""

    def __init__(self, cert, key):
        super().__init__(("127.0.0.1", 0), None)
        self.port, self.is_trusted = self.server_address[1], None
        self.address = f"127.0.0.1:{self.port}"
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(cert, key)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def finish_request(self, request, client_address):
        request.settimeout(10)
        try:
            self.context.wrap_socket(request, server_side=True).close()
            self.is_trusted = True
        except OSError as error:
            if "UNKNOWN_CA" in str(error):
                self.is_trusted = False


@needs("helm", "curl")
class Authorities(PodCase):
    def issue(self, name):
        """Creates an authority and a certificate that it signs, and returns the authority's."""
        command = ["openssl", "req", "-x509", *NEW_KEY]
        authority = [f"-subj=/CN={name}", f"-out={name}-ca.crt", f"-keyout={name}-ca.key"]
        server = ["-subj=/CN=server", f"-out={name}.crt", f"-keyout={name}.key"]
        server += [f"-CA={name}-ca.crt", f"-CAkey={name}-ca.key"]
        server += ["-addext=subjectAltName=IP:127.0.0.1", "-addext=basicConstraints=CA:FALSE"]
        for flags in (authority, server):
            run(*command, *flags, cwd=self.folder)
        return (self.folder / f"{name}-ca.crt").read_text()

    def listen(self, issuer):
        listener = Listener(self.folder / f"{issuer}.crt", self.folder / f"{issuer}.key")
        self.addCleanup(listener.server_close)
        self.addCleanup(listener.shutdown)
        return listener

    def trusted_kinds(self, issuer, *flags):
        """Starts the pod, and makes it call one server of each kind."""
        # The second one, so that the whole bundle has to be read.
        bundle = {"ca.crt": self.issue("other") + self.issue("private")}
        image = self.folder / "existing/etc/ssl/certs"
        image.mkdir(parents=True)
        (image / "ca-certificates.crt").write_text(self.issue("public"))
        servers = {kind: self.listen(issuer) for kind in KINDS}
        settings = {
            "ldap": {
                "url": f"ldaps://{servers['ldap'].address}",
                **dict.fromkeys(["bind_dn", "user_base", "group_base"], "dc=test"),
                "policies": ["*=readonly"],
            },
            "mail": {
                "host": "127.0.0.1",
                "port": servers["mail"].port,
                "security": "tls",
                "from": "packages@coffer.test",
            },
            "management.url": "http://127.0.0.1",
            "oidc": {
                "issuer": f"https://{servers['oidc'].address}",
                "client_id": "coffer",
                "policies": ["*=readonly"],
            },
            "traces.endpoint": f"https://{servers['traces'].address}",
        }
        flags += (f"--set-json=settings={json.dumps(settings)}", "--set=ldap.existingSecret=ldap")
        self.play("existing", *flags, sources={"bundle": bundle, "ldap": {"password": "secret"}})
        self.cause_calls(servers)
        for kind, server in servers.items():
            with self.subTest(kind):
                until(lambda server=server: server.is_trusted is not None)
        return tuple(kind for kind in KINDS if servers[kind].is_trusted)

    def cause_calls(self, servers):
        key = {"COFFER_ACCESS_KEY": ACCESS, "COFFER_SECRET_KEY": SECRET}
        key["COFFER_ENDPOINT"] = f"http://{self.console}"

        def coffer(*arguments, **more):
            return run(COFFER, *arguments, env=key, cwd=self.folder, **more)

        def curl(path, *flags):
            token = f"Authorization: Bearer {ACCESS}:{SECRET}"
            run("curl", "-sS", "-H", token, *flags, f"http://{self.s3}/r/{path}", cwd=self.folder)

        run("curl", "-sS", f"http://{self.console}/api/v1/sso/oidc")

        (self.folder / "far.key").write_text(f"{ACCESS}:{SECRET}")
        target = ["s3://far/coffer", "--s3-url", f"https://{servers['backup'].address}"]
        self.start(COFFER, "backup", "create", *target, "--s3-key-file", "far.key", env=key)

        coffer("registry", "create", "files", "--format", "files", "--notify", "a@coffer.test")
        curl("files/tool/1.0.0/tool.txt", "-XPUT", "-dtext")

        coffer("registry", "create", "mirror", "--format", "declarative")
        coffer("registry", "set", "mirror", "--allow-private-upstream")
        schema = json.loads(coffer("registry", "schema", "export", "mirror"))
        schema["features"]["proxy_enabled"] = True
        origin = {"base_url": f"https://{servers['upstream'].address}", "auth": {"mode": "none"}}
        origin |= {"timeouts_ms": {"connect": 10_000, "read": 10_000}, "retry": {"max_attempts": 1}}
        schema["upstreams"] = {"origin": origin}
        (self.folder / "schema.json").write_text(json.dumps(schema))
        coffer("registry", "schema", "load", "mirror", "schema.json")
        curl("mirror/v1/proxy/team/tool/1.0.0/linux/blob")

    def test_a_private_authority_is_not_trusted_by_default(self):
        self.assertEqual(self.trusted_kinds("private"), ())

    def test_one_from_a_config_map_is_trusted(self):
        self.assertEqual(self.trusted_kinds("private", "--set=extraCA.existingConfigMap=bundle"), KINDS)

    def test_those_of_the_image_stay_trusted(self):
        self.assertEqual(self.trusted_kinds("public", "--set=extraCA.existingSecret=bundle"), KINDS)
