"""skopeo, helm and dnf: hosted, cached and grouped, against origins that the tests start."""

import json
import unittest

from archives import digest, pattern
from origins import CURL, WithOrigin
from store import ROOT, Store
from walk import layout

COPY = "skopeo --insecure-policy copy --src-tls-verify=false --dest-tls-verify=false"


class Skopeo(WithOrigin):
    def pull(self, person, image):
        person.sh(f"{COPY} docker://{image} dir:pulled")
        return digest(person.read("pulled/manifest.json"))

    def mirrored(self, image):
        person = self.person(None)
        # Instead of a DNS record for the mirror.
        person.environment.update(http_proxy=self.store.url, HTTP_PROXY=self.store.url)
        person.write(
            ".config/containers/registries.conf",
            '[[registry]]\nprefix = "origin.test"\nlocation = "127.0.0.1:9"\n'
            '[[registry.mirror]]\nlocation = "mirror.test"\ninsecure = true\n',
        )
        return self.pull(person, f"origin.test/{image}")

    def test_group_and_mirror(self):
        origin, host = Store(), self.store.host
        self.addCleanup(origin.remove)
        origin.registry("create", "library", "--format", "oci")
        self.quickstart("oci", origin.url, "--public", "true")
        author, base = self.user("oci", "skopeo"), pattern("base", 6 << 20)
        author.write("secret", ROOT.secret)
        login = ["--upstream-user", ROOT.access, "--upstream-secret-file", author.path("secret")]
        self.store.registry("set", "oci-cache", "--host", "mirror.test", "--allow", "*", *login)
        old, new, ours = (layout(author, x, base, x.encode()) for x in ["old", "new", "ours"])
        push, theirs = f"{COPY} --dest-creds {ROOT.token}", f"docker://{origin.host}/library"
        author.sh(f"{push} oci:old:it {theirs}/base:1; {push} oci:old:it {theirs}/app:2")
        self.assertEqual(self.pull(author, f"{host}/oci/library/base:1"), old)
        author.sh(f"{push} oci:new:it {theirs}/base:1")
        # The cache has the base layer under both names, but the hosted member needs its own.
        self.assertEqual(self.pull(author, f"{host}/oci/library/app:2"), old)
        author.sh(f"{COPY} oci:ours:it docker://{host}/oci/library/app:1")
        author.sh(f"{COPY} docker://{host}/oci/library/base:1 docker://{host}/oci/copy:1")
        author.fails(f"{COPY} oci:ours:it docker://{host}/oci-cache/library/app:1")
        for _ in ["with the origin", "without"]:
            self.assertEqual(self.mirrored("library/base:1"), new)
            self.assertEqual(self.mirrored(f"library/base@{old}"), old)
            for image, expected in {
                "oci/library/base": new,
                "oci-cache/library/base": new,
                "oci/library/app": ours,
                "oci-hosted/library/app": ours,
                "oci-hosted/copy": new,
            }.items():
                self.assertEqual(self.pull(self.person(None), f"{host}/{image}:1"), expected)
                tags = author.sh(f"skopeo list-tags --tls-verify=false docker://{host}/{image}")
                self.assertEqual(json.loads(tags)["Tags"], ["1"])
            said = author.fails(f"{COPY} docker://{host}/oci/library/app:2 dir:x")
            self.assertIn("manifest unknown", said)
            origin.kill()


class Signed(WithOrigin):
    def signer(self):
        person = self.person()
        self.addCleanup(person.sh, "gpgconf --kill gpg-agent")
        person.sh("gpg --batch --passphrase '' --quick-generate-key origin rsa2048")
        person.sh("gpg --armor --export > key.asc; mkdir origin")
        return person


class Helm(Signed):
    def test_hosted_cached_and_grouped(self):
        author = self.signer()
        origin, api = self.serve(author.path("origin")), f"{self.store.url}/r/helm/api/charts"
        package = "helm package --sign --key origin --keyring secret.gpg"
        author.sh(f"""gpg --export > key.gpg; gpg --export-secret-keys > secret.gpg
            helm create ours; helm create their-chart
            {package} ours --version 9.0.0 -d origin
            {package} their-chart --version v1.0.0+build.1 --app-version 1.10 -d origin/deep
            helm repo index origin --url {origin.url}
            for it in 1.9.0 1.10.0 2.0.0-rc.1; do {package} ours --version $it; done""")
        self.quickstart("helm", origin.url)
        author.sh(f"{CURL} -F chart=@ours-1.10.0.tgz -F prov=@ours-1.10.0.tgz.prov {api}")
        author.sh(f"{CURL} --data-binary @ours-1.9.0.tgz {api}")
        self.upload(author, "ours-2.0.0-rc.1.tgz", "helm/api/charts")
        for _ in ["with the origin", "without"]:
            for repository, chart, file in [
                ("helm-hosted", "ours", "ours-1.10.0.tgz"),
                ("helm-cache", "ours", "origin/ours-9.0.0.tgz"),
                ("helm", "ours", "ours-1.10.0.tgz"),
                ("helm", "their-chart", "origin/deep/their-chart-v1.0.0+build.1.tgz"),
            ]:
                reader = self.user(repository, "helm")
                reader.sh(
                    f"helm pull --verify --keyring {author.home}/key.gpg {repository}/{chart}"
                )
                reader.sh(f"cmp *.tgz {author.path(file)}")
            found = json.loads(reader.sh("helm search repo their -o json"))
            self.assertEqual(found[0]["app_version"], "1.10")
            needs = [
                {"name": it, "version": "^1", "repository": "@helm"}
                for it in ["ours", "their-chart"]
            ]
            app = {"apiVersion": "v2", "name": "app", "version": "1.0.0", "dependencies": needs}
            reader.write("app/Chart.yaml", json.dumps(app))
            self.assertIn("ours-1.10.0", reader.sh("helm dependency update app; helm template app"))
            origin.stop()
        author.sh(f"{CURL} -X DELETE {api}/ours/1.10.0")
        self.assertIn("1.9.0", reader.sh("helm repo update; helm show chart helm/ours"))


SPEC = """Name: {0}
Version: {1}
Release: 1.el9
Summary: Größer <&> "kleiner"
License: MIT
BuildArch: noarch
{2}
%description
For a test.
%install
mkdir -p %buildroot/opt; echo '{1}' > %buildroot/opt/{0}
%files
/opt/{0}
%changelog
* Mon Jan 01 2024 Us <us@example.com> - 1
- First & last
"""


class Dnf(Signed):
    def build(self, person, directory, *spec):
        person.write("it.spec", SPEC.format(*spec))
        person.sh(f"rpmbuild -bb --define '_rpmdir {person.path(directory)}' it.spec")

    def install(self, repository, name, *options):
        """The installed versions by name."""
        person = self.administrator(repository, "dnf", "etc/yum.repos.d")
        person.write("dnf.conf", "[main]\n")
        options = ["reposdir=$HOME/etc/yum.repos.d", "*.repo_gpgcheck=1", *options]
        flags = " ".join(f'"--setopt={it}"' for it in options)
        dnf = f"dnf -y -c ~/dnf.conf --noplugins --installroot ~/root --releasever 9 {flags}"
        person.sh(f"$( ((UID)) && echo unshare --map-root-user) {dnf} install {name}")
        return dict(it.split(":") for it in person.sh("grep -H . *", "root/opt").split())

    def test_hosted_cached_and_grouped(self):
        author = self.signer()
        self.build(author, "origin", "libc++", "2.0^git1", "Epoch: 3")
        self.build(author, "origin", "Data", "1", "")
        self.build(author, "origin", "ours", "9", "Requires: libc++")
        self.build(author, "built", "base", "1.0~rc1", "Epoch: 1\nProvides: thing(x) = 2")
        needs = "Requires: libc++ >= 3:2, /opt/Data, /opt/base, (thing(x) > 1 or other)"
        for version in ["1.10", "1.9"]:
            self.build(author, "built", "ours", version, needs)
        author.sh(
            "rpmsign -D '_gpg_name origin' -D \"__gpg $(which gpg)\" --addsign origin/*/*.rpm"
        )
        index = "createrepo_c --zck origin; gpg --yes -a --detach-sign origin/repodata/repomd.xml"
        author.sh(index)
        origin = self.serve(author.path("origin"))
        self.quickstart("rpm", origin.url, "--upstream-keys", author.path("key.asc"))
        for file in author.sh("ls built/*/*.rpm").split():
            self.upload(author, file, "rpm/upload/")
        expected = {"ours": "1.10", "base": "1.0~rc1", "libc++": "2.0^git1", "Data": "1"}
        self.assertEqual(self.install("rpm-hosted", "base"), {"base": "1.0~rc1"})
        self.assertEqual(self.install("rpm", "ours"), expected)
        self.build(author, "origin", "Data", "2", "")
        author.sh(index)
        for _ in ["with the origin", "without"]:
            self.assertEqual(self.install("rpm", "ours"), expected | {"Data": "2"})
            cached = self.install("rpm-cache", "ours", f"*.gpgkey=file://{author.home}/key.asc")
            self.assertEqual(cached, {"ours": "9", "libc++": "2.0^git1"})
            origin.stop()


if __name__ == "__main__":
    unittest.main()
