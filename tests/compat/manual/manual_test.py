"""manual_test.py [PAGE...]: each page's examples work as written and print what the page shows. run.sh gives it a private network."""

import os
import sys
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingTCPServer

from examples import Command, Step, steps_of
from terminal import ExampleFailed, Terminal

ROOT = Path(__file__).resolve().parents[3]
TUTORIAL = ROOT / "web/docs/tutorial.md"
WEBHOOK_PORT, MAIL_PORT = 8090, 2525
START_AGAIN = "<!-- The examples start again here. -->"


class Webhook(BaseHTTPRequestHandler):
    """Stands for the reader's receiver of alerts."""

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response_only(204)
        self.end_headers()


class MailRelay(StreamRequestHandler):
    """Stands for the reader's mail server, and accepts every mail."""

    def handle(self) -> None:
        self.wfile.write(b"220 relay\r\n")
        for line in self.rfile:
            if line.upper().startswith(b"DATA"):
                self.wfile.write(b"354 continue\r\n")
                while self.rfile.readline() not in (b".\r\n", b""):
                    pass
            self.wfile.write(b"221 closing\r\n" if line.upper().startswith(b"QUIT") else b"250 ok\r\n")


def tutorial_up_to(comment: str) -> list[Step]:
    before, found, _ = TUTORIAL.read_text().partition(f"<!-- {comment} -->")
    assert found, f"the tutorial has lost its comment: {comment}"
    return steps_of(before)


def preparation_for(page: Path) -> list[Step]:
    """What a reader has done before starting on this page."""
    if page == TUTORIAL or page.name in ("first-sensor.md", "example.md"):
        return []
    if page == ROOT / "README.md":
        return steps_of(TUTORIAL.read_text())[:1]  # a fresh node, as toolchains/run.sh leaves one
    if page.name == "connect.md":
        return tutorial_up_to("The connection examples start from here.")
    return tutorial_up_to("The examples of other pages start from here.")


def parts_of(page: Path) -> list[list[Step]]:
    """The runs of examples that each begin with a fresh node. Steps keep their line numbers."""
    parts, lines_before = [], 0
    for text in page.read_text().split(START_AGAIN):
        parts.append(steps_of("\n" * lines_before + text))
        lines_before += text.count("\n")
    return parts


def part_works(page: Path, part: list[Step]) -> bool:
    with closing(Terminal(Path(os.environ["RINGLET_BINARY"]), Path(os.environ["RINGLET_DRIVERS"]))) as terminal:
        for source, steps in ((TUTORIAL, preparation_for(page)), (page, part)):
            try:
                for step in steps:
                    terminal.follow(step)
            except ExampleFailed as error:
                print(f"FAILED: the examples of {page.name} work\n{source.relative_to(ROOT)}, {error}", flush=True)
                return False
    return True


def comparison_notices_differences() -> bool:
    command = Command(1, "true", ["a | 1...", "...", "end"])
    right = ["a | 1\nend\n", "\n a  |  12\nx\ny\nend"]
    wrong = ["", "a | 2\nend\n", "a | 1\n", "x\na | 1\nend\n", "a | 1\nend\nmore\n"]
    holds = all(map(command.matches, right)) and not any(map(command.matches, wrong)) and not Command(1, "true", []).matches("error\n")
    shown = "3 rows of 2026-01-05 in 12 ms, 1.5 KiB, at 2027-03-01 10:00"
    real = Command(1, "true", [shown])
    holds &= real.matches("3 rows of 2026-01-05 in 1.2 s, 900 B, at 2031-12-24 23:59")
    holds &= not any(real.matches(shown.replace(*change)) for change in (("3 rows", "4 rows"), ("01-05", "01-06"), ("12 ms", "12 B")))
    if not holds:
        print("FAILED: output that differs from the page is noticed")
    return holds


def main() -> int:
    pages = [page for page in [ROOT / "README.md", *sorted(ROOT.glob("web/docs/*.md"))] if "```console\n" in page.read_text()]
    assert ROOT / "README.md" in pages and TUTORIAL in pages
    if unknown := set(sys.argv[1:]) - {page.stem for page in pages}:
        sys.exit(f"no page with examples is named {', '.join(sorted(unknown))}")
    chosen = [page for page in pages if not sys.argv[1:] or page.stem in sys.argv[1:]]
    if not os.environ.get("RINGLET_OWN_NETWORK"):
        print("SKIPPED: this machine does not allow a network namespace for the manual's examples")
        chosen = []
    if chosen:
        for server in (HTTPServer(("127.0.0.1", WEBHOOK_PORT), Webhook), ThreadingTCPServer(("127.0.0.1", MAIL_PORT), MailRelay)):
            threading.Thread(target=server.serve_forever, daemon=True).start()
    results = [comparison_notices_differences(), *(part_works(page, part) for page in chosen for part in parts_of(page))]
    print(f"{sum(results)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
