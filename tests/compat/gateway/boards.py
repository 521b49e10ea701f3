"""The QEMU command line for each board's image. A board's first network port is the netdev `net`, and its disk the drive `card`."""

import os
import subprocess

DISKS = {
    "sata": "-device ide-hd,drive=card,bootindex=0",
    "nvme": "-device nvme,drive=card,serial=1,bootindex=0",
    "usb": "-device usb-storage,drive=card,bootindex=0",
    "sdhci": "-device sdhci-pci -device sd-card,drive=card",
}


def qemu_arm64(gateway):
    return ("qemu-system-aarch64 -M virt -cpu cortex-a53 -m 256 -bios /usr/lib/u-boot/qemu_arm64/u-boot.bin -device virtio-blk-device,drive=card "
            "-device virtio-net-device,netdev=net -device virtio-rng-device").split() + (["-device", "qemu-xhci"] if gateway.has_usb else [])


def x86_64(gateway):
    """The processor has no AES instructions unless a test chooses another one."""
    usb = "-device qemu-xhci" if gateway.has_usb or gateway.disk == "usb" else ""
    return ("qemu-system-x86_64 -M q35 -cpu Nehalem -m 512 -nodefaults -bios /usr/share/ovmf/OVMF.fd -device virtio-rng-pci "
            f"-device e1000,netdev=net,romfile= {usb} {DISKS[gateway.disk]}").split()


def raspberry_pi(gateway):
    """QEMU does not run the maker's firmware, so it loads the card's U-Boot and device tree itself. The console is the second serial port."""
    loader, tree = "u-boot.bin", "bcm2837-rpi-3-b.dtb"
    subprocess.run(["mcopy", "-n", "-i", f"{gateway.card}@@16M", f"::{loader}", f"::{tree}", gateway.folder], check=True)
    # QEMU's model of the watchdog resets the board as soon as it is started, so its driver must not find it.
    (gateway.folder / tree).write_bytes((gateway.folder / tree).read_bytes().replace(b"brcm,bcm2835-pm", b"none,bcm2835-pm"))
    return [os.environ["RINGLET_QEMU_10"], "-M", "raspi3b", "-accel", "tcg,thread=single", "-kernel", gateway.folder / loader,
            "-dtb", gateway.folder / tree, "-serial", "null"]


BOARDS = {"qemu-arm64": qemu_arm64, "x86-64": x86_64, "raspberry-pi": raspberry_pi}
