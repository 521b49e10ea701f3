// How a site tells its hub which rows are new, and through which time it has delivered them all. From format version 4 on. Pure.
//
// A call of the kind `marked_blocks` is a BlockMark followed by a write block, and has the response of `blocks`. A call of the kind
// `progress` is a SiteProgress, and its response a ProgressRequest. Each is version 1 (core/base/fields.h). From format version 5 on,
// a progress with details and the response to it are version 2.
//
// Always holds
//   - all times are milliseconds since 1970 by the site's clock, and are times of writing, not those of the readings
//   - decoded times and durations are so small that their sums cannot overflow
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/catalog/format_version.h"
#include "core/env/clock.h"
#include "core/features/uplink/upstream.h"

namespace ringlet {

struct BlockMark {
  bool is_history = false;               // a first copy, `uplink copy`, restored files, or a resend to a restored hub
  int64_t clock_ms = 0;                  // when the block was sent
  int64_t oldest_ms = 0, newest_ms = 0;  // of its rows' write timestamps, without static rows
  uint32_t interval_seconds = 0;         // for how long the uplink gathers rows
  uint32_t window_seconds = 0;           // if the table is a roll-up
};

inline constexpr FormatVersion kProgressDetailsFormat{5};
inline constexpr Duration kOlderHubProgressPause =
    seconds(3600);  // before a hub that has rejected the details gets them again

// What the hub's answers need, beyond what its alerts do. Its times are those of readings.
struct ProgressDetails {
  uint32_t reporting_node = 0;  // the hash by which its reports name the node
  int64_t complete_ms =
      0;  // no earlier reading waits here, not even in a copy or an import, or at an origin that is not listed
  bool is_lagging = false;  // rows wait for longer than the uplink's settings explain
  bool has_origins = false;
  bool is_of_report = false;  // it accompanies a report, and its response is ignored
  TimeSpans lost = {};
  std::vector<Origin> origins = {};  // those that are behind, unknown or have lost rows
  uint64_t digest = 0;               // not sent. When it changes, the hub should hear of it
  AlertHolds holds = {};             // empty: SiteProgress::through_ms applies to all series
};

// Of one node of a site.
struct SiteProgress {
  // Of the series that no slow origin holds back.
  int64_t common_ms() const { return details && !details->holds.empty() ? details->holds.front().live_ms : through_ms; }

  uint32_t node = 0;  // a hash of its host ID
  int64_t clock_ms = 0;
  // Each row that was written before then is settled, is failing, or is history. The node's own origins hold it back (upstream.h).
  int64_t through_ms = 0;
  int64_t last_write_ms = 0;  // when the uplink last took a write, or else when it started
  uint32_t interval_seconds = 0;
  std::optional<ProgressDetails> details = {};
};

// When the hub wants the next SiteProgress.
struct ProgressRequest {
  uint32_t least_seconds = 0;  // not earlier
  uint32_t again_seconds = 0;  // then even without new rows; 0: only after new rows
  // In version 2, so that a regional hub can ask its own sites: the longest wait of a rule, and the shortest pause between evaluations.
  uint32_t wait_seconds = 0, check_seconds = 0;
  bool wants_report = false;  // in version 2. Only a report shows whether a hub that has started lacks rows
};

Bytes encode_block_mark(const BlockMark& mark);
Result<BlockMark> take_block_mark(BytesView& payload);  // leaves the write block
Bytes encode_site_progress(const SiteProgress& progress);
Result<SiteProgress> decode_site_progress(BytesView bytes);
Bytes encode_progress_request(const ProgressRequest& request);
Result<ProgressRequest> decode_progress_request(BytesView bytes);

// A site is overdue when it has not advanced for so long, although it should after each pause.
int64_t overdue_after_ms(int64_t pause_ms);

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
