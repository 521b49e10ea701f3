"""A node's peak memory, as its --memory budget and its health count it.

Linux also maps code that does not run, in amounts that depend on its page cache, and drops those pages when a cgroup needs them.
The budget therefore counts at most 12 MiB of code (web/docs/specification.md), and all other memory in full."""

from pathlib import Path

CODE_KIB_MAX = 12 << 10


def status_kib(pid: int, field: str) -> int:
    return int(Path(f"/proc/{pid}/status").read_text().partition(f"{field}:")[2].split()[0])


def budget_peak_kib(pid: int) -> int:
    return status_kib(pid, "VmHWM") - max(0, status_kib(pid, "RssFile") - CODE_KIB_MAX)
