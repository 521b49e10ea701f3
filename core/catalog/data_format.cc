// Small files are replaced by a rename. The copy is filled under another name, and loses its name before it loses a file.
#include "core/catalog/data_format.h"

#include <algorithm>
#include <charconv>

#include "core/base/must.h"
#include "core/env/read_file.h"
#include "core/env/remove_tree.h"

namespace ringlet {
namespace {

constexpr const char *kFormatFile = "FORMAT", *kNewFile = "FORMAT.new";
constexpr const char* kUnfinished = "before-format-unfinished";
constexpr const char* kLastBuildFile = "before-format-build";  // the last build that tried to take a copy
constexpr std::string_view kCopyPrefix = "before-format-";
constexpr uint64_t kSmallFileBytesMax = 256;
constexpr size_t kCopyBufferBytes = size_t{256} << 10;

std::string copy_name(FormatVersion version) { return std::string(kCopyPrefix) + to_string(version); }

Status replace_small_file(Disk& disk, const char* name, const std::string& text) {
  TRY(const auto file, disk.open(kNewFile, OpenMode::create_or_open));
  TRY_STATUS(file->truncate_now(0));
  TRY_STATUS(file->write_now(0, text));
  TRY_STATUS(file->sync_now());
  TRY_STATUS(disk.rename(kNewFile, name));
  return disk.sync_directory("");
}

Status check_space_for(Disk& disk, uint64_t bytes) {
  TRY(const DiskSpace space, disk.space());
  if (space.free_bytes >= bytes + free_bytes_to_keep_copy(space)) return {};
  return fail(Errc::no_space, "the disk has too little free space");
}

Status copy_file(Disk& disk, const std::string& from_path, const std::string& to_path) {
  TRY(const auto from, disk.open(from_path, OpenMode::read));
  TRY(const uint64_t size, from->size_now());
  TRY_STATUS(check_space_for(disk, size));
  TRY(const auto to, disk.open(to_path, OpenMode::create));
  Bytes buffer(kCopyBufferBytes, '\0');
  for (uint64_t at = 0;; at += kCopyBufferBytes) {
    TRY(const size_t bytes, from->read_now(at, buffer));
    if (bytes != 0) TRY_STATUS(to->write_now(at, BytesView(buffer).substr(0, bytes)));
    if (bytes < kCopyBufferBytes) return to->sync_now();
  }
}

// Everything except what a start recreates and what does not belong to the node.
bool belongs_to_copy(std::string_view path) {
  const std::string_view skipped[] = {kNewFile,     kCopyPrefix,    "LOCK",      "reserve",
                                      "system.log", "crash-report", "firmware/", "update.download",
                                      "hub.txt",    "lost+found/",  "set-aside/"};
  return std::ranges::none_of(skipped, [path](std::string_view prefix) { return path.starts_with(prefix); });
}

std::string without_slash(const std::string& folder) { return folder.substr(0, folder.size() - 1); }

// `folder` is empty or ends with a slash.
Status copy_folder(Disk& disk, const std::string& folder) {
  const std::string into = std::string(kUnfinished) + "/" + folder;
  TRY_STATUS(disk.make_directory(without_slash(into)));
  TRY(const auto names, disk.list(without_slash(folder)));
  for (const std::string& name : names) {
    if (!belongs_to_copy(folder + name)) continue;
    TRY_STATUS(name.ends_with('/')      ? copy_folder(disk, folder + name)
               : name.ends_with(".sst") ? disk.link(folder + name, into + name)
                                        : copy_file(disk, folder + name, into + name));
  }
  return disk.sync_directory(without_slash(into));
}

Status drop_unfinished(Disk& disk) {
  TRY(const bool exists, disk.exists(kUnfinished));
  return exists ? remove_tree(disk, kUnfinished) : Status{};
}

Status take_copy(Disk& disk, const std::string& name) {
  TRY_STATUS(drop_previous_format_copy(disk));
  if (const Status copied = copy_folder(disk, ""); !copied) {
    (void)drop_unfinished(disk);  // or at the next start
    return copied;
  }
  TRY_STATUS(disk.rename(kUnfinished, name));
  return disk.sync_directory("");
}

}  // namespace

Result<std::optional<FormatVersion>> read_data_format(Disk& disk) {
  const auto text = read_file_now(disk, kFormatFile, kSmallFileBytesMax);
  if (!text && text.error().code == Errc::not_found) return kFirstFormat;
  if (!text && text.error().code != Errc::corrupt) return fail(text.error());
  if (!text) return std::nullopt;
  FormatVersion version{0};
  std::from_chars(text->data(), text->data() + text->size(), version.raw);
  if (version < kFirstFormat || *text != to_string(version) + "\n") return std::nullopt;
  return version;
}

Status check_data_format(Disk& disk, FormatVersion supported) {
  TRY(const auto found, read_data_format(disk));
  if (!found || *found <= supported) return {};
  std::string message = disk.place() + " has data format " + to_string(*found) +
                        ", and this release supports formats up to " + to_string(supported) + ": start a newer release";
  if (disk.exists(copy_name(*found)).value_or(false))
    message += ", or use its folder " + copy_name(*found) +
               " as the data directory, which has the data from before the upgrade";
  message +=
      ". If no newer release has run here, the file FORMAT is corrupt: write " + to_string(supported) + " into it";
  return fail(Errc::invalid, std::move(message));
}

Status raise_data_format(Disk& disk, FormatVersion version) {
  MUST(version >= kFirstFormat);
  TRY(const auto found, read_data_format(disk));
  // A process that was killed after its rename may have left the new name unsynced.
  if (found && *found >= version) return version == kFirstFormat ? Status{} : disk.sync_directory("");
  return replace_small_file(disk, kFormatFile, to_string(version) + "\n");
}

Result<std::string> keep_previous_format(Disk& disk, FormatVersion supported, const std::string& build) {
  TRY_STATUS(drop_unfinished(disk));
  TRY(const auto found, read_data_format(disk));
  if (!found || *found >= supported) return "";
  const std::string line = build + "\n";
  MUST(line.size() <= kSmallFileBytesMax);
  if (read_file_now(disk, kLastBuildFile, kSmallFileBytesMax).value_or("") == line) return "";
  TRY(const bool has_data, disk.exists("sstables"));
  const Status copied = has_data ? take_copy(disk, copy_name(supported)) : Status{};
  const Status recorded = replace_small_file(disk, kLastBuildFile, line);
  TRY_STATUS(copied);
  TRY_STATUS(recorded);
  return has_data ? copy_name(supported) : "";
}

Result<std::string> previous_format_copy(Disk& disk) {
  TRY(const auto names, disk.list(""));
  for (const std::string& name : names)
    if (name.starts_with(kCopyPrefix) && name.ends_with('/') && without_slash(name) != kUnfinished)
      return without_slash(name);
  return "";
}

Status drop_previous_format_copy(Disk& disk) {
  while (true) {
    TRY_STATUS(drop_unfinished(disk));
    TRY(const std::string name, previous_format_copy(disk));
    if (name.empty()) return {};
    TRY_STATUS(disk.rename(name, kUnfinished));
    TRY_STATUS(disk.sync_directory(""));
  }
}

uint64_t free_bytes_to_keep_copy(const DiskSpace& space) { return std::min(space.total_bytes / 10, uint64_t{1} << 30); }

}  // namespace ringlet
