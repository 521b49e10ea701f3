# Raspberry Pi 3, 4, 400 and Zero 2 W, Compute Modules 3 and 4. Their maker's firmware starts U-Boot, with the device tree of the very board.
source firmware/loaders/u-boot.sh
kernel_arguments="console=tty0 console=ttyS1,115200 quiet"
# tests/compat/gateway/device_tree_test.py checks these lists against the device trees.
early_modules+=" fixed gpio_regulator sdhci_iproc bcm2835 bcm2835_wdt bcm2835_rng iproc_rng200 raspberrypi_cpufreq cpufreq_dt
  reset_raspberrypi phy_generic dwc2 smsc microchip bcm7xxx broadcom mdio_bcm_unimac"
disk_modules="xhci_pci usb_storage uas sd_mod"
modules+=" genet smsc95xx lan78xx brcmfmac bcm2835_thermal bcm2711_thermal i2c_bcm2835 pwm_bcm2835 leds_gpio"
packages+=(u-boot-rpi raspi-firmware firmware-brcm80211)
device_firmware=(brcm/brcmfmac434{30,55,56}-sdio.{bin,clm_blob,txt} 'brcm/brcmfmac434*-sdio.raspberrypi,*')
# Debian 13's firmware-brcm80211 adds these two boards with the same links, to files that Debian 12 already has.
root_files() {
  ln -sf brcmfmac43430-sdio.raspberrypi,3-model-b.txt "$1/lib/firmware/brcm/brcmfmac43430-sdio.raspberrypi,model-zero-2-w.txt"
  ln -sf brcmfmac43455-sdio.raspberrypi,4-model-b.txt "$1/lib/firmware/brcm/brcmfmac43455-sdio.raspberrypi,4-compute-module.txt"
}
# uboot_environment U-BOOT.BIN FILE: the loader's built-in environment, which a file replaces as a whole, with a delay that no key ends.
# Otherwise a GPS or RS-485 board on the serial pins would stop every start at U-Boot's prompt.
uboot_environment() {
  local variables
  variables=$(tr '\0' '\n' <"$1" | LC_ALL=C sed -nE '/(^|[^a-z_])bootcmd=run distro_bootcmd$/,/^$/{s/.*(bootcmd=run distro_bootcmd)$/\1/;p}')
  grep -qx 'bootdelay=2' <<<"$variables" && grep -q '^distro_bootcmd=' <<<"$variables" ||
    die "$1 has no environment of the expected form: adapt uboot_environment in firmware/boards/raspberry-pi.sh"
  mkenvimage -s 0x4000 -o "$2" - <<<"${variables/bootdelay=2/bootdelay=-2}"
}
boot_files() {
  cp "$debian"/usr/lib/raspi-firmware/{bootcode.bin,start.elf,fixup.dat,start4.elf,fixup4.dat} "$1"
  cp "$debian/usr/lib/u-boot/rpi_arm64/u-boot.bin" "$debian/usr/lib/linux-image-$release"/broadcom/bcm*-rpi-*.dtb "$1"
  printf '%s\n' arm_64bit=1 enable_uart=1 upstream_kernel=1 kernel=u-boot.bin >"$1/config.txt"
  uboot_environment "$1/u-boot.bin" "$1/uboot.env"
}
