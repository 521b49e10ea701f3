// ClosingFilters: the filters for which a broker closes the connection, remembered from one connection to the next. Pure.
//
// RabbitMQ disconnects a client that subscribes to topics that it may not read, with or without an answer. Asking again at every
// connection would stop the source's other filters too.
//
// Always holds
//   - a cut link looks the same as a close without an answer, so it takes three of those in a row to withhold a filter
//   - a withheld filter is tried again after a minute, and then after pauses that grow to an hour
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/env/clock.h"
#include "core/features/ingest/sources/subscriptions.h"

namespace ringlet::mqtt {

constexpr uint8_t kClosedWithoutCode = 0xFF;  // stands in for a reason code, and is none of MQTT's

class ClosingFilters {
 public:
  // The broker closed the connection at this filter. `refusal` is its reason code, if it gave one. Returns whether it is now withheld.
  bool note_close(const std::string& filter, std::optional<uint8_t> refusal, Instant now);
  void note_granted(const std::string& filter) { filters_.erase(filter); }
  void keep_only(const ingest::Filters& wanted);

  bool has_suspects() const { return !filters_.empty(); }
  int closes_at(const std::string& filter) const;
  std::map<std::string, uint8_t> withheld(Instant now) const;  // each with its reason code

 private:
  struct History {
    int closes = 0;
    uint8_t refusal = 0;
    Duration pause = {};
    Instant retry_at = {};
  };
  std::map<std::string, History> filters_;
};

}  // namespace ringlet::mqtt
