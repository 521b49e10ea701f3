// Alert rules and destinations, as the catalog stores them from format version 3 on. Pure.
#pragma once

#include "core/catalog/entry_kind.h"

namespace ringlet::alerts {

inline constexpr FormatVersion kAlertsFormat{3};
inline constexpr std::string_view kRulePrefix = "alert/", kDestinationPrefix = "alert-to/";
inline constexpr size_t kRulesMax = 500, kDestinationsMax = 16;

using Id = uint64_t;
using Tags = std::map<std::string, std::string>;

// A heartbeat gets no messages. Its URL is requested regularly while the node is healthy.
enum class Format : uint8_t { json, text, alertmanager, heartbeat };

struct Destination {
  std::string name{};
  std::string url{};  // a secret: show only masked_url()
  Format format = Format::json;
  std::string authorization{};  // a secret: the value of that header, if any
  std::string ca_pem{};         // empty: the public roots
  int64_t every_ms = 60'000;    // of a heartbeat
  bool is_paused = false;
  Id id = 0;  // set by the service
};

enum class RuleKind : uint8_t { above, below, silent, health };

struct Rule {
  std::string name{};
  RuleKind kind = RuleKind::above;
  std::vector<std::string> to{};  // without destinations, it shows only in the status and the history
  std::string keyspace{}, table{};
  Tags tags{};           // a series must have all of them
  std::string column{};  // for above and below, as are the next two
  double limit = 0;
  std::optional<double> clear{};  // none: the limit
  int64_t for_ms = 0;             // how long the value, the silence or the finding must last
  std::string level = "warn";     // for health: note, warn or bad
  int64_t every_ms = 30'000, late_ms = 3'600'000;

  // Set by the service. Times are milliseconds since 1970.
  Id id = 0;
  int64_t created_ms = 0, muted_from_ms = 0, muted_until_ms = 0;

  bool has_limit() const { return kind == RuleKind::above || kind == RuleKind::below; }
  // A clock that is set back must not prolong the muting. The minute allows for the clocks of other nodes.
  bool is_muted(int64_t now_ms) const { return muted_from_ms <= now_ms + 60'000 && now_ms < muted_until_ms; }
};

const char* name_of(Format format);
const char* name_of(RuleKind kind);
std::string masked_url(std::string_view url);  // the scheme, host and port

// Errc::invalid says what is wrong.
Status check(const Destination& destination);
Status check(const Rule& rule);

Bytes encode(const Destination& destination);
Bytes encode(const Rule& rule);
Result<Destination> decode_destination(BytesView bytes);
Result<Rule> decode_rule(BytesView bytes);
void real_field(Fields& f, std::optional<double>& number);

// In the order of their names.
std::vector<Destination> destinations_in(const CatalogEntries& entries);
std::vector<Rule> rules_in(const CatalogEntries& entries);

EntryKind destination_entries();  // restored destinations are paused
EntryKind rule_entries();

}  // namespace ringlet::alerts
