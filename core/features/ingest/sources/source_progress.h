// SourceProgress: through which time a broker's messages are stored, and what that makes of the source as an origin. Pure.
//
// The holder of the session measures it, and the other nodes take it from its reports (holders.h). Each node keeps a copy in the
// setting "mqtt-source-progress" of metadata.db, version 1. Earlier releases do not read that, so no format version gates it.
//
// Always holds: a copy that is out of date has a time that is too early, and never one that is too late.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/env/clock.h"
#include "core/query/origins.h"

namespace ringlet::ingest {

inline constexpr Duration kConfirmPauseMax = seconds(30), kSourceOverdueAfter = seconds(45);
inline constexpr size_t kSourceBacklogsMax = 8;

struct SourceProgress {
  void note_lost_session(int64_t now_ms) { add_span(lost, {through_ms, now_ms}); }
  void confirm(int64_t confirmed_ms, int64_t now_ms);
  void merge(const SourceProgress& other, int64_t now_ms);
  // `silence`: for how long the source has neither confirmed a time nor stored a message.
  Origin::State state(int64_t now_ms, Duration silence) const;
  TimeSpans backlogs_with_open_one() const;

  int64_t through_ms = kUnknownThrough;
  bool is_caught_up = false;  // otherwise it is disconnected, or is draining its queue
  TimeSpans lost = {};
  // From the last confirmed time before an outage until its queue was stored. Both the readings and their writes fall into it.
  TimeSpans backlogs = {};
  // This node is giving up the queue, and has neither the answer to its last ping nor a record of the loss. merge() ignores it.
  bool is_in_doubt = false;
  std::vector<uint32_t> lost_scopes = {};  // only in metadata.db: the tables that its loss concerns
};
using SourceProgresses = std::map<std::string, SourceProgress>;  // by source

void source_progress_fields(Fields& f, SourceProgress& progress);
Bytes encode_source_progresses(const SourceProgresses& all);
Result<SourceProgresses> decode_source_progresses(BytesView bytes);

}  // namespace ringlet::ingest
