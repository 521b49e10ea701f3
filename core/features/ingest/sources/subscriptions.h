// The filters that a source subscribes to. Pure.
//
// Always holds
//   - every topic that matches a rule matches exactly one filter, because a broker may send a copy for each subscription
//   - a filter is wider than its rules only where two rules overlap in part
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>

#include "core/features/ingest/mqtt/mqtt_rule.h"

namespace ringlet::ingest {

using Filters = std::set<std::string>;

Filters subscriptions_for(std::span<const MqttRule> rules);
bool is_subscription(std::string_view filter);  // it fits a packet. A cover can be longer than its rules' filters
bool filters_overlap(std::string_view a, std::string_view b);  // some topic matches both
// Whether a session may have queued messages that the rules `before` would store in a table, and the rules `after` would not.
bool drops_queued_topics(const Filters& session, std::span<const MqttRule> before, std::span<const MqttRule> after);

}  // namespace ringlet::ingest
