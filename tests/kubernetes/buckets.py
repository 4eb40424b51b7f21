"""The buckets of the S3 server that ./run starts, as a backup tool sees them."""
import hashlib
import hmac
import os
import time
import urllib.parse
import urllib.request
from xml.etree import ElementTree


class Objects:
    """Those below the prefix of an s3:// URL that names its endpoint."""

    def __init__(self, url):
        parts = urllib.parse.urlsplit(url)
        self.bucket, self.prefix = parts.netloc, parts.path[1:] + "/"
        (self.endpoint,) = urllib.parse.parse_qs(parts.query)["endpoint"]

    def request(self, method, path, body=b"", query=None):
        path = urllib.parse.quote(f"/{path}")
        query = urllib.parse.urlencode(sorted((query or {}).items()), quote_via=urllib.parse.quote)
        now, digest = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
        headers = {"host": self.endpoint.partition("://")[2], "x-amz-content-sha256": digest, "x-amz-date": now}
        names, scope = ";".join(headers), f"{now[:8]}/us-east-1/s3/aws4_request"
        canonical = [method, path, query, *(f"{name}:{value}" for name, value in headers.items()), "", names, digest]
        text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n" + hashlib.sha256("\n".join(canonical).encode()).hexdigest()
        key = f"AWS4{os.environ['AWS_SECRET_ACCESS_KEY']}".encode()
        for part in (*scope.split("/"), text):
            key = hmac.digest(key, part.encode(), "sha256")
        credential = f"Credential={os.environ['AWS_ACCESS_KEY_ID']}/{scope}"
        headers["Authorization"] = f"AWS4-HMAC-SHA256 {credential}, SignedHeaders={names}, Signature={key.hex()}"
        headers["Content-Type"] = "application/octet-stream"
        request = urllib.request.Request(f"{self.endpoint}{path}?{query}", body or None, headers, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120) as response:
            return response.read()

    def create_bucket(self):
        """Unless it exists."""
        if self.bucket not in texts_of("Name", self.request("GET", "")):
            self.request("PUT", self.bucket)

    def keys(self, directory=""):
        query, keys = {"list-type": 2, "prefix": self.prefix + directory}, []
        while True:
            page = self.request("GET", self.bucket, query=query)
            keys += texts_of("Key", page)
            if texts_of("IsTruncated", page) != ["true"]:
                return keys
            (query["continuation-token"],) = texts_of("NextContinuationToken", page)

    def backup(self):
        """Without the service logs, which a balancer may be writing."""
        keys = set(self.keys()) - set(self.keys("logs/"))
        return {key: self.request("GET", f"{self.bucket}/{key}") for key in keys}

    def restore(self, backup):
        current = self.backup()
        for key in current.keys() - backup.keys():
            self.request("DELETE", f"{self.bucket}/{key}")
        for key, body in backup.items() - current.items():
            self.request("PUT", f"{self.bucket}/{key}", body)


def texts_of(tag, document):
    return [element.text for element in ElementTree.fromstring(document).iterfind(f".//{{*}}{tag}")]
