// The filters that a source subscribes to. Pure.
//
// Always holds
//   - every topic that matches a rule matches exactly one filter, because a broker may send a copy for each subscription
//   - a filter is wider than its rules only where two rules overlap in part
//   - a filter keeps the prefix of a shared subscription if all its rules have that prefix
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/features/ingest/mqtt/mqtt_rule.h"

namespace ringlet::ingest {

using Filters = std::set<std::string>;

std::vector<MqttRule> rules_of_source(std::span<const MqttRule> rules, std::string_view source);
Filters subscriptions_for(std::span<const MqttRule> rules);
bool is_subscription(std::string_view filter);  // it fits a packet. A cover can be longer than its rules' filters
// Whether a session may have queued messages that the rules `before` would store in a table, and the rules `after` would not.
bool drops_queued_topics(const Filters& session, std::span<const MqttRule> before, std::span<const MqttRule> after);

}  // namespace ringlet::ingest
