// A message, and its text for people. Pure.
//
// Always holds
//   - the text fits its service's limit, however many changes there are and whatever must be escaped
//   - each line of a change names the sender and the time
//   - a text that omits a change begins with a summary, which names the change's rule
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/features/alerts/queue.h"

namespace ringlet::alerts {

inline constexpr size_t kRulesPerMessage = 8;  // the names of so many always fit a summary

struct Origin {
  std::string sender{};  // for people: the site, or else the node's or the host's name
  std::string node{};    // its --name
  std::string ring{};    // like `sender`, but the same on all nodes of a ring
};

struct Message {
  Origin origin{};
  int64_t now_ms = 0;
  std::vector<ChangeRef> changes{};  // oldest first. Empty only for a heartbeat
  uint64_t dropped = 0;              // since the last message
  bool is_summary = false;           // changes were delayed or dropped, so the text begins with what is firing now
  std::map<std::string, uint64_t> firing_by_rule{};
  std::vector<ChangeRef> firing{};  // some alerts whose changes may have been dropped
  int64_t receiver_ahead_ms = 0;    // of this node's clock
};

uint64_t alert_hash(const Change& change);  // a past event is an alert of its own
std::string without_markup(std::string_view text, Format format);
std::string text_of(const Message& message, Format format);
std::string title_of(const Message& message);  // one short line, not escaped

}  // namespace ringlet::alerts
