// An order is renamed into place, so root never reads half of one.
#include "core/features/fleet/updates/firmware_files.h"

#include <charconv>
#include <map>
#include <tuple>

#include "core/data/json.h"
#include "core/features/fleet/updates/update_file.h"

namespace ringlet {

constexpr size_t kFirmwareFileBytesMax = 4096;

Status expect_gateway(Disk& disk) {
  TRY(const bool is_gateway, disk.exists(kFirmwareStatus));
  if (is_gateway) return {};
  return fail(Errc::not_found, "this machine is not a gateway running the Ringlet firmware image");
}

Status write_update_piece(Disk& disk, uint64_t at, BytesView piece) {
  TRY_STATUS(expect_gateway(disk));
  if (at > kUpdateBytesMax || piece.size() > kUpdateBytesMax - at)
    return fail(Errc::invalid, "the update exceeds the limit of 128 MiB; send the .update file, not the image");
  TRY(const auto file, disk.open(kFirmwareUpdate, OpenMode::create_or_open));
  TRY(const uint64_t size, file->size_now());
  if (at > size)
    return fail(Errc::busy, "an earlier part of the update is missing: the gateway has received " +
                                std::to_string(size) + " bytes");
  if (at < size) TRY_STATUS(file->truncate_now(at));
  if (const Status written = file->write_now(at, piece); !written) {
    std::ignore = disk.remove(kFirmwareUpdate);  // orders and the status need the same space
    if (written.error().code != Errc::no_space) return fail(written.error());
    return fail(Errc::no_space,
                "the file does not fit into the gateway's memory; check that it is this board's update");
  }
  return {};
}

Result<std::string> read_firmware_file(Disk& disk, const char* path) {
  TRY(const auto file, disk.open(path, OpenMode::read));
  std::string text(kFirmwareFileBytesMax, '\0');
  TRY(const size_t bytes, file->read_now(0, text));
  text.resize(bytes);
  return text;
}

// Root sets `doing` before it removes an order, so the order is looked for first.
Result<RunningFirmware> read_running_firmware(Disk& disk) {
  TRY(const bool is_gateway, disk.exists(kFirmwareStatus));
  if (!is_gateway) return RunningFirmware{};
  TRY(const bool is_ordered, disk.exists(kFirmwareOrder));
  TRY(const std::string file, read_firmware_file(disk, kFirmwareStatus));
  const JsonValue status = parse_json(file).value_or(JsonValue{});
  if (status.kind != JsonValue::Kind::object) return fail(Errc::busy, "the gateway is still starting; retry shortly");
  std::map<std::string, std::string> text;
  for (size_t i = 0; i < status.names.size(); ++i) text[status.names[i]] = status.items[i].text;
  RunningFirmware firmware{.board = text["board"],
                           .is_kept = text["kept"] == "true",
                           .has_spare = text["spare"] != "none",
                           .has_fallen_back = text["spare"] == "failed",
                           .doing = is_ordered ? "about to start" : text["doing"],
                           .trouble = text["trouble"]};
  const std::string& built = text["built_s"];
  std::from_chars(built.data(), built.data() + built.size(), firmware.built_s);
  return firmware;
}

Status write_firmware_order(Disk& disk, const std::string& order) {
  const std::string unfinished = std::string(kFirmwareOrder) + ".new";
  TRY(const auto file, disk.open(unfinished, OpenMode::create_or_open));
  TRY_STATUS(file->truncate_now(0));
  TRY_STATUS(file->write_now(0, order));
  return disk.rename(unfinished, kFirmwareOrder);
}

}  // namespace ringlet
