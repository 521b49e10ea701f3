"""The built images have the firmware files that their drivers ask for. A driver without its file leaves the device switched off."""

import fnmatch
import subprocess

from suite import ROOT, run_all, test

BUILT = ROOT / "build/firmware"

# One driver serves many chips. These are the chips that the manual promises; every file that the driver names for them must be there.
PROMISED = {
    "iwlwifi": [f"iwlwifi-{chip}-*" for chip in ("3168", "7265D", "8265", "9260", "cc", "ty", "so")],
    "brcmfmac": [f"brcm/brcmfmac{chip}-sdio.*" for chip in (43430, 43455, 43456)],
}
# These drivers work without the files that they name.
OPTIONAL = {
    ("x86-64", "tg3"),  # offloading for chips from before UEFI, and energy saving for one later chip
    ("raspberry-pi", "r8152"),  # patches for the firmware in the adapter's ROM
}


def requested(board):
    """(driver, file) for every module of the image."""
    for module in sorted(file for part in ("root", "initrd") for file in (BUILT / board / part).rglob("*.ko")):
        names = subprocess.run(["modinfo", "--field", "firmware", module], capture_output=True, text=True, check=True).stdout.split()
        yield from ((module.stem, name) for name in names)


def check_board(board, one_that_is_asked_for):
    wanted = {name for driver, name in requested(board) if (board, driver) not in OPTIONAL
              and any(fnmatch.fnmatchcase(name, pattern) for pattern in PROMISED.get(driver, ["*"]))}
    assert one_that_is_asked_for in wanted, wanted
    missing = sorted(name for name in wanted if not (BUILT / board / "root/lib/firmware" / name).is_file())
    assert not missing, missing


@test
def pc():
    """The x86-64 image has every firmware file that its drivers ask for"""
    check_board("x86-64", "rtw88/rtw8822c_wow_fw.bin")


@test
def raspberry_pi():
    """The Raspberry Pi image has every firmware file that its drivers ask for"""
    check_board("raspberry-pi", "brcm/brcmfmac43455-sdio.bin")


if __name__ == "__main__":
    run_all()
