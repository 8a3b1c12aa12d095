"""deploy/caprover without CapRover: a server with the app's variables, behind its nginx block."""

import json
import re
import secrets
import urllib.error
from urllib.request import Request

import yaml
from common import ROOT, Case, free_port, get, needs, replaced, run, until

EXAMPLE = ROOT / "deploy/caprover"
CONSOLE = "console.example.com"


@needs("nginx")
class CapRover(Case):
    def environment(self):
        """Fills in the form."""
        text = re.sub(
            r"\$\$cap_gen_random_hex\((\d+)\)",
            lambda found: f'"{secrets.token_hex(int(found[1]) // 2)}"',
            (EXAMPLE / "coffer.yaml").read_text(),
        )
        values = {
            "$$cap_appname": "s3",
            "$$cap_root_domain": "apps.example.com",
            "$$cap_image": "coffer:1",
            "$$cap_console_domain": CONSOLE,
            "$$cap_proxy_network": "127.0.0.0/8",
        }
        for variable in yaml.safe_load(text)["caproverOneClickApp"]["variables"]:
            value = values.setdefault(variable["id"], variable.get("defaultValue"))
            self.assertRegex(value, variable["validRegex"][1:-1])
        service = yaml.load(replaced(text, values), yaml.BaseLoader)["services"]["s3"]
        self.assertNotIn("$$", str(service))
        self.assertEqual(service["volumes"], ["s3-data:/data"])
        return service["environment"]

    def proxy(self, secret):
        ports = {"9000": self.s3.split(":")[1], "9001": self.console.split(":")[1]}
        block = re.sub("900[01]", lambda port: ports[port[0]], (EXAMPLE / "nginx.conf").read_text())
        block = replaced(block, {"<%-s.localDomain%>": "127.0.0.1", "PROXY-SECRET": secret})
        address = f"127.0.0.1:{free_port()}"
        kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        paths = "".join(f"{kind}_temp_path {kind};" for kind in kinds)
        (self.folder / "nginx.conf").write_text(
            "user root; daemon off; master_process off; pid pid; events {}\n"
            f"http {{ access_log off; {paths} server {{ listen {address};\n{block} }} }}"
        )
        self.start("nginx", "-p", self.folder, "-c", "nginx.conf", "-e", "stderr")
        until(lambda: get(f"http://{address}/-/ready"))
        return f"http://{address}"

    def test_s3_and_the_console_are_published_and_the_metrics_are_not(self):
        environment = self.environment()
        self.serve(env=environment)
        url = self.proxy(environment["COFFER_TRUSTED_PROXY_SECRET"])
        key = {
            "AWS_ACCESS_KEY_ID": environment["COFFER_ROOT_ACCESS_KEY"],
            "AWS_SECRET_ACCESS_KEY": environment["COFFER_ROOT_SECRET_KEY"],
        }
        aws = ["aws", "--region", "us-east-1", "--endpoint-url", url, "s3"]
        name, body = "s3://metrics/a//b c+d", secrets.token_hex(1 << 20)
        run(*aws, "mb", "s3://metrics", env=key)
        run(*aws, "cp", "-", name, "--metadata", "my_name=x", input=body, env=key)
        self.assertEqual(run(*aws, "cp", name, "-", env=key), body)
        self.assertIn("<html", get(Request(url, headers={"Host": CONSOLE})))
        for hidden in (f"{url}/-/metrics", Request(f"{url}/metrics", headers={"Host": CONSOLE})):
            self.assertRaisesRegex(urllib.error.HTTPError, "404", get, hidden)

        # Only nginx can say who its client is, although the whole subnet is in the settings.
        statement = {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject"}
        statement["Resource"] = "arn:aws:s3:::metrics/*"
        statement["Condition"] = {"IpAddress": {"aws:SourceIp": "203.0.113.7"}}
        policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
        put_policy = [*aws[:-1], "s3api", "put-bucket-policy", "--bucket", "metrics"]
        run(*put_policy, "--policy", policy, env=key)
        direct = [f"http://{self.s3}" if word == url else word for word in aws]
        run(*aws, "cp", "-", "s3://metrics/small", input="text", env=key)
        signed = run(*direct, "presign", "s3://metrics/small", env=key).strip()
        claim = {"X-Forwarded-For": "203.0.113.7"}
        self.assertEqual(get(Request(signed, headers=claim)), "text")
        claim["Coffer-Proxy-Secret"] = environment["COFFER_TRUSTED_PROXY_SECRET"]
        self.assertRaisesRegex(urllib.error.HTTPError, "403", get, Request(signed, headers=claim))
