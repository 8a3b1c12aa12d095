"""Static websites, on a server with the website domain `web.test`."""

import unittest
from urllib.parse import urlsplit

from web import WebCase, send

INDEX = {"IndexDocument": {"Suffix": "index.html"}}
ERROR = {"ErrorDocument": {"Key": "error.html"}}
RULES = [
    {"Condition": {"KeyPrefixEquals": "old/"}, "Redirect": {"ReplaceKeyPrefixWith": ""}},
    {
        "Condition": {"KeyPrefixEquals": "img/", "HttpErrorCodeReturnedEquals": "404"},
        "Redirect": {"HostName": "cdn.test", "Protocol": "https", "HttpRedirectCode": "307"},
    },
    {"Condition": {"KeyPrefixEquals": "faq"}, "Redirect": {"ReplaceKeyWith": "help.html"}},
]


class Sites(WebCase):
    def configure(self, configuration):
        self.s3.put_bucket_website(Bucket=self.bucket, WebsiteConfiguration=configuration)

    def publish(self, configuration, *keys):
        self.configure(configuration)
        self.set_policy({"Effect": "Allow", "Action": "s3:GetObject"})
        for key in keys:
            self.put(key, key.encode(), ContentType="text/html")

    def visit(self, path, headers=None, method="GET"):
        return send(method, path, {"Host": f"{self.bucket}.web.test"} | (headers or {}))

    def assert_page(self, path, status, body):
        response = self.visit(path)
        self.assertEqual((response.status, response.body.decode()), (status, body), path)

    def assert_redirect(self, path, status, location, headers=None):
        response = self.visit(path, headers)
        self.assertEqual((response.status, response.headers["location"]), (status, location))

    def test_round_trip(self):
        everything = {"RedirectAllRequestsTo": {"HostName": "other.test", "Protocol": "https"}}
        for configuration in [INDEX | ERROR | {"RoutingRules": RULES}, everything, INDEX]:
            self.configure(configuration)
            stored = self.s3.get_bucket_website(Bucket=self.bucket)
            del stored["ResponseMetadata"]
            self.assertEqual(stored, configuration)
        self.s3.delete_bucket_website(Bucket=self.bucket)
        code = "NoSuchWebsiteConfiguration"
        self.refused(code, 404, self.s3.get_bucket_website, Bucket=self.bucket)
        self.assertEqual(self.visit("/").headers["x-amz-error-code"], code)

    def test_invalid_configurations(self):
        def rules(*rules):
            return INDEX | {"RoutingRules": list(rules)}

        for code, configuration in [
            ("InvalidArgument", ERROR),
            ("InvalidArgument", {"IndexDocument": {"Suffix": "a/b"}}),
            ("InvalidArgument", INDEX | {"RedirectAllRequestsTo": {"HostName": "a"}}),
            ("MalformedXML", rules()),
            ("InvalidRequest", rules(*RULES * 17)),
            ("InvalidRequest", rules(RULES[0] | {"Condition": {}})),
            ("InvalidRequest", rules({"Redirect": {"Protocol": "ftp"}})),
            ("InvalidRequest", rules({"Redirect": {"HttpRedirectCode": "200"}})),
            ("InvalidRequest", rules({"Redirect": {"HostName": "a\nb"}})),
        ]:
            self.refused(code, 400, self.configure, configuration=configuration)
        self.assertEqual(self.visit("/").status, 404)

    def test_index_documents(self):
        self.publish(INDEX, "index.html", "a é/index.html", "/other.test/index.html")
        self.assert_page("/", 200, "index.html")
        self.assert_page("/?acl&versionId=1&response-content-type=x", 200, "index.html")
        self.assert_page("/a%20%C3%A9/", 200, "a é/index.html")
        self.assert_redirect("/a%20%C3%A9?x=1", 302, "/a%20%C3%A9/?x=1")
        self.assert_redirect("//other.test", 302, "/%2Fother.test/")
        self.assert_page("/%2Fother.test/", 200, "/other.test/index.html")

    def test_routes_of_the_server_belong_to_the_site(self):
        keys = ["r/a/b", "v2/index.html", "s/a", "-/metrics", "-/health"]
        self.publish(INDEX, *keys)
        for key in keys:
            self.assert_page("/" + key.removesuffix("index.html"), 200, key)
        qualified = self.visit("/-/metrics", {"Host": f"{self.bucket}.WEB.test.:80"})
        self.assertEqual(qualified.body, b"-/metrics")

    def test_errors(self):
        self.publish(INDEX | ERROR)
        missing = self.visit("/%3Cscript%3E")
        self.assertEqual(missing.status, 404)
        self.assertEqual(missing.headers["content-type"], "text/html; charset=utf-8")
        self.assertIn(b"<li>Key: &lt;script&gt;</li>", missing.body)
        self.assertIn(b"<li>Key: error.html</li>", missing.body)
        self.put("error.html", b"sorry")
        self.assert_page("/missing", 404, "sorry")
        conditional = self.visit("/missing", {"Range": "bytes=0-0", "If-None-Match": "*"})
        self.assertEqual((conditional.status, conditional.body), (404, b"sorry"))
        head = self.visit("/missing", method="HEAD")
        self.assertEqual((head.status, head.headers["content-length"]), (404, "5"))
        for path in ["/%FF", "/" + "a" * 1025]:
            self.assertEqual(self.visit(path).status, 400)
        for method in ["PUT", "POST", "DELETE"]:
            refused = self.visit("/error.html", method=method)
            self.assertEqual((refused.status, refused.headers["allow"]), (405, "GET, HEAD"))

    def test_visitors_are_anonymous(self):
        self.publish(INDEX | ERROR, "error.html", "private/index.html")
        public = f"arn:aws:s3:::{self.bucket}/error.html"
        self.set_policy({"Effect": "Allow", "Action": "s3:GetObject", "Resource": public})
        for path in ["/private", "/private/", "/private/missing"]:
            self.assert_page(path, 403, "error.html")
        parameters = {"Bucket": self.bucket, "Key": "private/index.html"}
        signed = urlsplit(self.s3.generate_presigned_url("get_object", parameters))
        self.assert_page(f"/private/index.html?{signed.query}", 403, "error.html")
        self.s3.delete_bucket_policy(Bucket=self.bucket)
        denied = self.visit("/error.html")
        self.assertEqual(denied.status, 403)
        self.assertIn(b"<li>Code: AccessDenied</li>", denied.body)

    def test_objects_that_are_public_by_their_acls(self):
        ownership = {"Rules": [{"ObjectOwnership": "ObjectWriter"}]}
        self.s3.put_bucket_ownership_controls(Bucket=self.bucket, OwnershipControls=ownership)
        self.configure(INDEX)
        self.assertEqual(self.visit("/missing").status, 403)
        self.s3.delete_public_access_block(Bucket=self.bucket)
        self.put("a/index.html", b"public", ACL="public-read")
        self.put("private")
        self.assert_page("/a/", 200, "public")
        self.assert_redirect("/a", 302, "/a/")
        self.assertEqual([self.visit(path).status for path in ["/private", "/missing"]], [403, 404])

    def test_ranges_conditions_and_cors(self):
        self.publish(INDEX | ERROR, "index.html", "error.html")
        partial = self.visit("/", {"Range": "bytes=0-4"})
        self.assertEqual((partial.status, partial.body), (206, b"index"))
        cached = self.visit("/", {"If-None-Match": partial.headers["etag"]})
        self.assertEqual((cached.status, cached.headers["etag"]), (304, partial.headers["etag"]))
        self.assertEqual(self.visit("/", {"If-Match": '"other"'}).status, 412)
        self.assertEqual(self.visit("/", {"Range": "bytes=99-"}).status, 416)
        rules = [{"AllowedOrigins": ["*"], "AllowedMethods": ["GET"]}]
        self.s3.put_bucket_cors(Bucket=self.bucket, CORSConfiguration={"CORSRules": rules})
        shared = self.visit("/", {"Origin": "https://app.test"})
        self.assertEqual(shared.headers["access-control-allow-origin"], "*")

    def test_redirects(self):
        self.publish(INDEX | {"RoutingRules": RULES}, "img/here.png", "old/a")
        self.assert_redirect("/old/a?x=1", 301, "/a?x=1")
        self.assert_redirect("/old//other.test", 301, "/%2Fother.test")
        self.assert_redirect("/old/%0D%0Aa:b", 301, "/%0D%0Aa%3Ab")
        self.assert_redirect("/faq/1", 301, "/help.html")
        self.assert_redirect("/img/gone.png", 307, "https://cdn.test/img/gone.png")
        self.assert_page("/img/here.png", 200, "img/here.png")
        self.put("moved", b"", WebsiteRedirectLocation="https://other.test/new")
        for headers in [{}, {"If-None-Match": "*"}, {"Range": "bytes=0-"}]:
            self.assert_redirect("/moved", 301, "https://other.test/new", headers)
        self.configure({"RedirectAllRequestsTo": {"HostName": "other.test"}})
        self.assert_redirect("/a%20b?c", 301, "http://other.test/a%20b?c")


if __name__ == "__main__":
    unittest.main()
