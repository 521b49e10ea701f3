# What U-Boot runs: chooses a slot by the counter of tries, and starts its kernel.
#
# The state is in two copies of 4 KiB each, checked by a CRC, at the sectors 0x7000 and 0x7008; a write that was cut leaves the other. slot:
# a or b. tries: starts that the slot has left; whoever finds the system well fills them up again. spare: whether there is a system in the other
# slot (yes, no), or one that had its tries and did not work (failed), which gets its turn again only if this one does not work either.
# Where both copies are lost, the slots take turns until one works.
setenv slot a
setenv tries 3
setenv spare failed
setenv state ${loadaddr}
if test "${devtype}" = mmc; then mmc dev ${devnum}; else ${devtype} device ${devnum}; fi
${devtype} read ${state} 0x7008 8 && env import -c ${state} 0x1000 slot tries spare
${devtype} read ${state} 0x7000 8 && env import -c ${state} 0x1000 slot tries spare

if test ${tries} -eq 0; then
  setenv tries 3
  if test ${spare} != no; then
    if test ${slot} = a; then setenv slot b; else setenv slot a; fi
    setenv spare failed
    echo "Ringlet: falling back to the other slot"
  fi
fi
setexpr tries ${tries} - 1
env export -c -s 0x1000 ${state} slot tries spare
${devtype} write ${state} 0x7000 8
${devtype} write ${state} 0x7008 8

# What is new has to show that it works: root/etc/keep starts the machine again otherwise.
setenv trial
if test ${spare} = yes -a ${tries} -lt 3; then setenv trial " ringlet.trial"; fi

if test ${slot} = a; then setenv part 2; else setenv part 3; fi
part start ${devtype} ${devnum} ${part} start
setexpr at ${start} + 0x20000
setexpr packed ${ramdisk_addr_r} + 0x2000000
if ${devtype} read ${packed} ${at} 8 && env import -c ${packed} 0x1000 kernel_sectors initrd_sectors initrd_bytes root_sectors root_crc boot_sectors boot_crc arguments; then true; else
  echo "Ringlet: slot ${slot}, ${tries} tries left, has no kernel"
  reset
fi
setexpr at ${at} + 8
setexpr initrd_at ${kernel_sectors} + 7
setexpr initrd_at ${initrd_at} / 8
setexpr initrd_at ${initrd_at} * 8
setexpr initrd_at ${initrd_at} + ${at}
if test -n "${fdt_addr_r}" && load ${devtype} ${devnum}:1 ${fdt_addr_r} board.dtb; then setenv fdt ${fdt_addr_r}; else setenv fdt ${fdtcontroladdr}; fi
# With fdt_high set, U-Boot enlarges the device tree in place. Its own state lies right behind the tree that a Raspberry Pi hands over.
setenv fdt_high
setenv bootargs "${arguments} ringlet.slot=${slot}${trial} panic=5"
echo "Ringlet: slot ${slot}, ${tries} tries left"

# A system that has decayed on the card cannot be relied on to give up by itself. Without a good one beside it, it is started all the same.
if test ${spare} = yes -a -n "${root_crc}"; then
  setexpr root_bytes ${root_sectors} * 0x200
  setexpr boot_bytes ${boot_sectors} * 0x200
  setenv whole no
  if ${devtype} read ${packed} ${start} ${root_sectors} && crc32 ${packed} ${root_bytes} ${state} && itest.l *${state} == ${root_crc}; then
    if ${devtype} read ${packed} ${at} ${boot_sectors} && crc32 ${packed} ${boot_bytes} ${state} && itest.l *${state} == ${boot_crc}; then setenv whole yes; fi
  fi
  if test ${whole} = no; then
    echo "Ringlet: this slot is corrupt"
    reset
  fi
fi
if ${devtype} read ${packed} ${at} ${kernel_sectors} && unzip ${packed} ${kernel_addr_r} && ${devtype} read ${ramdisk_addr_r} ${initrd_at} ${initrd_sectors}; then
  booti ${kernel_addr_r} ${ramdisk_addr_r}:${initrd_bytes} ${fdt}
fi
reset
