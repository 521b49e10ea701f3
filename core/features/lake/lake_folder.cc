// Each step leaves a state that the next run understands: the plan, parts, their counts, the record, and last the folder's name.
#include "core/features/lake/lake_folder.h"

#include <algorithm>

#include "core/env/read_file.h"
#include "core/formats/parquet/part_file.h"

namespace ringlet {
namespace {

constexpr const char* kPlan = "_plan.json";
constexpr const char* kRecord = "_export.json";
constexpr uint64_t kRecordBytesMax = 4u << 20;

std::string numbered(const char* what, uint64_t number, size_t digits) {
  const std::string text = std::to_string(number);
  return what + std::string(digits - std::min(digits, text.size()), '0') + text;
}

std::string counts_name(size_t task) { return "_" + part_name(task) + ".json"; }

// Of the folders that numbered() names, the greatest number first.
std::vector<std::string> folders(const std::vector<std::string>& names, std::string_view begin) {
  std::vector<std::string> found;
  for (const std::string& name : names)
    if (name.starts_with(begin) && name.ends_with('/')) found.push_back(name.substr(0, name.size() - 1));
  std::ranges::sort(found, std::greater{}, [](const std::string& name) { return std::pair(name.size(), name); });
  return found;
}

Status remove_if_there(Disk& disk, const std::string& path) {
  const Status removed = disk.remove(path);
  return removed || removed.error().code == Errc::not_found ? Status{} : removed;
}

}  // namespace

std::string part_name(size_t task) { return numbered("part-", task, 5); }

Result<LakeFolder> LakeFolder::open(Disk& disk, std::string path) {
  TRY_STATUS(disk.make_directory(path));
  LakeFolder folder(disk, std::move(path));
  TRY_STATUS(folder.settle());
  TRY_STATUS(folder.find_last());
  return folder;
}

Status LakeFolder::settle() {
  const std::string path = unfinished() + "/" + kRecord;
  TRY(const bool whole, disk_.exists(path));
  if (!whole) return {};
  TRY(const Bytes text, read_file_now(disk_, path, kRecordBytesMax));
  TRY(const LakeRecord record, decode_record(text, path));
  return move_to_place(record);
}

Status LakeFolder::find_last() {
  TRY(const auto names, disk_.list(path_));
  for (const std::string& full : folders(names, "full=")) {
    TRY(const auto inside, disk_.list(path_ + "/" + full));
    const auto exports = folders(inside, "export=");
    if (exports.empty()) continue;
    const std::string path = path_ + "/" + full + "/" + exports.front() + "/" + kRecord;
    TRY(const bool there, disk_.exists(path));
    if (!there)
      return fail(Errc::corrupt, path + " is missing, so the contents of that export are unknown: delete its folder");
    TRY(const Bytes text, read_file_now(disk_, path, kRecordBytesMax));
    TRY(last_, decode_record(text, path));
    return {};
  }
  return {};
}

std::string LakeFolder::place_of(const LakeRecord& record) const {
  return path_ + "/" + numbered("full=", record.full, 6) + "/" + numbered("export=", record.number, 6);
}

Status LakeFolder::begin(const LakeRecord& plan) {
  const std::string path = unfinished() + "/" + kPlan;
  TRY(const bool begun, disk_.exists(path));
  if (begun) {
    TRY(const Bytes text, read_file_now(disk_, path, kRecordBytesMax));
    TRY(const LakeRecord other, decode_record(text, path));
    if (other.plan == plan.plan) return {};
    return fail(Errc::busy, unfinished() +
                                " is an unfinished export of other snapshots or in another format: finish it with the "
                                "command that started it, or delete that folder");
  }
  TRY_STATUS(disk_.make_directory(unfinished()));
  return publish_file(disk_, unfinished(), kPlan, encode_record(plan));
}

Result<std::optional<LakeCounts>> LakeFolder::done(size_t task) const {
  const std::string path = unfinished() + "/" + counts_name(task);
  TRY(const bool there, disk_.exists(path));
  if (!there) return std::nullopt;
  TRY(const Bytes text, read_file_now(disk_, path, kRecordBytesMax));
  return decode_counts(text, path);
}

Status LakeFolder::note_done(size_t task, const LakeCounts& counts, const std::string& writer) {
  return publish_file(disk_, unfinished(), counts_name(task), encode_counts(counts), writer);
}

Result<bool> LakeFolder::finish(LakeRecord& record, const std::string& writer) {
  LakeCounts sum;
  for (size_t task = 0; task < record.tasks; ++task) {
    TRY(const auto counts, done(task));
    if (!counts) return disk_.exists(place_of(record));  // who made another part may have ended it meanwhile
    sum.rows += counts->rows;
    sum.deleted += counts->deleted;
  }
  record.counts = sum;
  Status ended = publish_file(disk_, unfinished(), kRecord, encode_record(record), writer);
  if (ended) ended = move_to_place(record);
  if (ended) return true;
  TRY(const bool there, disk_.exists(place_of(record)));  // who made another part found all done at the same moment
  return there ? Result<bool>(true) : fail(std::move(ended).error());
}

Status LakeFolder::move_to_place(const LakeRecord& record) {
  for (size_t task = 0; task < record.tasks; ++task)
    TRY_STATUS(remove_if_there(disk_, unfinished() + "/" + counts_name(task)));
  TRY_STATUS(remove_if_there(disk_, unfinished() + "/" + kPlan));
  const std::string place = place_of(record), full = place.substr(0, place.rfind('/'));
  TRY_STATUS(disk_.make_directory(full));
  TRY_STATUS(disk_.sync_directory(unfinished()));
  TRY_STATUS(disk_.rename(unfinished(), place));
  TRY_STATUS(disk_.sync_directory(full));
  return disk_.sync_directory(path_);
}

}  // namespace ringlet
