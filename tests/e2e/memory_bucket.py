"""An S3 bucket in memory, on a loopback port. It records every write, so that a test can restore any earlier moment."""
import hashlib
import os
import re
import socketserver
import threading
import urllib.parse

from support import WAIVER

# For the processes that use a bucket: they must not look for real credentials.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")} | {
    WAIVER: "true",
    "AWS_ACCESS_KEY_ID": "test",
    "AWS_SECRET_ACCESS_KEY": "test",
    "AWS_EC2_METADATA_DISABLED": "true",
    "SSL_CERT_FILE": os.devnull,  # loading the system's CAs would slow every start
}


def access_key(headers):
    credential = re.search("Credential=([^/]+)", headers.get("authorization", ""))
    return credential and credential[1]


def error(status, code):
    return status, f"<Error><Code>{code}</Code></Error>".encode(), ""


class Connection(socketserver.StreamRequestHandler):
    """Parses HTTP itself, because http.server would take most of a test's CPU time."""

    disable_nagle_algorithm = True

    def handle(self):
        try:
            while self.serve_request():
                pass
        except ConnectionError:
            pass  # the client was killed

    def serve_request(self):
        lines = []
        while (line := self.rfile.readline()) != b"\r\n":
            if not line:
                return False
            lines.append(line.decode().strip())
        method, target, _ = lines[0].split()
        headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines[1:])}
        length = int(headers.get("content-length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            return False
        status, content, tag = self.server.serve(method, urllib.parse.urlsplit(target), headers, body)
        head = f'HTTP/1.1 {status} -\r\nETag: "{tag}"\r\nContent-Length: {len(content)}\r\n\r\n'
        self.wfile.write(head.encode() + (b"" if method == "HEAD" else content))
        return True


class Bucket(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 256

    def __init__(self, public=False):
        """Anyone may read a `public` bucket."""
        self.public = public
        super().__init__(("127.0.0.1", 0), Connection)
        self.url = f"s3://bucket/v?endpoint=http://127.0.0.1:{self.server_address[1]}&region=us-east-1"
        self.lock = threading.RLock()
        self.objects = {}
        self.writes = []  # pairs of a key and its content; None: deleted
        self.killed = set()  # access keys whose requests, which may still be in flight, have no effect
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def part(self, name):
        return self.url.replace("?", f"/{name}?")

    def admits(self, method, headers):
        sender = access_key(headers)
        return sender not in self.killed if sender else self.public and method in ("GET", "HEAD")

    def write(self, key, content):
        with self.lock:
            self.writes.append((key, content))
            if content is None:
                self.objects.pop(key, None)
            else:
                self.objects[key] = content

    def keys(self, prefix=""):
        with self.lock:
            return sorted(key for key in self.objects if key.startswith(prefix))

    def versions(self, key):
        return [content for written, content in self.backup() if written == key and content is not None]

    def backup(self):
        """Returns all writes so far. Each prefix of that list is the backup of an earlier moment."""
        with self.lock:
            return list(self.writes)

    def restore(self, backup):
        with self.lock:
            self.writes = list(backup)
            self.objects = {key: content for key, content in dict(backup).items() if content is not None}

    def tag(self, key):
        return hashlib.sha1(self.objects[key]).hexdigest()

    def serve(self, method, url, headers, body):
        """Returns the status, the body and the entity tag."""
        with self.lock:
            if not self.admits(method, headers):
                return error(403, "AccessDenied")
            return self.respond(method, url, headers, body)

    def respond(self, method, url, headers, body):
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        if "versioning" in query:
            return 200, b"<VersioningConfiguration/>", ""
        if "list-type" in query:
            return 200, self.listing(query).encode(), ""
        key = urllib.parse.unquote(url.path).removeprefix("/bucket/v/")
        content = self.objects.get(key)
        if method == "DELETE":
            self.write(key, None)
            return 204, b"", ""
        if content is None and (method != "PUT" or "if-match" in headers):
            return error(404, "NoSuchKey")
        if method == "PUT":
            changed = "if-match" in headers and headers["if-match"].strip('"') != self.tag(key)
            if changed or ("if-none-match" in headers and content is not None):
                return error(412, "PreconditionFailed")
            self.write(key, body)
            return 200, b"", self.tag(key)
        if span := re.fullmatch(r"bytes=(\d+)-(\d*)", headers.get("range", "")):
            part = content[int(span[1]) : int(span[2] or len(content)) + 1]
            return (206, part, self.tag(key)) if part else error(416, "InvalidRange")
        return 200, content[:], self.tag(key)

    def listing(self, query):
        after = query.get("continuation-token") or query.get("start-after", "")
        keys = ["v/" + key for key in self.keys(query.get("prefix", "").removeprefix("v/")) if "v/" + key > after]
        page = keys[: int(query["max-keys"])]
        more = "<IsTruncated>false</IsTruncated>"
        if page != keys:
            more = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{page[-1]}</NextContinuationToken>"
        contents = "".join(f"<Contents><Key>{key}</Key></Contents>" for key in page)
        return f"<ListBucketResult>{more}{contents}</ListBucketResult>"
