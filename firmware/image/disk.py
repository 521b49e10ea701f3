#!/usr/bin/env python3
"""disk.py OUT.img BOOT.fat SLOT: an image of a whole disk. Its bytes depend on nothing but the files.

The data partition ends with the image, because UEFI and Windows reject a partition table that reaches beyond the disk. The initrd extends it
at the first boot. The table is DOS's, so that takes a write of one sector.
"""

import struct
import sys
import zlib

SECTOR = 512
MIB = 1 << 20
FIRST = 16 * MIB       # boards put their own loaders before it
BOOT_SIZE = 80 * MIB
SLOT_SIZE = 96 * MIB
DATA_SIZE = 64 * MIB
MARK_AT, MARK = 440, b"RING"  # the disk's signature, by which the initrd knows it
BLANK = b"RINGLET-BLANK"      # a data partition that begins so is made by the next start (root/etc/start)
STATE_AT, STATE = (0x7000 * SECTOR, 0x7008 * SECTOR), b"slot=a\0tries=9\0spare=no".ljust(4092, b"\0")  # cli/gateway/slot_state.h
FAT, LINUX = 0x0C, 0x83


def entry(start, size, kind, bootable=False):
    """Sectors are counted; cylinders and heads say that they are not used."""
    return struct.pack("<B3sB3sII", 0x80 if bootable else 0, b"\xfe\xff\xff", kind, b"\xfe\xff\xff", start // SECTOR, size // SECTOR)


def main(out, boot, slot):
    slot_a = FIRST + BOOT_SIZE
    slot_b = slot_a + SLOT_SIZE
    data = slot_b + SLOT_SIZE
    table = entry(FIRST, BOOT_SIZE, FAT, bootable=True) + entry(slot_a, SLOT_SIZE, LINUX) + entry(slot_b, SLOT_SIZE, LINUX)
    table += entry(data, DATA_SIZE, LINUX)
    with open(out, "wb") as disk:
        disk.write(b"\0" * MARK_AT + MARK + b"\0\0" + table + b"\x55\xaa")
        for at in STATE_AT:
            disk.seek(at)
            disk.write(struct.pack("<I", zlib.crc32(STATE)) + STATE)
        for at, name in ((FIRST, boot), (slot_a, slot)):
            disk.seek(at)
            with open(name, "rb") as file:
                while block := file.read(MIB):
                    if block.count(0) == len(block):
                        disk.seek(len(block), 1)
                    else:
                        disk.write(block)
        disk.seek(data)
        disk.write(BLANK)
        disk.truncate(data + DATA_SIZE)


if __name__ == "__main__":
    main(*sys.argv[1:])
