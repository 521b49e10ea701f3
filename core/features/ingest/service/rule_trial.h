// RuleTrial: while MQTT rules are on trial, the rules that they replace store what they reject or leave out. Only a site that takes setups from
// its hub has one. On shard 0's executor.
//
// Always holds
//   - a message that the proven rules can store is not acknowledged before it is stored
//   - a message that the proven rules reject too does not count against a rule on trial
//
// The catalog entry "fleet/proven-rules", version 1, from format version 5 on: as the field function lists it (core/base/fields.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/fields.h"
#include "core/features/ingest/service/mqtt_ingest.h"

namespace ringlet::ingest {

inline constexpr const char* kProvenRulesEntry = "fleet/proven-rules";

struct ProvenRules {
  CatalogEntries applied_to(CatalogEntries entries) const;
  std::map<std::string, Bytes> former;  // by filter: the entry of each rule that differs. Empty: there was none
};
void fields_of(Fields& f, ProvenRules& proven);

class RuleTrial final : public Service {
 public:
  struct Proven {
    ProvenRules differing;
    std::vector<MqttRule> rules;  // all of them
  };

  RuleTrial(Node& node, Ingest& ingest) : node_(node), ingest_(ingest) {}  // the node owns both

  static std::optional<Proven> proven_in(const CatalogEntries& entries);
  std::shared_ptr<const Proven> proven();  // null: no rule is on trial
  // The first `done` messages have their outcome by `tried`. One that a proven rule stores loses its rejection and its rule.
  // After an error, `done` ends before the first message that may still be stored.
  Task<Status> store_rejected(const Proven& proven, std::span<const MqttRule> tried, std::span<Message> messages,
                              const Publisher& publisher, Writer writer, size_t& done);
  std::string fault() const;  // of a rule as it is now, without values. Empty: there is none
  void forget() { tallies_.clear(); }

 private:
  struct Tally {
    MqttRule rule;
    uint64_t rescued = 0, lost = 0;
  };
  Tally& tally_of(const MqttRule& rule);

  Node& node_;
  Ingest& ingest_;
  CatalogEntriesRef entries_;  // that proven_ was read from
  std::shared_ptr<const Proven> proven_;
  std::map<std::string, Tally> tallies_;  // by filter
};

}  // namespace ringlet::ingest
