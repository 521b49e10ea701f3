// Tries sample topics on both lists of rules. Where a filter has a wildcard, the samples have a level that no rule can name, so
// they go where most of the filter's topics go.
#include "core/features/ingest/mqtt/lost_topics.h"

#include <algorithm>
#include <set>

#include "core/features/ingest/mqtt/topic_levels.h"

namespace ringlet::ingest {
namespace {

constexpr char kUnnamedLevel = '\1';  // filters are printable

// The filter that matches what both match. REQUIRES: they overlap.
std::string common_filter(std::string_view a, std::string_view b) {
  std::string common;
  Levels left(without_share(a)), right(without_share(b));
  const auto append = [&common](std::string_view level) { common.append(is_named(level) ? "+" : level).append("/"); };
  while (!left.done() && !right.done()) {
    const std::string_view one = left.next(), other = right.next();
    if (one == "#" || other == "#") {
      append(one == "#" ? other : one);
      for (Levels& rest = one == "#" ? right : left; !rest.done();) append(rest.next());
    } else {
      append(one == "+" || is_named(one) ? other : one);
    }
  }
  common.pop_back();
  return common;
}

// A final # stands for no level, for one, and for more than any filter has.
std::vector<std::string> sample_topics(std::string filter) {
  const bool is_open = filter.ends_with('#');
  std::ranges::replace_if(filter, [](char c) { return c == '+' || c == '#'; }, kUnnamedLevel);
  std::vector<std::string> samples{filter};
  if (!is_open) return samples;
  if (filter.size() > 2) samples.push_back(filter.substr(0, filter.size() - 2));
  samples.push_back(filter + std::string(kCatalogEntryNameBytesMax, '/'));
  return samples;
}

// The empty name stands for every source that no rule names.
std::set<std::string_view> sources_named_in(std::span<const MqttRule> before, std::span<const MqttRule> after) {
  std::set<std::string_view> names{""};
  for (const auto rules : {before, after})
    for (const MqttRule& rule : rules) names.insert(rule.sources.begin(), rule.sources.end());
  return names;
}

}  // namespace

std::vector<LostTopics> lost_topics(std::span<const MqttRule> before, std::span<const MqttRule> after,
                                    std::string_view filter) {
  const std::set<std::string_view> sources = sources_named_in(before, after);
  std::vector<Tag> scratch;
  std::vector<LostTopics> losses;
  for (const MqttRule& rule : before) {
    if (!filters_overlap(rule.filter, filter)) continue;
    const std::string topics = common_filter(rule.filter, filter);
    const auto is_lost = [&](const std::string& topic) {
      return std::ranges::any_of(sources, [&](std::string_view source) {
        if (rule_for(before, source, topic, scratch) != &rule) return false;
        const MqttRule* const taker = rule_for(after, source, topic, scratch);
        return taker == nullptr || taker->keyspace != rule.keyspace || taker->table != rule.table;
      });
    };
    if (std::ranges::any_of(sample_topics(topics), is_lost)) losses.push_back({rule, topics});
  }
  return losses;
}

}  // namespace ringlet::ingest
