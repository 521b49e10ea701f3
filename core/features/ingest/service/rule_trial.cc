// Withholding the acknowledgement would not do: devices at QoS 0 keep nothing, and later messages would wait.
#include "core/features/ingest/service/rule_trial.h"

#include <optional>
#include <utility>

#include "core/base/numbers.h"
#include "core/catalog/catalog.h"
#include "core/node/node.h"

namespace ringlet::ingest {

CatalogEntries ProvenRules::applied_to(CatalogEntries entries) const {
  for (const auto& [filter, entry] : former) {
    const std::string name = std::string(kMqttEntryPrefix) + filter;
    if (entry.empty())
      entries.erase(name);
    else
      entries[name] = entry;
  }
  return entries;
}

void fields_of(Fields& f, ProvenRules& proven) {
  f.version(1);
  f(proven.former);
}

std::optional<RuleTrial::Proven> RuleTrial::proven_in(const CatalogEntries& entries) {
  const auto entry = entries.find(kProvenRulesEntry);
  if (entry == entries.end()) return std::nullopt;
  const auto fields = [](Fields& f, ProvenRules& proven) { fields_of(f, proven); };
  const auto differing = decode_record<ProvenRules>(entry->second, fields, "the proven MQTT rules");
  if (!differing) return std::nullopt;
  return Proven{*differing, rules_in(differing->applied_to(entries))};
}

std::shared_ptr<const RuleTrial::Proven> RuleTrial::proven() {
  if (entries_ == node_.catalog().entries()) return proven_;
  entries_ = node_.catalog().entries();
  std::optional<Proven> found = proven_in(*entries_);
  proven_ = found ? std::make_shared<const Proven>(*std::move(found)) : nullptr;
  return proven_;
}

RuleTrial::Tally& RuleTrial::tally_of(const MqttRule& rule) {
  Tally& tally = tallies_[rule.filter];
  if (tally.rule != rule) tally = {rule};
  return tally;
}

Task<Status> RuleTrial::store_rejected(const Proven& proven, std::span<const MqttRule> tried,
                                       std::span<Message> messages, const Publisher& publisher, Writer writer,
                                       size_t& done) {
  std::vector<size_t> places;
  std::vector<Message> again;
  std::vector<Tag> scratch;
  for (size_t i = 0; i < done; ++i) {
    const Message& message = messages[i];
    const bool has_no_rule = message.rule >= tried.size();
    // What a broker replays was stored when it was published.
    if (has_no_rule
            ? message.may_repeat || !message.defect.empty()
            : !message.rejection || message.is_skipped || !proven.differing.former.contains(tried[message.rule].filter))
      continue;
    if (rule_for(proven.rules, publisher.source, message.topic, scratch) == nullptr) {
      if (!has_no_rule) ++tally_of(tried[message.rule]).lost;
      continue;
    }
    places.push_back(i);
    again.push_back(message);
    again.back().is_skipped = false;
  }
  if (again.empty()) co_return Status{};
  MessageSource source(again, proven.rules, publisher.source);
  writer.level = source.level();
  writer.source = {};  // devices may be moving to the new rule's source, which does not mix their series
  Status stored = co_await ingest_.store(source, writer);
  if (source.committed() < places.size()) done = places[source.committed()];
  for (size_t i = 0; i < source.committed(); ++i) {
    Message& message = messages[places[i]];
    if (again[i].rejection) continue;
    if (message.rule >= tried.size()) {  // the setup may mean to end these, so only the flows of readings judge it
      message = std::move(again[i]);
      message.rule = SIZE_MAX;
      continue;
    }
    if (!message.rejection) continue;
    ++tally_of(tried[message.rule]).rescued;
    ingest_.kept_rejections().add(
        {.protocol = Protocol::mqtt,
         .at = node_.env().clock.wall(),
         .table = tried[message.rule].target(),
         .client_id = publisher.client_id,
         .role = writer.identity.name,
         .address = writer.address,
         .topic = message.topic,
         .payload = message.payload,
         .reason = "stored by the previous rule, because the one on trial rejected it: " + message.rejection->detail,
         .payload_bytes = message.payload_bytes});
    message = std::move(again[i]);
    message.rule = SIZE_MAX;
  }
  co_return stored;
}

std::string RuleTrial::fault() const {
  for (const auto& [filter, tally] : tallies_) {
    if (find_rule(*node_.catalog().entries(), filter) != tally.rule) continue;
    const std::string outcome = tally.lost > 0 ? counted(tally.lost, "message") + " that no previous rule takes"
                                               : counted(tally.rescued, "message") + " that the previous rule stored";
    return "the MQTT rule " + filter + (tally.lost > 0 ? " has rejected and lost " : " has rejected ") + outcome +
           "; `ringlet mqtt rejected` at the site shows why";
  }
  return "";
}

}  // namespace ringlet::ingest
