"""Prepares the buckets of `uploads.mjs`, and prints its presigned URLs and forms as JSON."""

import json

from common import client

s3 = client(signature_version="s3v4")


def prepare(bucket):
    def url(operation, key):
        return s3.generate_presigned_url(operation, {"Bucket": bucket, "Key": key})

    def form(condition):
        return s3.generate_presigned_post(bucket, "in/${filename}", Conditions=[condition])

    s3.create_bucket(Bucket=bucket)
    return {
        "put": url("put_object", "put.txt"),
        "getPut": url("get_object", "put.txt"),
        "form": form(["content-length-range", 1, 1 << 20]),
        "getForm": url("get_object", "in/résumé.txt"),
        "redirectingForm": form(["starts-with", "$success_action_redirect", "http://127.0.0.1:"]),
    }


uploads = {bucket: prepare(bucket) for bucket in ["open", "closed"]}
rule = {
    "AllowedOrigins": ["http://127.0.0.1:*"],
    "AllowedMethods": ["PUT", "POST"],
    "AllowedHeaders": ["content-type"],
    "ExposeHeaders": ["ETag"],
}
s3.put_bucket_cors(Bucket="open", CORSConfiguration={"CORSRules": [rule]})
print(json.dumps(uploads))
