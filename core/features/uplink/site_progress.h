// How a site tells its hub which rows are new, and through which time it has delivered them all. From format version 4 on. Pure.
//
// A call of the kind `marked_blocks` is a BlockMark followed by a write block, and has the response of `blocks`. A call of the kind
// `progress` is a SiteProgress, and its response a ProgressRequest. Each is version 1 (core/base/fields.h).
//
// Always holds
//   - all times are milliseconds since 1970 by the site's clock, and are times of writing, not those of the readings
//   - decoded times and durations are so small that their sums cannot overflow
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/env/clock.h"

namespace ringlet {

struct BlockMark {
  bool is_history = false;               // a first copy, `uplink copy`, restored files, or a resend to a restored hub
  int64_t clock_ms = 0;                  // when the block was sent
  int64_t oldest_ms = 0, newest_ms = 0;  // of its rows' write timestamps, without static rows
  uint32_t interval_seconds = 0;         // for how long the uplink gathers rows
  uint32_t window_seconds = 0;           // if the table is a roll-up
};

// Of one node of a site.
struct SiteProgress {
  uint32_t node = 0;  // a hash of its host ID
  int64_t clock_ms = 0;
  int64_t through_ms = 0;     // each row that was written before then is settled, is failing, or is history
  int64_t last_write_ms = 0;  // when the uplink last took a write, or else when it started
  uint32_t interval_seconds = 0;
};

// When the hub wants the next SiteProgress.
struct ProgressRequest {
  uint32_t least_seconds = 0;  // not earlier
  uint32_t again_seconds = 0;  // then even without new rows; 0: only after new rows
};

Bytes encode_block_mark(const BlockMark& mark);
Result<BlockMark> take_block_mark(BytesView& payload);  // leaves the write block
Bytes encode_site_progress(const SiteProgress& progress);
Result<SiteProgress> decode_site_progress(BytesView bytes);
Bytes encode_progress_request(const ProgressRequest& request);
Result<ProgressRequest> decode_progress_request(BytesView bytes);

// Decides when a node sends its progress: after rows, and then for as long as a rule of the hub may be waiting.
class ProgressPacer {
 public:
  // It may lie in the past. kNever: not before `through_ms` or `last_write_ms` changes.
  Instant due_at(const SiteProgress& present) const;
  // Without a request, the call has failed.
  void sent(const SiteProgress& progress, std::optional<ProgressRequest> request, Instant now);

 private:
  std::optional<SiteProgress> acknowledged_;
  Instant earliest_{INT64_MIN}, again_ = kNever;
};

}  // namespace ringlet
