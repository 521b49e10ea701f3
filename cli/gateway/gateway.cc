// Slots are written in blocks, synced, dropped from the page cache and read again, since a bad card answers "written" to anything.
#include "cli/gateway/gateway.h"

#include <linux/fs.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>

#include "cli/gateway/device.h"
#include "core/catalog/logins/sha256.h"

namespace ringlet::cli {
namespace {

constexpr size_t kBlockBytes = 1 << 20;
constexpr uint64_t kDataBlockBytes = 4096;  // of the file system that firmware/build.sh makes
constexpr const char *kDisk = "/dev/ringlet-disk", *kData = "/dev/ringlet-data";

std::string slot_path(char slot) { return std::string("/dev/ringlet-") + slot; }

// Reads `bytes` from `offset_bytes` on in blocks, gives each to `take`, and answers their SHA-256 in hexadecimal.
Result<std::string> each_block(const Device& from, uint64_t offset_bytes, uint64_t bytes,
                               const std::function<Status(uint64_t, BytesView)>& take) {
  Sha256 hash;
  for (uint64_t done = 0; done < bytes;) {
    TRY(const Bytes block, from.read(offset_bytes + done, std::min<uint64_t>(kBlockBytes, bytes - done)));
    if (block.empty()) return fail(Errc::corrupt, "the update file is truncated; copy it again");
    hash.add(block);
    TRY_STATUS(take(done, block));
    done += block.size();
  }
  return hash.finish_as_hex();
}

Result<SlotState> read_state() {
  TRY(const Device disk, Device::open(kDisk, O_RDONLY));
  Result<SlotState> state = fail(Errc::corrupt, "");
  for (const uint64_t offset_bytes : kSlotStateOffsets) {
    TRY(const Bytes block, disk.read(offset_bytes, kSlotStateBytes));
    if ((state = decode_slot_state(block))) break;
  }
  return state;
}

Status write_state(const SlotState& state) {
  TRY(const Device disk, Device::open(kDisk, O_WRONLY));
  for (const uint64_t offset_bytes : kSlotStateOffsets) {
    TRY_STATUS(disk.write(offset_bytes, encode(state)));
    TRY_STATUS(disk.sync());
  }
  return {};
}

Result<std::string> line_of(const char* path) {
  TRY(const Device file, Device::open(path, O_RDONLY));
  TRY(std::string text, file.read(0, kBlockBytes));
  return text.substr(0, text.find('\n'));
}

// A directory without a readable FORMAT has the first version.
FormatVersion data_format() {
  const std::string text = line_of("/data/ringlet/FORMAT").value_or("");
  FormatVersion version = kFirstFormat;
  std::from_chars(text.data(), text.data() + text.size(), version.raw);
  return std::clamp(version, kFirstFormat, kNewestFormat);
}

Status copy_part(const Device& update, uint64_t at, const UpdatePart& part, const Device& slot,
                 const std::function<void(uint64_t)>& progress) {
  TRY(const std::string sha256, each_block(update, at, part.bytes, [&](uint64_t done, BytesView block) {
        progress(block.size());
        return slot.write(part.offset_bytes + done, block);
      }));
  if (sha256 != part.sha256)
    return fail(Errc::corrupt, "the update file is corrupt (checksum mismatch); copy it again");
  return {};
}

Status check_part(const UpdatePart& part, const Device& slot) {
  TRY(const std::string sha256,
      each_block(slot, part.offset_bytes, part.bytes, [](uint64_t, BytesView) { return Status(); }));
  if (sha256 != part.sha256)
    return fail(Errc::io,
                "the storage card returned different data than was written; it is worn out and must be replaced");
  return {};
}

}  // namespace

Result<Firmware> read_firmware() {
  Firmware firmware;
  const auto board = line_of("/etc/board");
  if (!board) return fail(Errc::not_found, "this machine is not running the Ringlet firmware image");
  firmware.board = *board;
  TRY(firmware.version, line_of("/etc/version"));
  TRY(const std::string built, line_of("/etc/built"));
  std::from_chars(built.data(), built.data() + built.size(), firmware.built_s);
  TRY(const std::string arguments, line_of("/proc/cmdline"));
  const size_t at = arguments.find("ringlet.slot=");
  if (at != std::string::npos) firmware.running_slot = arguments[at + std::strlen("ringlet.slot=")];
  TRY(firmware.state, read_state());
  return firmware;
}

Status install(const Firmware& firmware, const std::string& path,
               const std::function<void(uint64_t, uint64_t)>& progress) {
  TRY(const std::string trusted_key, [&]() -> Result<std::string> {
    TRY(const Device file, Device::open(kTrustedKeyFile, O_RDONLY));
    return file.read(0, kBlockBytes);
  }());
  TRY(const Device update, Device::open(path, O_RDONLY));
  TRY(const Bytes head, update.read(0, kUpdateHeadBytes));
  TRY(const UpdateManifest manifest, read_update_head(head, trusted_key));
  TRY_STATUS(fits(manifest, firmware.board, firmware.built_s, data_format()));

  const char slot = other_slot(firmware.running_slot);
  TRY_STATUS(write_state({firmware.running_slot, kTriesOfGoodSlot, Spare::none}));
  TRY(const Device device, Device::open(slot_path(slot), O_RDWR));
  uint64_t at = kUpdateHeadBytes, done = 0, total = 0;
  for (const UpdatePart& part : manifest.parts) total += part.bytes;
  for (const UpdatePart& part : manifest.parts) {
    TRY_STATUS(copy_part(update, at, part, device, [&](uint64_t bytes) { progress(done += bytes, total); }));
    at += part.bytes;
  }
  TRY_STATUS(device.sync());
  for (const UpdatePart& part : manifest.parts) TRY_STATUS(check_part(part, device));
  return write_state({slot, kTriesOfNewSlot, Spare::whole});
}

Status roll_back(const Firmware& firmware) {
  if (firmware.state.spare == Spare::none)
    return fail(Errc::invalid, "cannot roll back: the other slot contains no complete firmware");
  return write_state({other_slot(firmware.running_slot), kTriesOfNewSlot, Spare::whole});
}

Status reset() {
  TRY(const Device order, Device::open("/data/reset", O_WRONLY | O_CREAT));
  return order.sync();
}

Status keep(const Firmware& firmware) {
  return write_state({firmware.running_slot, kTriesOfGoodSlot, firmware.state.spare});
}

bool is_kept(const Firmware& firmware) {
  return firmware.state.slot == firmware.running_slot && firmware.state.tries_left == kTriesOfGoodSlot;
}

Status disable_spare(const Firmware& firmware) {
  if (!is_kept(firmware))
    return fail(Errc::invalid, "cannot disable the other slot before the running one has passed its self-test");
  return write_state({firmware.running_slot, kTriesOfGoodSlot, Spare::none});
}

// A card may take a discard for a hint, so every block is read afterwards; only those that still hold something are written.
Status erase_data() {
  TRY(const Device device, Device::open(kData, O_RDWR | O_EXCL));
  uint64_t bytes = 0;
  if (ioctl(device.descriptor(), BLKGETSIZE64, &bytes) != 0) return device.failed("measure");
  uint64_t range[] = {kDataBlockBytes, bytes - kDataBlockBytes};
  if (ioctl(device.descriptor(), BLKSECDISCARD, range) != 0) (void)ioctl(device.descriptor(), BLKDISCARD, range);
  TRY_STATUS(device.sync());
  const Bytes zeros(kBlockBytes, '\0'), ones(kBlockBytes, '\xff');
  Status erased;
  for (uint64_t at = kDataBlockBytes; at < bytes; at += kBlockBytes) {
    const size_t length = std::min<uint64_t>(kBlockBytes, bytes - at);
    const auto block = device.read(at, length);  // one that cannot be read may still be written
    if (block && (zeros.starts_with(*block) || ones.starts_with(*block))) continue;
    const Status written = device.write(at, BytesView(zeros).substr(0, length));
    if (erased) erased = written;
  }
  TRY_STATUS(device.sync());
  return erased;
}

Status grow_data(const std::string& mount_point) {
  TRY(const Device device, Device::open(kData, O_RDONLY));
  TRY(const Device mounted, Device::open(mount_point, O_RDONLY));
  uint64_t bytes = 0;
  if (ioctl(device.descriptor(), BLKGETSIZE64, &bytes) != 0) return device.failed("measure");
  uint64_t blocks = bytes / kDataBlockBytes;
  constexpr unsigned long kResize = _IOW('f', 16, uint64_t);  // EXT4_IOC_RESIZE_FS, whose header is the kernel's own
  if (ioctl(mounted.descriptor(), kResize, &blocks) != 0) return mounted.failed("grow");
  return {};
}

}  // namespace ringlet::cli
