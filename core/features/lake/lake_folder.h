// LakeFolder: the exports of one table on the medium, `OUT/ks.t`. What an interrupted run leaves is gone on with. Blocks its thread.
//
//   _unfinished/_plan.json           what is exported, and how it is cut
//   _unfinished/part-00012.parquet   a task's rows; none where there are none
//   _unfinished/_part-00012.json     it is done, and how many rows it has
//   _unfinished/_export.json         all are done: the folder gets its place
#pragma once

#include <optional>
#include <string>

#include "core/env/disk.h"
#include "core/features/lake/lake_record.h"

namespace ringlet {

class LakeFolder {
 public:
  // Ends what was whole already when an earlier run was interrupted.
  static Result<LakeFolder> open(Disk& disk, std::string path);

  const std::optional<LakeRecord>& last() const { return last_; }  // of the exports that are finished
  std::string place_of(const LakeRecord& record) const;
  std::string unfinished() const { return path_ + "/_unfinished"; }

  // Begins the export, or goes on with it. Errc::busy: another one is half done.
  Status begin(const LakeRecord& plan);
  Result<std::optional<LakeCounts>> done(size_t task) const;  // nullopt: not yet
  Status note_done(size_t task, const LakeCounts& counts, const std::string& writer);
  // Where all tasks are done, the export gets its place. False: some are not.
  Result<bool> finish(LakeRecord& record, const std::string& writer);

 private:
  LakeFolder(Disk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}
  Status settle();
  Status find_last();
  Status move_to_place(const LakeRecord& record);

  Disk& disk_;
  std::string path_;
  std::optional<LakeRecord> last_;
};

std::string part_name(size_t task);  // part-00012

}  // namespace ringlet
