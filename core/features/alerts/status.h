// What users see of alerts. Plain data without secrets. Times are milliseconds since 1970, and 0 means never.
#pragma once

#include "core/features/alerts/destination.h"
#include "core/features/alerts/settings.h"

namespace ringlet::alerts {

enum class State : uint8_t { resolved, firing, dismissed };
const char* name_of(State state);

// The series of the alert that fires while its rule cannot be evaluated.
inline constexpr std::string_view kFailureSeries = "(evaluation)";

inline constexpr size_t kShortNameBytesMax = 200;

// A series is named by its tags, with a backslash before each comma, equals sign and backslash within them.
std::string series_name(const Tags& tags);  // a very long value or list is cut, and the tag `series_hash` is added
std::string short_series_name(const Tags& tags);  // as in release 0.3.0, which cut the list at 200 bytes
bool has_tags(std::string_view series, const Tags& tags);
std::string span_text(int64_t ms);
Tags tags_of(std::string_view series);
std::string one_line(std::string_view text, size_t bytes_max);  // printable, and cut to about that size
std::string key_of(BytesView cause);                            // 16 hexadecimal digits

// The texts of such changes end with these words.
inline constexpr std::string_view kPastRemark = " (past event)",
                                  kUnconfirmedRemark = " (unconfirmed, because the site was overdue)",
                                  kDelayedRemark = " (unconfirmed, because readings were held up)";

// A change of one alert's state. An alert is a rule and one of its series.
struct Change {
  std::string key{};  // the same in every duplicate
  std::string rule{};
  std::string series{};  // such as "room=2,sensor=a", or "finding=disk_full,node=10.0.0.1"
  State state = State::firing;
  std::optional<double> value{};
  int64_t time_ms = 0;
  int64_t since_ms = 0;  // when the alert began to fire; not in the history
  std::string text{};    // one line
  bool is_muted = false;
  bool is_past = false, is_unconfirmed = false, is_reminder = false;
  bool is_dormant = false;  // outside its rule's active hours, so that only the ledger knows of it
};

struct RuleStatus {
  Rule rule{};
  bool is_muted = false;
  int64_t evaluated_ms = 0;
  uint64_t series = 0, pending = 0, firing = 0;
  std::string error{};
  uint64_t skipped_rows = 0;   // of its table, as too old, since this node began to evaluate the rule
  bool ignores_hours = false;  // because this node's clock is not trusted
};

struct Overview {
  std::string evaluator{};  // that node's address; empty: none is known yet
  std::vector<RuleStatus> rules{};
  std::vector<DestinationStatus> destinations{};
  std::vector<Change> firing{};  // the newest 1,000, newest first
};

}  // namespace ringlet::alerts
