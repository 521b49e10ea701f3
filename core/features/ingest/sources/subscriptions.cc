// Two filters that overlap are replaced by the narrowest one that covers both, until none overlap.
#include "core/features/ingest/sources/subscriptions.h"

#include <algorithm>

#include "core/features/ingest/limits.h"
#include "core/features/ingest/mqtt/topic_levels.h"

namespace ringlet::ingest {
namespace {

// REQUIRES: they overlap.
std::string covering_filter(std::string_view a, std::string_view b) {
  std::string cover(share_prefix(a) == share_prefix(b) ? share_prefix(a) : "");
  for (Levels left(without_share(a)), right(without_share(b)); !left.done() || !right.done();) {
    const std::string_view one = left.next(), other = right.next();
    if (one == "#" || other == "#") return cover + "#";
    cover.append(one == other && !is_named(one) ? one : "+").append("/");
  }
  cover.pop_back();
  return cover;
}

}  // namespace

bool is_subscription(std::string_view filter) { return !filter.empty() && filter.size() <= kTopicBytesMax; }

std::vector<MqttRule> rules_of_source(std::span<const MqttRule> rules, std::string_view source) {
  std::vector<MqttRule> its_own;
  for (const MqttRule& rule : rules)
    if (rule.applies_to(source)) its_own.push_back(rule);
  return its_own;
}

bool drops_queued_topics(const Filters& session, std::span<const MqttRule> before, std::span<const MqttRule> after) {
  return std::ranges::any_of(before, [&](const MqttRule& rule) {
    const std::string filter = covering_filter(without_share(rule.filter), rule.filter);
    const auto overlaps = [&filter](const std::string& other) { return filters_overlap(filter, other); };
    const auto replaces_it = [&](const MqttRule& other) {
      const std::string wider = covering_filter(without_share(other.filter), other.filter);
      return other.keyspace == rule.keyspace && other.table == rule.table && overlaps(wider) &&
             covering_filter(filter, wider) == wider;
    };
    return std::ranges::any_of(session, overlaps) && std::ranges::none_of(after, replaces_it);
  });
}

Filters subscriptions_for(std::span<const MqttRule> rules) {
  Filters filters;
  for (const MqttRule& rule : rules) {
    std::string filter = covering_filter(rule.filter, rule.filter);  // without the names of its levels
    const auto overlaps = [&filter](const std::string& other) { return filters_overlap(filter, other); };
    for (auto other = std::ranges::find_if(filters, overlaps); other != filters.end();
         other = std::ranges::find_if(filters, overlaps)) {
      filter = covering_filter(filter, *other);
      filters.erase(other);
    }
    filters.insert(filter);
  }
  return filters;
}

}  // namespace ringlet::ingest
