"""The built Raspberry Pi image has the modules that its device trees need. modprobe cannot see that a device waits for a regulator or a clock."""

import fnmatch
import json
import struct

import libfdt
from suite import ROOT, run_all, test

BUILT = ROOT / "build/firmware/raspberry-pi"
KERNEL = next(BUILT.with_suffix(".debian").glob("lib/modules/*"))
UNUSED = {"vc4", "v3d", "vchiq", "hci_uart"}  # graphics, camera and Bluetooth
# These drivers create devices that no tree lists.
IMPLIED = {
    "raspberrypi,bcm2835-firmware": {"raspberrypi_cpufreq", "cpufreq_dt"},
    "brcm,bcm2835-pm-wdt": {"bcm2835_wdt"},
    "brcm,bcm2711-pcie": {"xhci_pci"},
    "brcm,bcm2711-genet-v5": {"broadcom"},
    "brcm,bcm4329-fmac": {"brcmfmac"},
    "usb424,ec00": {"smsc95xx", "smsc"},
    "usb424,7800": {"lan78xx", "microchip"},
}
CELLS = {"clocks": "#clock-cells", "resets": "#reset-cells", "phys": "#phy-cells", "dmas": "#dma-cells", "power-domains": "#power-domain-cells",
         "gpio": "#gpio-cells", "gpios": "#gpio-cells", "reset-gpios": "#gpio-cells"}
ALIASES = [line.split()[1:] for line in (KERNEL / "modules.alias").read_text().splitlines() if line.startswith("alias of:") and len(line.split()) == 3]


def modules_in(part):
    return {file.stem.replace("-", "_") for file in (BUILT / part).rglob("*.ko")}


class Tree:
    def __init__(self, file):
        self.name, self.fdt = file.stem, libfdt.Fdt(file.read_bytes())

    def properties(self, node):
        found, at = {}, self.fdt.first_property_offset(node, libfdt.QUIET_NOTFOUND)
        while at >= 0:
            value = self.fdt.get_property_by_offset(at)
            found[value.name], at = bytes(value), self.fdt.next_property_offset(at, libfdt.QUIET_NOTFOUND)
        return found

    def enabled(self, node=0):
        if not self.properties(node).get("status", b"ok").startswith(b"ok"):
            return
        yield node
        child = self.fdt.first_subnode(node, libfdt.QUIET_NOTFOUND)
        while child >= 0:
            yield from self.enabled(child)
            child = self.fdt.next_subnode(child, libfdt.QUIET_NOTFOUND)

    def suppliers(self, node):
        for name, value in self.properties(node).items():
            if name in CELLS or name.endswith(("-supply", "-pwrseq")):
                cells = [cell for cell, in struct.iter_unpack(">I", value)]
                while cells:
                    supplier = self.fdt.node_offset_by_phandle(cells[0])
                    yield supplier
                    del cells[:1 + int.from_bytes(self.properties(supplier).get(CELLS.get(name), b""), "big")]

    def with_suppliers(self, nodes):
        more = nodes.union(*map(self.suppliers, nodes))
        return nodes if more == nodes else self.with_suppliers(more)

    def modules(self, nodes):
        names = {name for node in nodes for name in self.properties(node).get("compatible", b"").decode().split("\0") if name}
        matched = {module for name in names for pattern, module in ALIASES if name in pattern and fnmatch.fnmatchcase(f"of:NTC{name}", pattern)}
        return matched.union(*(IMPLIED.get(name, ()) for name in names))


TREES = [Tree(file) for file in sorted(BUILT.glob("boot/*.dtb"))]


@test
def every_device():
    """Every enabled device of every board has its driver"""
    assert {"bcm2837-rpi-3-b", "bcm2711-rpi-4-b", "bcm2711-rpi-cm4-io", "bcm2837-rpi-zero-2-w"} <= {tree.name for tree in TREES}
    loadable = modules_in("root") | set((BUILT / "initrd/modules").read_text().replace("-", "_").split())
    missing = {tree.name: tree.modules(tree.enabled()) - loadable - UNUSED for tree in TREES}
    assert not any(missing.values()), missing


@test
def boot_devices():
    """The initrd has the drivers of the card and of USB, and of all that they wait for"""
    for tree in TREES:
        hosts = {node for node in tree.enabled() if tree.fdt.get_name(node).startswith(("mmc@", "usb@", "pcie@"))}
        needed = tree.modules(tree.with_suppliers(hosts))
        assert tree.name != "bcm2711-rpi-4-b" or {"fixed", "gpio_regulator", "reset_raspberrypi"} <= needed, needed
        assert needed and not needed - modules_in("initrd"), (tree.name, needed - modules_in("initrd"))


@test
def radios():
    """The radio of each board has firmware, and the calibration file that Linux looks up by the board's name"""
    folder = BUILT / "root/lib/firmware/brcm"
    for tree in TREES:
        board = tree.properties(0)["compatible"].decode().split("\0")[0]
        if "brcmfmac" in tree.modules(tree.enabled()):
            files = list(folder.glob("brcmfmac43456-sdio.txt" if board == "raspberrypi,400" else f"*.{board}.txt"))  # no other board has that chip
            assert files and files[0].is_file() and (folder / f"{files[0].name.partition('.')[0]}.bin").is_file(), board


@test
def bill_of_materials():
    """The image's bill of materials names the kernel and the libraries with their suites, and the image has the public CAs"""
    listed = {each["name"]: each for each in json.loads(BUILT.with_name("ringlet-raspberry-pi.cdx.json").read_text())["components"]}
    for name in (f"linux-image-{KERNEL.name}", "libssl3", "libc6", "busybox-static", "u-boot-rpi"):
        assert listed[name]["properties"][0]["value"] in ("bookworm", "bookworm-security"), name
    assert "mbedtls" in [each["name"] for each in listed["ringlet"]["components"]]
    assert (BUILT / "root/etc/ssl/certs/ca-certificates.crt").read_text().count("BEGIN CERTIFICATE") > 100


if __name__ == "__main__":
    run_all()
