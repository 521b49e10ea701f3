// Destinations of alerts, as the catalog stores them and as users see them. Pure.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "core/catalog/entry_kind.h"
#include "core/features/alerts/entries.h"
#include "core/features/spec/remote_url.h"

namespace ringlet::alerts {

inline constexpr std::string_view kDestinationPrefix = "alert-to/";
inline constexpr size_t kDestinationsLeast = 16;  // the limit with any memory (core/catalog/entry_limits.h)
inline constexpr size_t kRecipientsMax = 20;
inline constexpr FormatVersion kDeliveryFormat{4}, kAnyResponseFormat{5};
inline constexpr int64_t kDefaultHoldMillis = 60'000;  // longer than Alertmanager's default group_wait

// A heartbeat gets no messages. Its URL is requested regularly while the node is healthy.
enum class Format : uint8_t {
  json,
  text,
  alertmanager,
  heartbeat,
  email,
  templated,
  slack,
  discord,
  teams,
  google_chat,
  telegram
};
inline constexpr std::array kFormatNames = {"json",  "text",    "alertmanager", "heartbeat",   "email",   "template",
                                            "slack", "discord", "teams",        "google-chat", "telegram"};

// Whom a message is from and for. These are no secrets, but only a superuser sees them.
struct Addressing {
  std::string mail_from{}, mail_user{};
  std::vector<std::string> mail_to{};
  std::string chat_id{};        // for Telegram
  bool is_without_tls = false;  // the owner consents to a relay without TLS; from kAnyResponseFormat on
};

struct Destination {
  std::string name{};
  std::string url{};  // a secret: show only masked_url()
  Format format = Format::json;
  std::string authorization{};  // a secret: the value of that header, if any
  std::string ca_pem{};         // empty: the public roots
  int64_t every_ms = 60'000;    // of a heartbeat
  bool is_paused = false;
  Id id = 0;  // set by the service

  // From kDeliveryFormat on.
  Addressing addressing{};
  std::string password{};                // a secret: of `mail_user`
  std::string body_template{};           // a secret, because many services take their token in the body
  int64_t hold_ms = kDefaultHoldMillis;  // Alertmanager sees each alert firing for at least this long

  // From kAnyResponseFormat on.
  bool accepts_any_2xx = false;  // as a confirmation, whatever its body
};

struct Attempt {
  int64_t time_ms = 0, took_ms = 0;
  std::string key{};
  uint32_t changes = 0;  // 0 for a test, a heartbeat and a repeat
  uint32_t status = 0;   // of HTTP or SMTP; 0: there was no response
  std::string error{};   // empty: it was delivered
};

struct DestinationStatus {
  std::string name{}, masked_url{};
  Format format = Format::json;
  int64_t every_ms = 0;
  bool is_paused = false;
  uint64_t waiting = 0, delivered = 0, dropped = 0;  // changes
  std::vector<Attempt> attempts{};                   // the last 20, newest first
  Addressing addressing{};
  int64_t hold_ms = 0;
  bool accepts_any_2xx = false;  // not sent to peers

  void hide_details() {
    masked_url.clear();
    attempts.clear();
    addressing = {};
  }
};

const char* name_of(Format format);
bool is_mail_url(std::string_view url);
Status check(const Destination& destination);
FormatVersion format_needed_by(const Destination& destination);
Bytes encode(const Destination& destination);
Result<Destination> decode_destination(BytesView bytes);
std::vector<Destination> destinations_in(const CatalogEntries& entries);
EntryKind destination_entries();  // restored destinations are paused

}  // namespace ringlet::alerts
