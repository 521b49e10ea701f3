"""Repeats a test on the fixtures of each release."""

from record import scenes_of
from recorded import releases, unpack
from suite import Folder, test


def for_each_release(scene):
    """Makes a test of `check(folder, answers)` for each release that has this scene."""
    def register(check):
        for release in releases():
            if scene not in [each.__name__ for each in scenes_of(release)]:
                continue

            def run(release=release):
                with Folder() as folder:
                    check(folder, unpack(release, scene, folder))

            run.__name__, run.__doc__ = f"{check.__name__}:{scene}:{release}", f"{release}, {scene}: {check.__doc__}"
            test(run)
        return check
    return register
