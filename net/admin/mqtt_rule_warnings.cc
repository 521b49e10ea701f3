// Puts into words what lost_topics.h and twin_names.h find, and adds who reads the tables.
#include "net/admin/mqtt_rule_warnings.h"

#include <set>

#include "core/base/ascii.h"
#include "core/features/alerts/settings.h"
#include "core/features/ingest/mqtt/lost_topics.h"
#include "core/features/ingest/mqtt/twin_names.h"
#include "core/features/overview/tiles.h"
#include "core/features/rollup/rollup_definition.h"

namespace ringlet::http {
namespace {

constexpr size_t kNamedReadersMax = 20;

std::string readers_in_words(const std::vector<std::string>& readers) {
  std::string text;
  for (size_t i = 0; i < std::min(readers.size(), kNamedReadersMax); ++i) {
    if (i > 0) text += i + 1 == readers.size() ? " and " : ", ";
    text += readers[i];
  }
  if (readers.size() > kNamedReadersMax) text += " and " + std::to_string(readers.size() - kNamedReadersMax) + " more";
  return text;
}

// The other rules are taken as they are afterwards, because a setup file may add the wider rule together with the narrower one.
std::vector<ingest::LostTopics> topics_lost_to(const CatalogState& before, const CatalogState& after,
                                               const ingest::MqttRule& rule) {
  CatalogEntries without_change = *after.entries;
  const std::string name = ingest::entry_of(rule).name;
  without_change.erase(name);
  if (const auto former = before.entries->find(name); former != before.entries->end()) without_change.insert(*former);
  return ingest::lost_topics(ingest::rules_in(without_change), ingest::rules_in(*after.entries), rule.filter);
}

// Empty if the administrator has moved or narrowed this very rule, and nothing reads its former table.
std::string loss_in_words(const CatalogState& state, const ingest::MqttRule& rule, const ingest::LostTopics& loss) {
  const ingest::MqttRule& loser = loss.loser;
  const std::vector<std::string> readers = readers_of_table(state, loser.keyspace, loser.table);
  const bool is_same_rule = loser.filter == rule.filter;
  if (is_same_rule && readers.empty()) return "";
  std::string text = (loser.table.empty() ? "the keyspace " : "the table ") + loser.target() +
                     " no longer gets the topics " + loss.topics;
  if (!is_same_rule)
    text += ", because this rule comes before " + loser.filter + " and a message goes to one table only";
  else if (loser.target() == rule.target())
    text += " from the sources that this rule now leaves out";
  if (readers.empty()) return text;
  return text + ". Their readings will be missing from " + readers_in_words(readers) + ". " +
         (loser.target() == rule.target() ? "If you need them, name those sources too"
                                          : "If you need them there, add the same for " + rule.target());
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
  for (const ingest::LostTopics& loss : topics_lost_to(before, after, *rule))
    if (std::string text = loss_in_words(after, *rule, loss); !text.empty()) warnings.push_back(std::move(text));
  return warnings;
}

}  // namespace ringlet::http
