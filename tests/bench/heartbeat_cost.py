"""Prints the bytes of one HTTPS heartbeat, with TCP/IP in both directions. Run it as root:

unshare --net python3 tests/bench/heartbeat_cost.py build/release/ringlet
"""

import http.server
import queue
import ssl
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

BEATS = 8
counts: queue.Queue[int] = queue.Queue()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1

    def do_GET(self) -> None:
        counts.put(int(Path("/proc/net/dev").read_text().split("lo:")[1].split()[0]))
        self.send_response(200)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"OK")
        self.close_connection |= self.path.startswith("/closed")

    def log_message(self, format: str, *args: object) -> None:
        pass


def measure(binary: str, folder: str) -> None:
    def run(*words: str) -> bool:
        return subprocess.run(words, cwd=folder, capture_output=True, check=False).returncode == 0

    assert run("ip", "link", "set", "lo", "up", "mtu", "1500")
    assert run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "key", "-out", "ca", "-subj", "/CN=t",
               "-addext", "subjectAltName=IP:127.0.0.1")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{folder}/ca", f"{folder}/key")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with subprocess.Popen([binary, "serve", "--data", f"{folder}/data"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as node:
        try:
            for mode in ("kept", "closed"):
                url = f"https://127.0.0.1:{server.server_port}/{mode}/{'x' * 32}"
                assert any(run(binary, "alert", "heartbeat", "--replace", "--url", url, "--ca", "ca", "--every", "1s") for _ in range(1000))
                seen = [counts.get(timeout=60) for _ in range(BEATS + 3)]
                each = (seen[-1] - seen[2]) / BEATS
                print(f"connection {mode}: {each:.0f} bytes, {each * 43_200 / 1e6:.0f} MB in 30 days with --every 1m")
        finally:
            node.kill()


with tempfile.TemporaryDirectory() as scratch:
    measure(str(Path(sys.argv[1]).resolve()), scratch)
