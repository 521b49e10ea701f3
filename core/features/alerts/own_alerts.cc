// Lists are cut to their newest entries only after other series are left out, so those cannot push an own alert out.
#include "core/features/alerts/own_alerts.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/catalog/catalog.h"
#include "core/features/alerts/history.h"

namespace ringlet::alerts {
namespace {

constexpr size_t kOwnFiringMax = 1000;

TagLimit filter_of(const Rule& rule) {
  TagLimit filter{rule.tag_lists};
  for (const auto& [tag, value] : rule.tags) filter.tags[tag] = {value};
  return filter;
}

// Lists of values and mutes may name other series. What is left of them covers the own series that fire.
Rule shown_rule(Rule rule, const TagLimit& limit, const std::vector<Tags>& firing) {
  rule.to.clear();
  std::erase_if(rule.mutes, [&firing](const Mute& mute) {
    return std::ranges::none_of(firing, [&mute](const Tags& tags) { return std::ranges::includes(tags, mute.tags); });
  });
  if (is_own_rule(limit, rule)) return rule;
  for (auto& [tag, values] : rule.tag_lists) {
    values.clear();
    for (const Tags& tags : firing)
      if (tags.contains(tag)) values.insert(tags.at(tag));
  }
  std::erase_if(rule.tag_lists, [](const auto& list) { return list.second.empty(); });
  return rule;
}

}  // namespace

bool is_own_series(const TagLimit& limit, std::string_view series) { return limit.allows(tags_of(series)); }

bool is_for_others(const TagLimit& limit, const Rule& rule) {
  const auto is_excluded = [&rule](const auto& own) {
    if (const auto one = rule.tags.find(own.first); one != rule.tags.end()) return !own.second.contains(one->second);
    const auto list = rule.tag_lists.find(own.first);
    return std::ranges::none_of(own.second, [&](const std::string& value) {
      return list == rule.tag_lists.end() || list->second.contains(value);
    });
  };
  return rule.kind == RuleKind::health || std::ranges::any_of(limit.tags, is_excluded);
}

bool is_own_rule(const TagLimit& limit, const Rule& rule) {
  const TagLimit filter = filter_of(rule);
  return rule.kind != RuleKind::health && (!filter.is_set() || filter.is_within(limit));
}

Overview own_overview(const Alerts& service, const Overview& all, const TagLimit& limit, const MayReadTable& may_read) {
  Overview own;
  NewestChanges newest(kOwnFiringMax);
  for (const RuleStatus& status : all.rules) {
    if (is_for_others(limit, status.rule) || !may_read(status.rule)) continue;
    std::vector<Tags> firing;
    service.for_each_firing(status.rule, [&](const Change& alert) {
      Tags tags = tags_of(alert.series);
      if (!limit.allows(tags)) return;
      firing.push_back(std::move(tags));
      newest.add(alert);
    });
    if (firing.empty() && !is_own_rule(limit, status.rule)) continue;
    own.rules.push_back(
        {.rule = shown_rule(status.rule, limit, firing),
         .is_muted = status.is_muted,
         .evaluated_ms = status.evaluated_ms,
         .firing = firing.size(),
         .error = status.error.empty() ? "" : "the rule cannot be checked at present: tell the operator",
         .ignores_hours = status.ignores_hours});
  }
  own.firing = newest.take();
  return own;
}

Task<Result<std::vector<Change>>> own_history(Node& node, std::string rule, size_t count, TagLimit limit,
                                              MayReadTable may_read) {
  std::vector<Rule> rules = rules_in(*node.catalog().entries());
  std::erase_if(rules, [&](const Rule& one) {
    return (!rule.empty() && one.name != rule) || (is_for_others(limit, one) && !one.had_other_tags) || !may_read(one);
  });
  co_return co_await read_history_where(node, std::move(rules), count,
                                        [&limit](const Change& change) { return is_own_series(limit, change.series); });
}

}  // namespace ringlet::alerts
