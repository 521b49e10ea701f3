"""Decides which files are exempt from the linters: those of exempt.txt, also after a move. It needs no git history."""

from collections import defaultdict
from pathlib import PurePosixPath


def listed_paths(listing: str) -> set[str]:
    paths: set[str] = set()
    for first, *rest in (line.split() for line in listing.splitlines() if line.strip() and not line.startswith("#")):
        if first == "renamed":
            paths.remove(rest[0])
            paths.add(rest[1])
        else:
            paths.update(first + name for name in rest)
    return paths


def shared_folders(first: str, second: str) -> int:
    return len(set(PurePosixPath(first).parts) & set(PurePosixPath(second).parts))


def exempt_files(listing: str, present: set[str]) -> set[str]:
    """A listed file that is gone exempts one unlisted file of its name: the one that shares the most folders with it."""
    listed = listed_paths(listing)
    unlisted: defaultdict[str, list[str]] = defaultdict(list)
    for path in sorted(present - listed):
        unlisted[PurePosixPath(path).name].append(path)
    pairs = [(old, new) for old in sorted(listed - present) for new in unlisted[PurePosixPath(old).name]]
    moves: dict[str, str] = {}
    for old, new in sorted(pairs, key=lambda pair: -shared_folders(*pair)):
        if old not in moves and new not in moves.values():
            moves[old] = new
    return (listed & present) | set(moves.values())
