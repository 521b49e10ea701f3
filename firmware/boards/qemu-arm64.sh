# QEMU's machine `virt`, started by Debian's u-boot-qemu: for tests, and to look at the image without a board.
# An emulated processor does not speculate, and isolating the kernel's page tables would empty the emulator's TLB at each system call.
source firmware/loaders/u-boot.sh
kernel_arguments="console=ttyAMA0 quiet kpti=0"
early_modules+=" virtio_pci virtio_mmio virtio_blk virtio_net virtio_rng i6300esb"
