"""A real SMTP server (aiosmtpd) on loopback. As a program, it prints its port, and then a line of JSON for each mail."""

import asyncio
import contextlib
import email
import email.policy
import importlib
import json
import logging
import queue
import ssl
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

smtp = importlib.import_module("aiosmtpd.smtp")
logging.getLogger("mail.log").disabled = True  # tests provoke failed handshakes
REPLY_TEXT = "only-the-mail-server-knows"


class Mailbox:
    """Accepts every recipient but gone@, and every mail that does not contain `poison`."""

    def __init__(self) -> None:
        self.port = 0
        self.login_refusal: str | None = None
        self.logins = 0
        self.may_answer = threading.Event()  # the final dot
        self.may_answer.set()
        self.mails: queue.Queue[tuple[list[str], Any]] = queue.Queue()

    async def handle_RCPT(self, _server: Any, _session: Any, envelope: Any, address: str, _options: Any) -> str:
        if address.startswith("gone@"):
            return f"550 {REPLY_TEXT}"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, _server: Any, _session: Any, envelope: Any) -> str:
        if b"poison" in envelope.content:
            return f"554 {REPLY_TEXT}"
        self.mails.put((envelope.rcpt_tos, email.message_from_bytes(envelope.content, policy=email.policy.strict)))
        while not self.may_answer.is_set():
            await asyncio.sleep(0.05)
        return "250 OK"


@contextlib.contextmanager
def mail_server(certificate: Path | None = None, starttls: bool = True, login: tuple[str, str] | None = None,
                without: str = "", host: str = "127.0.0.1") -> Iterator[Mailbox]:
    """It insists on TLS and on the login if it has them. `without` names a login mechanism."""
    box, loop, context = Mailbox(), asyncio.new_event_loop(), None
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate)

    def check_login(*arguments: Any) -> Any:
        box.logins += 1
        if box.login_refusal:
            return smtp.AuthResult(success=False, handled=False, message=box.login_refusal)
        return smtp.AuthResult(success=tuple(part.decode() for part in arguments[-1]) == login, handled=False)

    def session() -> Any:
        return smtp.SMTP(box, hostname="mail.test", loop=loop, tls_context=context if starttls else None, require_starttls=True,
                         authenticator=check_login, auth_required=bool(login), auth_require_tls=starttls, auth_exclude_mechanism=[without])

    loop.set_exception_handler(lambda *_: None)
    server = loop.run_until_complete(loop.create_server(session, host, 0, ssl=None if starttls else context))
    box.port = server.sockets[0].getsockname()[1]
    threading.Thread(target=loop.run_forever, daemon=True).start()
    try:
        yield box
    finally:
        loop.call_soon_threadsafe(server.close)


if __name__ == "__main__":
    with mail_server() as mailbox:
        print(mailbox.port, flush=True)
        while True:
            mail = mailbox.mails.get()[1]
            print(json.dumps({"subject": mail["Subject"], "text": mail.get_content()}), flush=True)
