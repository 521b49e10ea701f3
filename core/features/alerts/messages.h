// The requests that carry changes, in each destination's format. Pure.
//
// Always holds
//   - names from devices appear only in the body, as quoted text
//   - the text for people fits the 4,096 bytes that push services take, however many changes there are
#pragma once

#include "core/features/alerts/ledger.h"
#include "core/features/alerts/sender.h"

namespace ringlet::alerts {

struct Message {
  std::string node{};
  int64_t now_ms = 0;
  std::vector<ChangeRef> changes{};  // oldest first. Empty only for a heartbeat
  uint64_t dropped = 0;              // since the last message
  bool is_summary = false;           // changes were delayed or dropped, so the text begins with what is firing now
  std::vector<ChangeRef> firing{};
};

Request empty_request(const Destination& destination);  // with the complete URL
Request request_for(const Destination& destination, const Message& message);
Message test_message(const Destination& destination, const std::string& node, int64_t now_ms);

}  // namespace ringlet::alerts
