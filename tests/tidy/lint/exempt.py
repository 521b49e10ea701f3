"""Reads exempt.txt, which lists the paths that are exempt from the linters."""


def listed_paths(listing: str) -> set[str]:
    rows = (line.split() for line in listing.splitlines() if line.strip() and not line.startswith("#"))
    return {folder + name for folder, *names in rows for name in names}
