// Rules are read again whenever the catalog's entries have changed, so every node follows them without a message of its own.
#include "core/features/ingest/service/mqtt_ingest.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "core/base/numbers.h"
#include "core/catalog/catalog_retry.h"
#include "core/catalog/entry_limits.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/mqtt/twin_names.h"
#include "core/features/ingest/service/rule_trial.h"
#include "core/features/ingest/sources/rule_binding.h"
#include "core/features/ingest/sources/source.h"
#include "core/node/node.h"
#include "core/replication/rules/node_info.h"

namespace ringlet::ingest {
namespace {

constexpr const char* kFeature = "an MQTT rule";
constexpr Duration kBetweenWarnings = seconds(60);

void count(const Message& message, MessageCounts& counts) {
  if (message.is_repeat) {
    ++counts.repeats;
    return;
  }
  ++(message.rejection ? counts.rejected : counts.stored);
  counts.skipped_members += message.skipped_members;
  counts.missing_values += message.has_missing_value && !message.rejection ? 1 : 0;
  counts.has_objects_as_text |= message.has_object_as_text;
}

std::string target_of(const MqttRule* rule) { return rule == nullptr ? "" : rule->target(); }

}  // namespace

MqttIngest::Rules MqttIngest::rules() {
  if (entries_ == node_.catalog().entries()) return rules_;
  entries_ = node_.catalog().entries();
  const Rules before = std::exchange(rules_, std::make_shared<const std::vector<MqttRule>>(rules_in(*entries_)));
  std::map<std::string_view, const MqttRule*> current;
  for (const MqttRule& rule : *rules_) current[rule.filter] = &rule;
  if (before)
    for (const MqttRule& rule : *before)
      if (!current.contains(rule.filter) || *current[rule.filter] != rule) suggestions_.erase(rule.filter);
  std::erase_if(by_filter_, [&current](const auto& entry) { return !current.contains(entry.first); });
  std::vector<std::string> names;
  for (const auto& entry : entries_under(*entries_, kSourceEntryPrefix)) names.push_back(entry.first);
  if (!before || *before != *rules_ || !std::ranges::includes(names, source_names_)) ingest_.mixed_series() = {};
  source_names_ = std::move(names);
  return rules_;
}

CatalogState MqttIngest::catalog_state() const {
  return {.schema = node_.catalog().schema(), .entries = node_.catalog().entries()};
}

std::string MqttIngest::mixed_series() {
  rules();
  return ingest_.mixed_series().places(node_.env().clock.now());
}

size_t MqttIngest::source_count() const { return sources_in(*node_.catalog().entries()).size(); }

MessageCounts MqttIngest::counts_of(const MqttRule& rule) const {
  const auto found = by_filter_.find(rule.filter);
  return found == by_filter_.end() ? MessageCounts{} : found->second;
}

std::vector<std::string> MqttIngest::suggestions() {
  std::vector<std::string> all;
  const Rules current = rules();
  for (const MqttRule& rule : *current)
    if (const auto found = suggestions_.find(rule.filter); found != suggestions_.end())
      for (const std::string& text : found->second.texts(rule, node_.env().clock.now()))
        all.push_back(rule.filter + ": " + text);
  return all;
}

Task<Status> MqttIngest::store(std::span<Message> messages, const Publisher& publisher, size_t& done,
                               TopicMemory* memory) {
  const Rules current = rules();
  auto* const trial = node_.find_service<RuleTrial>();
  const auto proven = trial == nullptr ? nullptr : trial->proven();
  MessageSource source(messages, *current, publisher.source);
  Writer writer = publisher.writer;
  writer.level = source.level();
  if (!source_names_.empty()) writer.source = publisher.source;
  if (memory != nullptr) co_await memory->recall(messages, *current, publisher.source);
  writer.is_queued = !messages.empty() && (messages.front().is_from_source || messages.front().has_marked_rounds);
  Status stored = co_await ingest_.store(source, writer);
  done = source.committed();
  // What a former rule or source has just stored is no evidence that two sources fill a series.
  const bool is_former_source =
      publisher.source != kListenerName && !entries_->contains(std::string(kSourceEntryPrefix) + publisher.source);
  if (is_former_source || (current != rules_ && *current != *rules_)) ingest_.mixed_series() = {};
  if (proven) {
    Status rescued = co_await trial->store_rejected(*proven, *current, messages, publisher, writer, done);
    if (stored) stored = std::move(rescued);
  }
  if (memory != nullptr) co_await memory->remember(messages.first(done));
  const Instant now = node_.env().clock.now();
  for (const auto& [index, clues] : source.clues()) {
    if (index >= done || current != rules_ || messages[index].rule >= current->size()) continue;
    const MqttRule& rule = (*current)[messages[index].rule];
    const std::string& topic = messages[index].topic;
    suggestions_[rule.filter].note(rule.source_column.empty() ? topic : publisher.source + '/' + topic, clues, now);
  }
  for (const Message& message : messages.first(done)) {
    if (message.is_skipped) continue;
    const MqttRule* const rule = message.rule < current->size() ? &(*current)[message.rule] : nullptr;
    count(message, counts_);
    if (rule != nullptr) count(message, by_filter_[rule->filter]);
    if (rule != nullptr && message.has_doubtful_unit) warn_of_doubtful_unit(message, *rule);
    if (message.is_repeat && !message.has_marked_rounds && !message.is_from_source) warn_of_unmarked_bridge(publisher);
    if (message.rejection) {
      ingest_.recent_rejections().note(Rejected::mqtt_message, target_of(rule), *message.rejection,
                                       node_.env().clock.now());
      keep(message, publisher, target_of(rule), message.rejection->detail, 0);
    } else if (message.skipped_members > 0 && !message.is_repeat) {
      keep(message, publisher, target_of(rule),
           "stored without " + counted(message.skipped_members, "member") + ": " + message.skip_reason,
           message.skipped_members);
    }
  }
  co_return stored;
}

void MqttIngest::warn_of_unmarked_bridge(const Publisher& publisher) {
  const Instant now = node_.env().clock.now();
  if (now < next_bridge_warning_) return;
  next_bridge_warning_ = now + kBetweenWarnings;
  node_.env().log.warning(
      "mqtt", "skipped retained messages that the bridge at " + publisher.writer.address +
                  " seems to have repeated. Equal readings that it had queued look the same: "
                  "use the settings in `ringlet manual specification bridge-from-mosquitto`, which tell them apart");
}

void MqttIngest::warn_of_doubtful_unit(const Message& message, const MqttRule& rule) {
  if (std::exchange(by_filter_[rule.filter].has_warned_of_unit, true)) return;
  node_.env().log.warning(
      "mqtt", "a message to " + excerpt(message.topic) +
                  " has a time over a year from this node's clock, so the rule " + excerpt(rule.filter) +
                  " may have guessed the wrong unit. Such readings are misdated and can replace each other. Check both "
                  "clocks, and set the unit with `ringlet mqtt set FILTER --time-unit UNIT`");
}

void MqttIngest::count_lost(const Message& message, const Publisher& publisher, const Error& error) {
  ++counts_.rejected;
  const Error lost(error.code == Errc::unauthorized ? error.code : Errc::unavailable, "lost at QoS 0: " + error.detail);
  ingest_.recent_rejections().note(Rejected::mqtt_message, "", lost, node_.env().clock.now());
  keep(message, publisher, "", lost.detail, 0);
}

void MqttIngest::keep(const Message& message, const Publisher& publisher, const std::string& table,
                      const std::string& reason, size_t skipped_members) {
  const Clock& clock = node_.env().clock;
  ingest_.kept_rejections().add({.protocol = Protocol::mqtt,
                                 .at = clock.wall(),
                                 .table = table,
                                 .client_id = publisher.client_id,
                                 .role = publisher.writer.identity.name,
                                 .address = publisher.writer.address,
                                 .topic = message.topic,
                                 .payload = message.payload,
                                 .reason = reason,
                                 .payload_bytes = message.payload_bytes,
                                 .skipped_members = skipped_members});
  if (clock.now() < next_warning_) return;
  next_warning_ = clock.now() + kBetweenWarnings;
  // The reason may quote the payload, and the log holds no values.
  const bool is_stored = skipped_members > 0;
  node_.env().log.warning("mqtt", std::string(is_stored ? "skipped members of" : "rejected") + " a message to " +
                                      excerpt(message.topic) + " from " + publisher.writer.address + " (" +
                                      grouped(is_stored ? counts_.skipped_members : counts_.rejected) +
                                      " since the start): `ringlet mqtt rejected` shows why");
}

Task<Result<bool>> MqttIngest::add_rule(MqttRule rule, std::optional<UnknownNames> unknown,
                                        const Writer& administrator) {
  Catalog& catalog = node_.catalog();
  CO_TRY(rule, with_existing_names(*catalog.schema(), std::move(rule)));
  const TableRef table = catalog.schema()->table(rule.keyspace, rule.table);
  rule = with_defaults(std::move(rule), unknown, *catalog.entries(), table);
  if (find_rule(*catalog.entries(), rule.filter) == rule) co_return co_await prepare_table(rule, administrator);
  CO_TRY_STATUS(require_format(catalog.format(), kCatalogEntriesFormat, kFeature));
  const EntryRoom room{catalog.format(), node_.info().memory_bytes};
  CO_TRY_STATUS(plan_new_rule(*catalog.entries(), rule, room));
  CO_TRY(const bool created, co_await prepare_table(rule, administrator));
  EntryPlan plan = [&](const Schema&, const CatalogEntries& entries) { return plan_new_rule(entries, rule, room); };
  CO_TRY_STATUS(co_await change_entry(catalog, kFeature, std::move(plan)));
  co_return created;
}

// The change is applied again to the rule as it is at the commit, so that it does not undo a concurrent one.
Task<Result<bool>> MqttIngest::change_rule(RuleChange change, const Writer& administrator) {
  Catalog& catalog = node_.catalog();
  CO_TRY(const MqttRule before, find_rule(*catalog.entries(), change.filter));
  CO_TRY(const MqttRule wanted, with_existing_names(*catalog.schema(), change.applied_to(before)));
  CO_TRY_STATUS(check_other_rules(*catalog.entries(), wanted));
  CO_TRY_STATUS(change.check(wanted, catalog.schema()->table(wanted.keyspace, wanted.table)));
  CO_TRY(const bool created, co_await prepare_table(wanted, administrator));
  const bool starts_flattening = wanted.flatten && !before.flatten && before.unknown == UnknownNames::reject;
  EntryPlan plan = [&](const Schema& schema, const CatalogEntries& entries) -> Result<SetEntry> {
    TRY(const MqttRule stored, find_rule(entries, change.filter));
    TRY(MqttRule rule, with_existing_names(schema, change.applied_to(stored)));
    if (!change.names_unknown && (created || starts_flattening)) rule.unknown = UnknownNames::add;
    TRY_STATUS(check_rule(rule, schema.table(rule.keyspace, rule.table)));
    TRY_STATUS(check_fills_source_column(entries, rule, schema.table(rule.keyspace, rule.table)));
    TRY_STATUS(check_other_rules(entries, rule));
    return entry_of(rule);
  };
  CO_TRY_STATUS(co_await change_entry(catalog, kFeature, std::move(plan)));
  co_return created;
}

// Checks the rule, and returns whether it created the table.
Task<Result<bool>> MqttIngest::prepare_table(const MqttRule& rule, const Writer& administrator) {
  const TableRef table = node_.catalog().schema()->table(rule.keyspace, rule.table);
  CO_TRY_STATUS(check_rule_format(rule, node_.catalog().format()));
  CO_TRY_STATUS(check_share_format(*node_.catalog().entries(), rule, node_.catalog().format()));
  CO_TRY_STATUS(check_rule(rule, table));
  CO_TRY_STATUS(check_binding(*node_.catalog().entries(), *node_.catalog().entries(), rule));
  CO_TRY_STATUS(check_fills_source_column(*node_.catalog().entries(), rule, table));
  if (rule.table.empty() || table) {
    CO_TRY_STATUS(co_await ingest_.create_keyspace(rule.keyspace, administrator));
    co_return false;
  }
  CO_TRY(const TableNeeds needs, table_for(rule));
  CO_TRY_STATUS(co_await ingest_.create_or_alter(needs, administrator));
  co_return true;
}

Task<Status> MqttIngest::remove_rule(std::string filter) {
  EntryPlan plan = [&filter](const Schema&, const CatalogEntries& entries) {
    return plan_rule_removal(entries, filter);
  };
  co_return co_await change_entry(node_.catalog(), kFeature, std::move(plan));
}

}  // namespace ringlet::ingest
