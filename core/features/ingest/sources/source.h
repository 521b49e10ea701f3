// MqttSource: a broker that the ring subscribes to, and what the ring remembers of its session there. Pure.
//
// The catalog entry "mqtt-source/NAME", version 1, from format version 4 on, has the fields that source.cc lists.
//
// Always holds
//   - a restored source continues the old session only after a take-over, because a broker delivers each message of a session once
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/catalog/entry_kind.h"
#include "core/features/ingest/sources/subscriptions.h"

namespace ringlet::ingest {

inline constexpr std::string_view kSourceEntryPrefix = "mqtt-source/";
inline constexpr FormatVersion kSourcesFormat{4}, kSourceOptionsFormat{5};
inline constexpr size_t kSourcesMax = 8;

struct BrokerAddress {
  std::string host;
  uint16_t port = 0;
  bool tls = false;

  std::string url() const;
  friend bool operator==(const BrokerAddress&, const BrokerAddress&) = default;
};

// What an administrator decides.
struct SourceSettings {
  BrokerAddress broker;
  std::string user, password;
  std::string ca, cert, cert_key;  // PEM
  std::string client_id;           // empty: the generated one
  uint8_t version = 0;             // of the protocol: 5, 4 for 3.1.1, or 0 for the newest one that the broker has

  // From kSourceOptionsFormat on.
  std::string alpn{};                // the protocol that TLS announces; empty: none
  bool is_session_optional = false;  // the owner accepts that the broker keeps no messages during an outage

  FormatVersion needed_format() const {
    return alpn.empty() && !is_session_optional ? kSourcesFormat : kSourceOptionsFormat;
  }
  friend bool operator==(const SourceSettings&, const SourceSettings&) = default;
};

// A broker does not list a session's subscriptions, so its client must remember them.
struct SessionRecord {
  uint8_t version = 0;  // with which the session was opened; 0: there is none yet
  Filters filters;      // all that it may be subscribed to

  friend bool operator==(const SessionRecord&, const SessionRecord&) = default;
};

struct MqttSource {
  std::string name;
  SourceSettings settings;
  std::string generated_id;  // empty only while a restored source is paused
  bool is_paused = false;
  SessionRecord session;

  const std::string& client_id() const { return settings.client_id.empty() ? generated_id : settings.client_id; }
  bool connects_like(const MqttSource& other) const;
  friend bool operator==(const MqttSource&, const MqttSource&) = default;
};

Status check_source_settings(const SourceSettings& settings);  // Errc::invalid

EntryKind source_entries();
Bytes encode_source(const MqttSource& source);
Result<MqttSource> decode_source(BytesView bytes);
std::vector<MqttSource> sources_in(const CatalogEntries& entries);
Result<MqttSource> find_source(const CatalogEntries& entries, const std::string& name);  // Errc::not_found
SetEntry entry_of(const MqttSource& source);

// Adds the source, or gives it these settings. If it has no generated client ID yet, `random` makes one. Errc::invalid.
Result<SetEntry> plan_source(const CatalogEntries& entries, const std::string& name, const SourceSettings& settings,
                             uint64_t random, std::optional<bool> is_paused = {});
Result<SetEntry> plan_source_removal(const CatalogEntries& entries, const std::string& name);  // Errc::not_found

}  // namespace ringlet::ingest
