#!/usr/bin/env python3
"""A minimal client for the bucket that the S3_* variables describe.

As a program, it uploads a directory: s3_client.py DIRECTORY PREFIX
"""

import base64
import concurrent.futures
import hashlib
import hmac
import http.client
import os
import pathlib
import sys
import time
import urllib.parse
from xml.etree import ElementTree


def authorization(method, path, query, headers, keys=None):
    """Return the Signature Version 4 header.  Query and headers must be sorted."""
    key_id, secret = keys or (os.environ["S3_ACCESS_KEY_ID"], os.environ["S3_SECRET_ACCESS_KEY"])
    now = headers["x-amz-date"]
    scope = f"{now[:8]}/{os.environ['S3_REGION']}/s3/aws4_request"
    names = ";".join(headers)
    canonical = "\n".join([method, path, query, *(f"{k}:{v}" for k, v in headers.items()),
                           "", names, headers["x-amz-content-sha256"]])
    text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
    digest = ("AWS4" + secret).encode()
    for part in *scope.split("/"), text:
        digest = hmac.digest(digest, part.encode(), "sha256")
    return (f"AWS4-HMAC-SHA256 Credential={key_id}/{scope}, "
            f"SignedHeaders={names}, Signature={digest.hex()}")


def request(method, key="", body=b"", bucket=None, keys=None, headers={}, **parameters):
    """Return the response body, or raise OSError for an error status."""
    path = urllib.parse.quote(f"/{bucket or os.environ['S3_BUCKET']}/{key}")
    query = urllib.parse.urlencode(sorted(parameters.items()), quote_via=urllib.parse.quote)
    headers = {"host": urllib.parse.urlsplit(os.environ["S3_ENDPOINT"]).netloc,
               "x-amz-content-sha256": hashlib.sha256(body).hexdigest(),
               "x-amz-date": time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())} | headers
    headers["authorization"] = authorization(method, path, query, dict(sorted(headers.items())), keys)
    connection = http.client.HTTPConnection(headers["host"])
    try:
        connection.request(method, f"{path}?{query}", body, headers)
        response = connection.getresponse()
        if response.status >= 300:
            raise OSError(f"{method} {path}: {response.status} {response.read()}")
        return response.read()
    finally:
        connection.close()


def md5_header(body):
    return {"content-md5": base64.b64encode(hashlib.md5(body).digest()).decode()}


def keys_in(listing):
    return [key.text for key in ElementTree.fromstring(listing).iterfind("*/{*}Key")]


def list_keys(prefix):
    keys = []
    while page := keys_in(request("GET", prefix=prefix, marker=keys[-1] if keys else "")):
        keys += page
    return keys


def upload(directory, prefix):
    def put(path):
        request("PUT", f"{prefix}/{path.relative_to(directory)}", path.read_bytes())

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(put, filter(pathlib.Path.is_file, pathlib.Path(directory).rglob("*"))))


if __name__ == "__main__":
    upload(*sys.argv[1:])
