"""The number of shards of a gateway. Run by user_space_test.py."""

from box import Box
from suite import test


@test
def shards() -> None:
    """A new gateway has one shard unless its settings name a number, and a gateway from an earlier image keeps the default of its cores"""
    def restart() -> tuple[bool, int]:
        box.cut_power()
        box.start().hear("self-test passed")
        return "--shards" in box.shell("cat /proc/$(cat /run/node.pid)/cmdline"), box.ask("/api/v1/status")["shards"]

    with Box() as box:
        box.start().hear("self-test passed")
        assert restart() == (True, 1)
        box.put({"ringlet.toml": "shards = 2"})
        assert restart() == (False, 2)
        box.shell("rm /data/one-shard /data/ringlet.toml; sync")
        assert not restart()[0]
