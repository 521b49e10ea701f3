// RecentRejections: why points and JSON members were not stored in the last hour, for the node's health. Pure.
//
// Always holds
//   - its texts name tables and columns, but never a value or a topic, because any role may read a finding
//   - it keeps at most kRejectionCausesKept causes. A further one replaces the one that was seen longest ago
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/env/clock.h"

namespace ringlet::ingest {

enum class Rejected : uint8_t { line, mqtt_message, json_member };

struct RejectionCause {
  std::string what;          // a sentence without its full stop
  std::string fix;           // sentences
  bool is_unwanted = false;  // no rule asks for these messages, which may be intended
};

class RecentRejections {
 public:
  // `table` is "keyspace.table", or empty if that is not known.
  void note(Rejected rejected, std::string_view table, const Error& error, Instant now);
  std::vector<RejectionCause> causes(Instant now) const;

 private:
  struct Entry {
    Rejected rejected;
    size_t kind = 0;
    std::string table, column;
    uint64_t count = 0;
    Instant last = {};
  };
  std::vector<Entry> entries_;
};

}  // namespace ringlet::ingest
