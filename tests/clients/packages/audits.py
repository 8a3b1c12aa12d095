"""Audits, signatures and provenance through caches and groups. `CLIENT` is the `node_modules` with npm and
pnpm. `OtherClients` also needs Yarn, Bun and pnpm 10 in `MORE_CLIENTS`."""

import gzip
import json
import os
import platform
import unittest

from archives import as_json
from formats import Npm, Pypi
from mock_upstream import reply
from osv import advisory, load
from relayed import OriginCase, change, group
from with_npm import MODULES, JavaScript

BULK = "/-/npm/v1/security/advisories/bulk"
FLAW = {
    "id": 1234,
    "url": "https://advisories.invalid/GHSA-aaaa-bbbb-cccc",
    "title": "Pads too much",
    "severity": "high",
    "vulnerable_versions": ">=1.0.0 <1.2.0",
    "cwe": ["CWE-400"],
    "cvss": {"score": 7.5, "vectorString": None},
}


class AuditCase(JavaScript, OriginCase):
    def audited(self, *packages, documents=None):
        """An origin with these packages, which knows a flaw in `pad`, and records what it is asked about."""
        origin = self.origin(Npm)
        origin.audits, origin.documents = [], documents or {}

        def behave(handler):
            path = handler.path.removeprefix(origin.packages.base)
            if path == BULK:
                asked = json.loads(handler.rfile.read(int(handler.headers["Content-Length"])))
                origin.audits.append(asked)
                reply(200, as_json({"pad": [FLAW]} if "pad" in asked else {}))(handler)
            elif path in origin.documents:
                reply(200, as_json(origin.documents[path]))(handler)
            else:
                origin.relay(handler)

        origin.behavior = behave
        for package in packages:
            origin.packages.published(package, "1.0.0")
        return origin

    def project(self):
        """A user whose project needs a public and a private package from a public group."""
        self.upstream, ours = self.audited("pad"), Npm(self.store, "--public", "true")
        ours.published("@acme/ours", "1.0.0")
        self.cache = self.upstream.cache("--public", "true")
        self.url = self.store.url + group(ours, self.cache, flags=["--public", "true"]).base
        user, dependencies = self.person(), {"pad": "1.0.0", "@acme/ours": "1.0.0"}
        user.write(
            "user/package.json",
            as_json({"name": "app", "version": "1.0.0", "dependencies": dependencies}),
        )
        user.write(".npmrc", f"registry={self.url}/\naudit=false\nminimum-release-age=0\n")
        return user

    def assert_finds(self, user, install, audit):
        user.sh(install, "user")
        self.assertIn("Pads too much", user.fails(audit, "user"))
        self.assertEqual(self.upstream.audits[-1:], [{"pad": ["1.0.0"]}])
        change(self.cache, offline=True).expect(200)
        load(self.cache, advisory("GHSA-dddd", "pad", "1.2.0"))
        self.assertIn("A flaw in pad", user.fails(audit, "user"))


class Audits(AuditCase):
    def audit(self, repository, *names, **options):
        body = gzip.compress(as_json({name: ["1.0.0"] for name in names}))
        headers = {"Content-Encoding": "gzip"}
        return self.store.ask("POST", repository.base + BULK, body, headers, **options)

    def test_npm(self):
        self.assert_finds(self.project(), "npm install", "npm audit")

    def test_pnpm(self):
        self.assert_finds(
            self.project(), "pnpm install --config.minimum-release-age=0", "pnpm audit"
        )

    def test_each_upstream_learns_only_its_own_names(self):
        company, public, ours = self.audited("inner"), self.audited("pad"), Npm(self.store)
        for name in ["ours", "merged"]:
            ours.published(name, "1.0.0")
        flags = ["--claims", "@acme/,corp", "--merge-upstream", "merged"]
        both = group(ours, company.cache(), public.cache(), flags=flags)
        names = ["ours", "merged", "@acme/unpublished", "@corp/lib", "inner", "pad", "not a name"]
        self.assertEqual(self.audit(both, *names).expect(200).json(), {"pad": [FLAW]})
        self.assertEqual(
            (company.audits, public.audits), ([{"inner": ["1.0.0"]}], [{"pad": ["1.0.0"]}])
        )
        self.audit(both, "pad", key=None).expect(401)
        self.assertEqual(len(public.audits), 1)
        company.behavior = lambda it: reply(404)(it) if it.command == "POST" else company.relay(it)
        partial = self.audit(both, *names).expect(200)
        self.assertIn("were not audited", partial.headers["npm-notice"])

    def test_no_audit_is_never_an_empty_one(self):
        origin = self.audited("pad")
        cache = origin.cache()
        for origin.behavior in (reply(503), reply(200, b"<html>"), reply(401)):
            self.assert_blames(origin, self.audit(cache, "pad"))
        origin.behavior = reply(404)
        self.assertIn("not audited", self.audit(cache, "pad").expect(501).json()["error"])
        bomb = gzip.compress(b" " * (9 << 20))
        self.store.ask("POST", cache.base + BULK, bomb, {"Content-Encoding": "gzip"}).expect(413)

    def test_the_tree_of_an_older_client_stays_here(self):
        self.project()
        pad = {"pad": {"version": "1.0.0"}}
        tree = {
            "name": "app",
            "dependencies": {
                "@acme/ours": {"version": "1.0.0", "dependencies": pad},
                "pad": {"version": "1.2.0"},
            },
        }
        path = self.url.removeprefix(self.store.url) + "/-/npm/v1/security/audits/quick"
        report = self.store.ask("POST", path, as_json(tree)).expect(200).json()
        self.assertEqual(self.upstream.audits, [{"pad": ["1.0.0", "1.2.0"]}])
        self.assertEqual(
            report["advisories"]["1234"]["findings"],
            [{"version": "1.0.0", "paths": ["@acme/ours>pad"]}],
        )
        self.assertEqual(report["metadata"]["vulnerabilities"]["high"], 1)

    def test_npm_verifies_the_signatures_of_the_upstream(self):
        """`npm audit signatures` itself first needs Sigstore's servers, so this calls its library."""
        origin, user = self.audited("@scope/pad"), self.person()
        document = self.store.ask("GET", origin.packages.index("@scope/pad")).json()
        dist = document["versions"]["1.0.0"]["dist"]
        user.write("sign.js", SIGN)
        key, signature = user.sh(f"node sign.js '@scope/pad@1.0.0:{dist['integrity']}'").split()
        attestations = "/-/npm/v1/attestations/@scope%2fpad@1.0.0"
        dist["signatures"] = [{"keyid": "SHA256:one", "sig": signature}]
        dist["attestations"] = {
            "url": origin.url + attestations,
            "provenance": {"predicateType": "p"},
        }
        origin.documents["/@scope%2fpad"] = document
        origin.documents[attestations] = {"attestations": [{"predicateType": "p"}]}
        origin.documents["/-/npm/v1/keys"] = {"keys": [{"keyid": "SHA256:one", "key": key}]}
        both = group(
            Npm(self.store, "--public", "true"),
            origin.cache("--public", "true"),
            flags=["--public", "true"],
        )
        user.write("verify.js", VERIFY)
        for behavior in (origin.behavior, reply(503)):
            origin.behavior = behavior
            found = user.sh(f"node verify.js {MODULES} {self.store.url}{both.base}/")
            self.assertEqual(
                json.loads(found), [dist["signatures"], origin.documents[attestations]]
            )
        self.store.ask("GET", f"{Npm(self.store).base}/-/npm/v1/keys").expect(404)

    def test_python_provenance_comes_through_the_cache(self):
        origin = self.origin(Pypi)
        origin.packages.published("tool", "1.0.0")
        provenance = as_json({"version": 1, "attestation_bundles": []})

        def add_link(body):
            page = json.loads(body)
            page["files"][0].update(provenance=f"{origin.url}/integrity/1", yanked="why\x7f")
            return as_json(page)

        origin.rewrite = lambda body: add_link(body) if b'"files"' in body else body
        origin.behavior = lambda it: (
            reply(200, provenance)(it) if "integrity" in it.path else origin.relay(it)
        )
        both = group(Pypi(self.store), origin.cache())
        (file,) = self.store.ask("GET", both.index("tool"), headers=Pypi.ACCEPT).json()["files"]
        self.assertEqual(file["yanked"], "why\x7f")
        page = self.store.ask(
            "GET", both.index("tool"), headers={"Accept": "text/html"}
        ).body.decode()
        self.assertIn('data-yanked="why "', page)
        self.assertIn(f'data-provenance="{file["provenance"]}"', page)
        self.assertTrue(file["provenance"].startswith(self.store.url + both.base))
        for behavior in (origin.behavior, reply(503)):
            origin.behavior = behavior
            self.assertEqual(
                self.store.ask("GET", file["provenance"].removeprefix(self.store.url))
                .expect(200)
                .body,
                provenance,
            )


class OtherClients(AuditCase):
    MODULES = os.environ.get("MORE_CLIENTS")

    def test_pnpm_10_with_the_older_protocol(self):
        pnpm = f"node {self.MODULES}/pnpm-10/bin/pnpm.cjs"
        self.assert_finds(self.project(), f"{pnpm} install", f"{pnpm} audit")

    def test_yarn_4(self):
        user, yarn = self.project(), f"node {self.MODULES}/@yarnpkg/cli-dist/bin/yarn.js"
        settings = f'enableTelemetry: false\nnpmMinimalAgeGate: 0\nunsafeHttpWhitelist: [127.0.0.1]\nnpmRegistryServer: "{self.url}"\n'
        user.write(".yarnrc.yml", settings)
        self.assert_finds(user, f"{yarn} install", f"{yarn} npm audit")

    def test_bun(self):
        bun = f"DO_NOT_TRACK=1 {self.MODULES}/@oven/bun-linux-{'aarch64' if platform.machine() == 'aarch64' else 'x64'}/bin/bun"
        self.assert_finds(self.project(), f"{bun} install", f"{bun} audit")


SIGN = """
const crypto = require('crypto');
const pair = crypto.generateKeyPairSync('ec', {namedCurve: 'P-256'});
console.log(pair.publicKey.export({type: 'spki', format: 'der'}).toString('base64'));
console.log(crypto.sign('sha256', Buffer.from(process.argv[2]), pair.privateKey).toString('base64'));
"""
VERIFY = """
const [modules, registry] = process.argv.slice(2);
const [pacote, fetch] = ['pacote', 'npm-registry-fetch'].map(it => require(`${modules}/npm/node_modules/${it}`));
(async () => {
  const {keys} = await fetch.json('/-/npm/v1/keys', {registry});
  const pem = it => ({...it, pemkey: `-----BEGIN PUBLIC KEY-----\\n${it.key}\\n-----END PUBLIC KEY-----`});
  const options = {registry, verifySignatures: true, [`${registry.slice(5)}:_keys`]: keys.map(pem)};
  const manifest = await pacote.manifest('@scope/pad@1.0.0', options);
  const url = new URL(new URL(manifest.dist.attestations.url).pathname, registry).href;
  console.log(JSON.stringify([manifest._signatures, await fetch.json(url)]));
})();
"""

if __name__ == "__main__":
    unittest.main()
