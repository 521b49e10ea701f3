# x86-64 machines with UEFI firmware and without Secure Boot.
# shellcheck disable=SC2034  # build.sh reads the variables
source firmware/loaders/uefi.sh
kernel_arguments="console=tty0 console=ttyS0,115200 quiet"
disk_modules="ahci ata_piix nvme vmd sdhci_pci sdhci_acpi mmc_block xhci_pci ehci_pci usb_storage uas sd_mod virtio_pci virtio_blk"
modules+=" e1000 e1000e igb igc r8169 realtek tg3 virtio_net virtio_rng iwlmvm ath9k rtw88_8821ce rtw88_8822ce
  lpc_ich i2c_i801 iTCO_wdt sp5100_tco wdat_wdt i6300esb thermal"
packages+=(tpm2-tools firmware-iwlwifi firmware-realtek)
programs+=(usr/bin/tpm2 usr/lib/x86_64-linux-gnu/libtss2-tcti-device.so.0)
device_firmware=(iwlwifi-{3168-29,7265D-29,8265-36,9260-th-b0-jf-b0-46,cc-a0-72,ty-a0-gf-a0-72}.ucode iwlwifi-so-a0-{hr-b0,gf-a0,jf-b0}-72.ucode
  iwlwifi-{ty,so}-a0-gf-a0.pnvm 'rtl_nic/*' rtw88/rtw882{1,2}c_fw.bin rtw88/rtw8822c_wow_fw.bin)
