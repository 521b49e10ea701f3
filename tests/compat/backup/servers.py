"""Servers on loopback: SeaweedFS as a real S3 store, and a web server that misbehaves as a test asks."""

import base64
import contextlib
import hashlib
import http.server
import json
import shutil
import ssl
import subprocess
import threading
import urllib.parse
import urllib.request

from answers import until
from free_port import free_port
from suite import Skip

ACCESS_KEY, SECRET_KEY = "ringlet-test", "a-secret/that+is=never-shown"


def responds(url):
    try:
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=2).close()
    except urllib.error.HTTPError:
        pass
    except OSError:
        return False
    return True


@contextlib.contextmanager
def s3_server(folder):
    """Yields the endpoint. A bucket is created by the first upload to it."""
    if not shutil.which("weed"):
        raise Skip("this machine has neither SeaweedFS nor micromamba to install it")
    folder.mkdir()
    identity = {"name": "test", "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}], "actions": ["Admin", "Read", "Write", "List"]}
    (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
    ports = {f"{part}.port{kind}": free_port() for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")}
    command = ["weed", "server", f"-dir={folder}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.raftHashicorp",
               "-master.volumeSizeLimitMB=256", "-volume.max=32", "-volume.minFreeSpace=0", "-s3", f"-s3.config={folder}/s3.json",
               "-s3.port.iceberg=0", f"-filer.localSocket={folder}/filer.sock", f"-s3.localSocket={folder}/s3.sock",
               *(f"-{name}={port}" for name, port in ports.items())]
    with open(folder / "log", "wb") as log:
        server = subprocess.Popen(command, stdout=log, stderr=log, cwd=folder)
    try:
        endpoint = f"http://127.0.0.1:{ports['s3.port']}"
        until("SeaweedFS responds", lambda: responds(endpoint))
        yield endpoint
    finally:
        server.kill()
        server.wait()


@contextlib.contextmanager
def web_server(respond, certificate=None):
    """Yields the URL. `respond` gets the handler of each request."""

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self):
            respond(self)

        do_PUT = do_POST = do_DELETE = do_GET

        def reply(self, status, body=b"", **headers):
            self.send_response(status)
            for name, value in headers.items():
                self.send_header(name.replace("_", "-"), value)
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield ("https" if certificate else "http") + f"://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


class Bucket:
    """A bucket that is addressed by host name and, like one with Object Lock, rejects uploads without a checksum. For `web_server`.

    `trouble(request, key)` may answer a request instead, and then returns True."""

    def __init__(self):
        self.objects, self.trouble = {}, lambda request, key: False

    def __call__(self, request):
        url = urllib.parse.urlsplit(request.path)
        key, body = urllib.parse.unquote(url.path[1:]), request.rfile.read(int(request.headers["Content-Length"] or 0))
        if self.trouble(request, key):
            return None
        if request.command == "PUT":
            if request.headers["Content-MD5"] != base64.b64encode(hashlib.md5(body).digest()).decode():
                return request.reply(400, b"<Error><Code>InvalidRequest</Code></Error>")
            self.objects[key] = body
            return request.reply(200)
        if request.command == "DELETE":
            self.objects.pop(key, None)
            return request.reply(204)
        if key:
            return request.reply(200, self.objects[key]) if key in self.objects else request.reply(404)
        [prefix] = urllib.parse.parse_qs(url.query)["prefix"]
        found = "".join(f"<Contents><Key>{key}</Key><Size>{len(body)}</Size></Contents>" for key, body in self.objects.items() if key.startswith(prefix))
        return request.reply(200, f"<ListBucketResult>{found}</ListBucketResult>".encode())
