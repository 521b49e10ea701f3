"""Imitations of chat services' webhooks. Each asserts its service's format and limits, and returns the text that a reader would see."""

import html
import json
import re
from typing import Any


def within(text: str, limit: int) -> str:
    assert 0 < len(text.encode("utf-16-le")) // 2 <= limit, f"{len(text)} characters"
    return text


def slack(body: Any) -> str:
    assert set(body) <= {"text", "blocks", "attachments", "mrkdwn", "unfurl_links", "unfurl_media"}
    assert body["mrkdwn"] is False and not re.search("[<>]|&(?!amp;|lt;|gt;)", body["text"]), "markup"
    return html.unescape(within(body["text"], 4000)).replace("<", "<\u200b")  # an escaped bracket mentions nobody


def discord(body: Any) -> str:
    assert set(body) <= {"content", "username", "embeds", "allowed_mentions", "flags"} and body.get("flags", 0) in (0, 4)
    assert body["allowed_mentions"] == {"parse": []} and not re.search("[*_~`|]", re.sub(r"\\.", "", body["content"])), "markup"
    return re.sub(r"\\(.)", r"\1", within(body["content"], 2000))


def teams(body: Any) -> str:
    (attachment,) = body["attachments"]
    assert body["type"] == "message" and attachment["contentType"] == "application/vnd.microsoft.card.adaptive"
    card = attachment["content"]
    within(json.dumps(body, ensure_ascii=False), 14_000)  # 28 KB as UTF-16
    assert card["type"] == "AdaptiveCard" and "1.2" <= card["version"] <= "1.4" and "msteams" not in card
    assert {(block["type"], run["type"]) for block in card["body"] for run in block["inlines"]} == {("RichTextBlock", "TextRun")}
    return "\n".join(run["text"] for block in card["body"] for run in block["inlines"])


def google_chat(body: Any) -> str:
    assert set(body) <= {"text", "cardsV2", "thread"}, "unknown member"
    return within(body["text"], 4096)


def telegram(body: Any) -> str:
    assert re.fullmatch(r"-?\d+|@\w+", str(body["chat_id"])) and "parse_mode" not in body
    return within(body["text"], 4096)


SERVICES = {"slack": (slack, 200), "discord": (discord, 204), "teams": (teams, 202), "google-chat": (google_chat, 200),
            "telegram": (telegram, 200), "template": (lambda body: within(body["message"], 4096), 200)}


class Chats:
    """For `web_server`. A request's path names the service."""

    def __init__(self) -> None:
        self.texts = dict.fromkeys(SERVICES, "")
        self.faults: list[str] = []

    def __call__(self, request: Any) -> None:
        name, body = request.path[1:], request.rfile.read(int(request.headers["Content-Length"]))
        read, status = SERVICES[name]
        try:
            assert request.command == "POST" and request.headers["Content-Type"].startswith("application/json")
            text = read(json.loads(body))
            assert not re.search(r"@\w|<[!@#\w]|\]\(", text), "a mention or a disguised link"
            self.texts[name] += text.replace("\u200b", "") + "\n"
        except (AssertionError, KeyError, ValueError) as fault:
            self.faults.append(f"{name}: {fault!r} in {body[:300]!r}")
            status = 400
        request.reply(status, Content_Length="0")
