// CorruptParts: decides whether one node's download goes on without a corrupt part of a backup. Pure.
//
// Without --incomplete, a restore leaves out at most one part in the whole ring, and only if the others cover its rows. Each node reports
// the parts that it left out as `corrupt_files`, and the coordinator adds them up before anything changes.
#pragma once

#include <algorithm>

#include "core/features/backup/backup_job.h"
#include "core/features/backup/backup_records.h"
#include "core/snapshot/snapshot_gaps.h"

namespace ringlet {

inline constexpr FormatVersion kCorruptPartFormat{5};  // an earlier coordinator would commit without adding them up

inline Status check_corrupt_parts(const BackupJob& job, const BackupCounts& counts, FormatVersion active) {
  if (job.request.incomplete || counts.corrupt_files <= (active >= kCorruptPartFormat ? 1U : 0U)) return {};
  return fail(Errc::corrupt, "the backup " + job.request.snapshot +
                                 " has corrupt files, which `ringlet backup verify` reports; use --incomplete to "
                                 "restore the other files");
}

class CorruptParts {
 public:
  // A download that is repeated after the node has reported must not leave out more than the first one did.
  CorruptParts(const BackupJob& job, const NodeId& node) : request_(job.request) {
    const auto worker = std::ranges::find(job.workers, node, &BackupWorker::node);
    may_omit_own_ = job.is_waiting_for(node) || (worker != job.workers.end() && worker->counts.corrupt_files > 0);
  }

  void add(const NodeId& writer, const Result<BackupPart>& part) {
    if (!part) corrupt_.insert(parts_.size());
    writers_.push_back(writer);
    parts_.push_back(part ? summary_of("", part->snapshot) : SnapshotSummary{.damage = part.error().detail});
  }

  // After all parts were added. `own_unreadable` counts those that this node should have downloaded.
  Status check_manifests(uint64_t own_unreadable) const {
    if (corrupt_.empty() || request_.incomplete || ((may_omit_own_ || own_unreadable == 0) && is_covered())) return {};
    return fail(Errc::corrupt,
                parts_[*corrupt_.begin()].damage + "; use --incomplete to restore the other nodes' files");
  }

  // For a part of this node's download that has a corrupt file.
  bool can_do_without(const NodeId& writer) {
    corrupt_.insert(static_cast<size_t>(std::ranges::find(writers_, writer) - writers_.begin()));
    return may_omit_own_ && is_covered();
  }

 private:
  bool is_covered() const {
    return corrupt_.size() == 1 && is_covered_without(parts_, corrupt_, {request_.keyspace, request_.table});
  }

  const RestoreRequest& request_;
  bool may_omit_own_ = false;
  std::vector<NodeId> writers_;
  std::vector<SnapshotSummary> parts_;
  std::set<size_t> corrupt_;
};

}  // namespace ringlet
