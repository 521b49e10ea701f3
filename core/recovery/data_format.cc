// The number rises only once the copy has its name, and nothing of the newer format is written before that.
#include "core/recovery/data_format.h"

#include <algorithm>
#include <charconv>

#include "core/env/read_file.h"
#include "core/env/remove_tree.h"

namespace ringlet {
namespace {

constexpr const char *kNote = "FORMAT", *kNewNote = "FORMAT.new", *kUnfinished = "before-format-unfinished";
constexpr std::string_view kCopyBegins = "before-format-";
constexpr uint64_t kFormatWithoutNote = 1, kNoteBytesMax = 32;
constexpr size_t kCopyBytes = 256 << 10;  // at once

std::string copy_before(uint64_t format) { return std::string(kCopyBegins) + std::to_string(format); }

// nullopt: the note is damaged. Each file tells its own version, too.
Result<std::optional<uint64_t>> read_note(Disk& disk) {
  const auto text = read_file_now(disk, kNote, kNoteBytesMax);
  if (!text && text.error().code == Errc::not_found) return kFormatWithoutNote;
  if (!text && text.error().code != Errc::corrupt) return fail(text.error());
  uint64_t format = 0;
  if (text) std::from_chars(text->data(), text->data() + text->size(), format);
  return text && *text == std::to_string(format) + "\n" ? std::optional(format) : std::nullopt;
}

Status write_note(Disk& disk, uint64_t format) {
  TRY(const auto file, disk.open(kNewNote, OpenMode::create_or_open));
  TRY_STATUS(file->truncate_now(0));
  TRY_STATUS(file->write_now(0, std::to_string(format) + "\n"));
  TRY_STATUS(file->sync_now());
  TRY_STATUS(disk.rename(kNewNote, kNote));
  return disk.sync_directory("");
}

Status copy_file(Disk& disk, const std::string& from_path, const std::string& to_path) {
  TRY(const auto from, disk.open(from_path, OpenMode::read));
  TRY(const auto to, disk.open(to_path, OpenMode::create));
  Bytes piece(kCopyBytes, '\0');
  for (uint64_t at = 0;; at += kCopyBytes) {
    TRY(const size_t bytes, from->read_now(at, piece));
    if (bytes != 0) TRY_STATUS(to->write_now(at, BytesView(piece).substr(0, bytes)));
    if (bytes < kCopyBytes) return to->sync_now();
  }
}

// All but what a start makes anew, and what is not the node's.
bool belongs_to_copy(std::string_view path) {
  const std::string_view left_out[] = {kNewNote,     kCopyBegins, "LOCK",       "reserve",
                                       "system.log", "firmware/", "lost+found/"};
  return std::ranges::none_of(left_out, [path](std::string_view begins) { return path.starts_with(begins); });
}

// `folder`: empty, or with a slash at its end.
Status copy_folder(Disk& disk, const std::string& folder) {
  const auto without_slash = [](const std::string& path) { return path.substr(0, path.size() - 1); };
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

// A copy loses its name before it loses a file: what has such a name is whole.
Status keep_copy(Disk& disk, const std::string& name) {
  TRY(const bool was_cut, disk.exists(kUnfinished));
  if (was_cut) TRY_STATUS(remove_tree(disk, kUnfinished));
  TRY(const auto names, disk.list(""));
  for (const std::string& older : names) {
    if (!older.starts_with(kCopyBegins) || !older.ends_with('/')) continue;
    TRY_STATUS(disk.rename(older.substr(0, older.size() - 1), kUnfinished));
    TRY_STATUS(disk.sync_directory(""));
    TRY_STATUS(remove_tree(disk, kUnfinished));
  }
  if (const Status copied = copy_folder(disk, ""); !copied) {
    (void)remove_tree(disk, kUnfinished);  // the release before needs the room
    return copied;
  }
  TRY_STATUS(disk.rename(kUnfinished, name));
  return disk.sync_directory("");
}

Error cannot_read(Disk& disk, uint64_t found, const DataFormats& own) {
  const std::string begins = disk.place() + " is of data format " + std::to_string(found) + ", and this release reads ";
  if (found < own.oldest_read)
    return {Errc::invalid,
            begins + "none before " + std::to_string(own.oldest_read) + ": start a release in between first"};
  std::string words = begins + "none after " + std::to_string(own.newest_read) + ": start a newer release";
  if (disk.exists(copy_before(found)).value_or(false))
    words += ", or go back to the data from before that format, which is the data directory " + copy_before(found) +
             " in it";
  return {Errc::invalid, words};
}

}  // namespace

Result<std::string> settle_data_format(Disk& disk, const DataFormats& own) {
  TRY(const std::optional<uint64_t> found, read_note(disk));
  if (found && *found >= own.written && *found <= own.newest_read) return "";
  TRY(const auto lock, disk.lock("LOCK"));
  TRY(const bool has_node, disk.exists("sstables"));
  if (found && has_node && (*found < own.oldest_read || *found > own.newest_read))
    return fail(cannot_read(disk, *found, own));
  const std::string copy = copy_before(own.written);
  const bool rises = found && has_node;
  if (const Status kept = rises ? keep_copy(disk, copy) : Status{}; !kept)
    return fail(kept.error().code, "cannot keep a copy of the data before its format changes: " + kept.error().detail);
  TRY_STATUS(write_note(disk, own.written));
  if (!rises) return "";
  return "the data gets format " + std::to_string(own.written) + ": the folder " + copy +
         " keeps it as it was, until somebody deletes that";
}

}  // namespace ringlet
