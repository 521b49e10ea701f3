#!/usr/bin/env bash
# data.sh OUT: the empty file system that a gateway's first start writes to its data partition, and grows. No time and no chance is in its bytes.
set -euo pipefail
image=$1
uuid=52494e47-4c45-4554-8000-000000000001  # of every data partition: a gateway has one

# Each 128 MiB that the partition grows by get as many inodes as these first 24. What is kept for root is for the start and the self-test, when the
# database has filled the rest.
rm -f "$image"
E2FSPROGS_FAKE_TIME=${SOURCE_DATE_EPOCH:-1} mke2fs -q -t ext4 -b 4096 -U $uuid -E "hash_seed=$uuid,resize=268435456,lazy_itable_init=0" \
  -J size=4 -N 2048 -m 1 "$image" 24M >/dev/null
printf RINGLET-BLANK | dd of="$image" conv=notrunc status=none  # root/etc/start says what for
# Free blocks need not be written: that is four fifths of the time.
free_from=$(dumpe2fs "$image" 2>/dev/null | sed -n 's/^  Free blocks: \([0-9]*\)-[0-9]*$/\1/p')
truncate -s $((${free_from:?} * 4096)) "$image"
