// Rules are read again whenever the catalog's entries have changed, so every node follows them without a message of its own.
#include "core/features/ingest/service/mqtt_ingest.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/catalog/catalog_retry.h"
#include "core/features/ingest/limits.h"
#include "core/node/node.h"

namespace ringlet::ingest {
namespace {

constexpr const char* kFeature = "an MQTT rule";
constexpr Duration kBetweenWarnings = seconds(60);
constexpr size_t kReasonBytesKept = 512;

std::string default_column(const TableRef& table) {
  return table && table->regulars.size() == 1 && table->regulars.front().name != "time" ? table->regulars.front().name
                                                                                        : "value";
}

}  // namespace

MqttIngest::Rules MqttIngest::rules() {
  if (entries_ == node_.catalog().entries()) return rules_;
  entries_ = node_.catalog().entries();
  rules_ = std::make_shared<const std::vector<MqttRule>>(rules_in(*entries_));
  std::erase_if(by_filter_,
                [this](const auto& entry) { return std::ranges::count(*rules_, entry.first, &MqttRule::filter) == 0; });
  return rules_;
}

MessageCounts MqttIngest::counts_of(const MqttRule& rule) const {
  const auto found = by_filter_.find(rule.filter);
  return found == by_filter_.end() ? MessageCounts{} : found->second;
}

Task<Status> MqttIngest::store(std::span<Message> messages, const Publisher& publisher, size_t& done) {
  const Rules current = rules();
  MessageSource source(messages, *current);
  Writer writer = publisher.writer;
  writer.level = source.level();
  Status stored = co_await ingest_.store(source, writer);
  done = source.committed();
  for (const Message& message : messages.first(done)) {
    if (message.is_skipped) continue;
    if (message.rule < current->size()) {
      MessageCounts& of_rule = by_filter_[(*current)[message.rule].filter];
      ++(message.rejection ? of_rule.rejected : of_rule.stored);
    }
    if (message.rejection)
      count_rejected(message, publisher, message.rejection->detail);
    else
      ++counts_.stored;
  }
  co_return stored;
}

void MqttIngest::count_rejected(const Message& message, const Publisher& publisher, const std::string& reason) {
  ++counts_.rejected;
  const auto shortened = [](const std::string& text) { return text.substr(0, kRejectedTextBytesKept); };
  const Clock& clock = node_.env().clock;
  rejected_.push_front({clock.wall(), shortened(publisher.client_id), publisher.writer.identity.name,
                        publisher.writer.address, shortened(message.topic), shortened(message.payload),
                        reason.substr(0, kReasonBytesKept), message.payload_bytes});
  if (rejected_.size() > kRejectedMessagesKept) rejected_.pop_back();
  if (clock.now() < next_warning_) return;
  next_warning_ = clock.now() + kBetweenWarnings;
  // The reason may quote the payload, and the log holds no values.
  node_.env().log.warning("mqtt", "rejected a message to " + excerpt(message.topic) + " from " +
                                      publisher.writer.address + " (" + grouped(counts_.rejected) +
                                      " since the start): `ringlet mqtt rejected` shows why");
}

Task<Result<bool>> MqttIngest::add_rule(MqttRule rule, std::optional<UnknownNames> unknown,
                                        const Writer& administrator) {
  Catalog& catalog = node_.catalog();
  const TableRef table = catalog.schema()->table(rule.keyspace, rule.table);
  const bool creates_table = !rule.table.empty() && !table;
  if (rule.column.empty()) rule.column = default_column(table);
  rule.unknown = unknown.value_or(table ? UnknownNames::reject : UnknownNames::add);
  CO_TRY_STATUS(require_format(catalog.format(), kCatalogEntriesFormat, kFeature));
  CO_TRY_STATUS(plan_new_rule(*catalog.entries(), rule));
  CO_TRY_STATUS(check_rule(rule, table));
  if (creates_table) {
    CO_TRY(const TableNeeds needs, table_for(rule));
    CO_TRY_STATUS(co_await ingest_.create_or_alter(needs, administrator));
  } else {
    CO_TRY_STATUS(co_await ingest_.create_keyspace(rule.keyspace, administrator));
  }
  EntryPlan plan = [&rule](const Schema&, const CatalogEntries& entries) { return plan_new_rule(entries, rule); };
  CO_TRY_STATUS(co_await change_entry(catalog, kFeature, std::move(plan)));
  co_return creates_table;
}

Task<Status> MqttIngest::remove_rule(std::string filter) {
  EntryPlan plan = [&filter](const Schema&, const CatalogEntries& entries) {
    return plan_rule_removal(entries, filter);
  };
  co_return co_await change_entry(node_.catalog(), kFeature, std::move(plan));
}

}  // namespace ringlet::ingest
