// Puts into words what lost_topics.h and twin_names.h find, and adds who reads the tables.
#include "net/admin/mqtt_rule_warnings.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/base/ascii.h"
#include "core/features/alerts/settings.h"
#include "core/features/ingest/mqtt/lost_topics.h"
#include "core/features/ingest/mqtt/overlapping_rules.h"
#include "core/features/ingest/mqtt/twin_names.h"
#include "core/features/ingest/sources/rule_binding.h"
#include "core/features/ingest/sources/source.h"
#include "core/features/overview/tiles.h"
#include "core/features/rollup/rollup_definition.h"

namespace ringlet::http {
namespace {

constexpr size_t kNamesInWarningMax = 20;

std::string names_in_words(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kNamesInWarningMax); ++i) {
    if (i > 0) text += i + 1 == names.size() ? " and " : ", ";
    text += names[i];
  }
  if (names.size() > kNamesInWarningMax) text += " and " + std::to_string(names.size() - kNamesInWarningMax) + " more";
  return text;
}

// The other rules are taken as they are afterwards, because a setup file may add the wider rule together with the narrower one.
std::vector<ingest::LostTopics> topics_lost_to(const CatalogState& before, const CatalogState& after,
                                               const ingest::MqttRule& rule) {
  const CatalogEntries rivals = ingest::entries_overlapping(*after.entries, rule.filter);
  CatalogEntries without_change = rivals;
  const std::string name = ingest::entry_of(rule).name;
  without_change.erase(name);
  if (const auto former = before.entries->find(name); former != before.entries->end()) without_change.insert(*former);
  return ingest::lost_topics(ingest::rules_in(without_change), ingest::rules_in(rivals), rule.filter);
}

std::string loss_of(const ingest::MqttRule& loser, const std::string& topics) {
  return (loser.table.empty() ? "the keyspace " : "the table ") + loser.target() + " no longer gets the topics " +
         topics;
}

// To be appended to a loss. Empty without readers.
std::string effect_on(const std::vector<std::string>& readers, const std::string& advice) {
  return readers.empty() ? "" : ". Their readings will be missing from " + names_in_words(readers) + ". " + advice;
}

std::vector<std::string> sources_left_out(const CatalogState& state, const ingest::MqttRule& former,
                                          const ingest::MqttRule& rule) {
  std::vector<std::string> names;
  for (const ingest::MqttSource& source : ingest::sources_in(*state.entries)) names.push_back(source.name);
  names.emplace_back(ingest::kListenerName);
  std::erase_if(names, [&](const std::string& name) { return !former.applies_to(name) || rule.applies_to(name); });
  return names;
}

// Empty if the administrator has moved this very rule and nothing reads its former table, or has left out only removed sources.
std::string loss_in_words(const CatalogState& state, const ingest::MqttRule& rule, const ingest::LostTopics& loss) {
  const ingest::MqttRule& loser = loss.loser;
  const std::vector<std::string> readers = readers_of_table(state, loser.keyspace, loser.table);
  const std::string text = loss_of(loser, loss.topics);
  const std::string effect =
      effect_on(readers, loser.target() == rule.target() ? "If you need them, name those sources too"
                                                         : "If you need them there, add the same for " + rule.target());
  if (loser.filter != rule.filter)
    return text + ", because this rule comes before " + loser.filter + " and a message goes to one table only" + effect;
  if (loser.target() != rule.target()) return readers.empty() ? "" : text + effect;
  const std::vector<std::string> left_out = sources_left_out(state, loser, rule);
  return left_out.empty() ? ""
                          : text + " from " + names_in_words(left_out) + ", which this rule now leaves out" + effect;
}

// Empty if nothing reads the table, or if another rule fills it with these topics.
std::string rule_removal_in_words(const CatalogState& after, const ingest::MqttRule& removed,
                                  const std::vector<std::string>& readers) {
  if (readers.empty()) return "";
  const CatalogEntries rivals = ingest::entries_overlapping(*after.entries, removed.filter);
  CatalogEntries with_rule = rivals;
  with_rule.emplace(ingest::entry_of(removed).name, ingest::encode_rule(removed));
  for (const ingest::LostTopics& loss :
       ingest::lost_topics(ingest::rules_in(with_rule), ingest::rules_in(rivals), removed.filter))
    if (loss.loser.filter == removed.filter)
      return loss_of(removed, loss.topics) + effect_on(readers, "If you need them, add the rule again");
  return "";
}

// Empty if the rule is not bound to the source, unless it took the source's messages into a table that something reads.
std::string source_removal_in_words(const CatalogState& after, const ingest::MqttRule& rule,
                                    const std::string& source) {
  if (!rule.applies_to(source)) return "";
  const std::vector<std::string> readers = readers_of_table(after, rule.keyspace, rule.table);
  const std::string text = loss_of(rule, rule.filter) + " from " + source;
  if (rule.sources.empty())
    return readers.empty() ? "" : text + effect_on(readers, "If you need them, add the source again");
  return text + ", to which that rule is still bound" +
         effect_on(readers, "If you need them, add the source again, or bind the rule to another with --source");
}

// A table does not record that a column is for the source's name, and a payload may fill any column, so this is no error. Empty if
// the rule has left the same columns to the payload before.
std::string unfilled_keys_in_words(const CatalogState& before, const CatalogState& after,
                                   const ingest::MqttRule& rule) {
  const TableRef table = after.schema->table(rule.keyspace, rule.table);
  std::vector<std::string> names = ingest::keys_left_to_payload(rule, table);
  const auto former = ingest::find_rule(*before.entries, rule.filter);
  if (former && former->target() == rule.target() && ingest::keys_left_to_payload(*former, table) == names) return "";
  if (rule.format == ingest::PayloadFormat::line && !names.empty()) {  // whose tags usually fill the key
    const std::vector<ingest::MqttRule> rules = ingest::rules_in(*after.entries);
    std::erase_if(names, [&rules](const std::string& name) {
      return std::ranges::count(rules, name, &ingest::MqttRule::source_column) == 0;
    });
  }
  if (names.empty()) return "";
  return "the primary key of " + rule.target() + " needs " + names_in_words(names) +
         ", which this rule does not fill, so a message is rejected unless its payload has " +
         (names.size() == 1 ? "that name" : "those names") +
         ". If the source's name belongs there, give the rule --source-column " +
         (names.size() == 1 ? names.front() : "COLUMN");
}

}  // namespace

std::vector<std::string> readers_of_table(const CatalogState& state, const std::string& keyspace,
                                          const std::string& table) {
  const KeyspaceRef found = state.schema->keyspace(keyspace);
  if (!found) return {};
  std::set<std::string> tables{table};
  const auto is_affected = [&](const std::string& name) { return table.empty() || tables.contains(name); };
  std::vector<std::string> rollups;
  for (const auto& [name, other] : found->tables) {  // a roll-up's name sorts after that of its source
    if (rollup_seconds(*other) == 0 || !is_affected(rollup_source(*other))) continue;
    tables.insert(name);
    rollups.push_back(std::string("the roll-up ").append(keyspace).append(".").append(name));
  }
  std::vector<std::string> readers;
  for (const alerts::Rule& alert : alerts::rules_in(*state.entries))
    if (alert.keyspace == keyspace && is_affected(alert.table)) readers.push_back("the alert " + alert.name);
  for (const overview::Tile& tile : overview::tiles_in(*state.entries))
    if (tile.keyspace == keyspace && is_affected(tile.table)) readers.push_back("the tile " + tile.name);
  readers.insert(readers.end(), rollups.begin(), rollups.end());
  return readers;
}

std::vector<std::string> mqtt_rule_warnings(const CatalogState& before, const CatalogState& after,
                                            const ingest::RuleChange& wanted) {
  const Result<ingest::MqttRule> rule = ingest::find_rule(*after.entries, wanted.filter);
  if (!rule || ingest::find_rule(*before.entries, wanted.filter) == *rule) return {};
  std::vector<std::string> warnings;
  const std::string written = wanted.applied_to(*rule).target(), in_cql = ingest::cql_name_of_target(*rule);
  if (written != rule->target())
    warnings.push_back("the rule fills the existing " + in_cql + ", whose name differs from " + written +
                       " only in case");
  else if (written != lower_case(written) && !rule->table.empty() && !before.schema->table(rule->keyspace, rule->table))
    warnings.push_back("the new table's name has capitals, so CQL finds it only in quotes: write " + in_cql);
  if (std::string text = unfilled_keys_in_words(before, after, *rule); !text.empty())
    warnings.push_back(std::move(text));
  for (const ingest::LostTopics& loss : topics_lost_to(before, after, *rule))
    if (std::string text = loss_in_words(after, *rule, loss); !text.empty()) warnings.push_back(std::move(text));
  return warnings;
}

std::vector<std::string> mqtt_removal_warnings(const CatalogState& before, const CatalogState& after) {
  std::vector<std::string> warnings;
  std::map<std::string, std::vector<std::string>> readers;  // by target
  for (const ingest::MqttRule& rule : ingest::rules_in(*before.entries)) {
    if (ingest::find_rule(*after.entries, rule.filter)) continue;
    const auto [found, is_new] = readers.try_emplace(rule.target());
    if (is_new) found->second = readers_of_table(after, rule.keyspace, rule.table);
    warnings.push_back(rule_removal_in_words(after, rule, found->second));
  }
  for (const ingest::MqttSource& source : ingest::sources_in(*before.entries)) {
    if (ingest::find_source(*after.entries, source.name)) continue;
    for (const ingest::MqttRule& rule : ingest::rules_in(*after.entries))
      if (const auto former = ingest::find_rule(*before.entries, rule.filter);
          former && former->applies_to(source.name))
        warnings.push_back(source_removal_in_words(after, rule, source.name));
  }
  std::erase(warnings, "");
  return warnings;
}

}  // namespace ringlet::http
