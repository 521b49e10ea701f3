// What a node stores about its background verification, and the decisions that follow from it. Pure.
//
// Encoding in metadata.db, version 1 (core/base/fields.h): u8 version, u8 flags (has_finished, was_clock_trusted, is_in_pass), then the
// other fields in their order. Earlier releases do not read it.
//
// Always holds
//   - a pass is due after one period of running time, whatever the wall clock shows
//   - a clock that jumps back and forth between the same times starts at most one extra pass
#pragma once

#include <set>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/uuid.h"
#include "core/env/clock.h"

namespace ringlet {

inline constexpr uint64_t kVerifyEverySeconds = uint64_t{30} * 86400;  // the default
inline constexpr size_t kCorruptCopiesKept = 20;

using FileKey = std::pair<FileId, TableId>;  // a pass takes the files in this order

struct VerifyProgress {
  bool has_finished = false, was_clock_trusted = false;  // of the last pass
  bool is_in_pass = false;
  Timestamp finished_at{0};              // if the clock was not trusted: the latest time at which any pass has finished
  uint64_t running_seconds = 0;          // since then
  FileKey next{};                        // this pass has checked the files below it,
  uint64_t position = 0;                 // and so much of this one (ChecksumWalk::position())
  FileId last{};                         // newer files were written during this pass, and wait for the next one
  std::set<std::string> corrupt_copies;  // paths in snapshots and incremental backups
  bool operator==(const VerifyProgress&) const = default;
};

Bytes encode_verify_progress(const VerifyProgress& progress);
Result<VerifyProgress> decode_verify_progress(BytesView bytes);

bool is_pass_due(const VerifyProgress& progress, uint64_t every_seconds, Timestamp now);
void finish_pass(VerifyProgress& progress, Timestamp now, bool is_clock_trusted);

// The wait after a step that read `bytes` and took `took`. A pass reads 1 MiB a second, or faster if `total_bytes` would take more than a
// quarter of the period. It rests nine times as long as it works, so it slows down when requests keep the disk or the processor busy.
Duration pause_after_step(uint64_t bytes, Duration took, uint64_t total_bytes, uint64_t every_seconds);

// The wait between two writes of the progress. It begins at a minute and grows with the node's uptime at the last write, so a power cut
// loses at most half of a run that lasted longer, and a node that stays up writes four times a day between passes.
Duration pause_between_stores(Duration uptime, bool is_in_pass);

// For the node's health, such as "last finished 3 days ago".
std::string describe_verification(const VerifyProgress& progress, uint64_t every_seconds, Timestamp now,
                                  bool is_clock_trusted);

}  // namespace ringlet
