// A listed rule or destination has its settings, and then its state.
#include "net/admin/alert_json.h"

#include "net/admin/answers.h"
#include "net/admin/rules/alert_destination.h"
#include "net/admin/rules/alert_rule.h"
#include "net/admin/rules/archives.h"

namespace ringlet::http {

static std::optional<int64_t> null_if_zero(int64_t number) {
  return number == 0 ? std::nullopt : std::optional(number);
}

template <class Archive>
void serialize(Archive& archive, alerts::Mute& mute) {
  archive(shown("tags", mute.tags), shown("until_ms", mute.until_ms));
}

template <class Archive>
void serialize(Archive& archive, alerts::RuleStatus& one) {
  archive(one.rule, shown("muted_until_ms", null_if_zero(one.is_muted ? one.rule.muted_until_ms : 0)),
          shown("mutes", one.rule.mutes).shape("Mute"), shown("skipped_rows", one.skipped_rows),
          shown("evaluated_ms", null_if_zero(one.evaluated_ms)), shown("series", one.series),
          shown("pending", one.pending), shown("firing", one.firing), shown("error", one.error),
          shown("ignores_hours", one.ignores_hours).only_if(!one.rule.hours.empty()));
}

template <class Archive>
void serialize(Archive& archive, alerts::Change& one) {
  archive(shown("key", one.key), shown("rule", one.rule), shown("series", one.series),
          shown("tags", alerts::tags_of(one.series)), shown("state", name_of(one.state)), shown("value", one.value),
          shown("time_ms", one.time_ms), shown("since_ms", null_if_zero(one.since_ms)), shown("text", one.text),
          shown("muted", one.is_muted), shown("past", one.is_past), shown("unconfirmed", one.is_unconfirmed));
}

template <class Archive>
void serialize(Archive& archive, alerts::Attempt& one) {
  archive(shown("time_ms", one.time_ms), shown("took_ms", one.took_ms), shown("key", one.key),
          shown("changes", one.changes), shown("status", null_if_zero(one.status)),
          shown("delivered", one.error.empty()), shown("error", one.error));
}

template <class Archive>
void serialize(Archive& archive, alerts::DestinationStatus& one) {
  archive(alerts::Destination{.name = one.name,
                              .url = one.masked_url,
                              .format = one.format,
                              .every_ms = one.every_ms,
                              .addressing = one.addressing,
                              .hold_ms = one.hold_ms,
                              .accepts_any_2xx = one.accepts_any_2xx},
          shown("paused", one.is_paused), shown("waiting", one.waiting), shown("delivered", one.delivered),
          shown("dropped", one.dropped), shown("attempts", one.attempts).shape("Attempt"));
}

namespace {

struct AlertsListing {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(shown("evaluator", overview.evaluator), shown("rules", overview.rules).shape("Rule"),
            shown("firing", overview.firing).shape("Change"),
            shown("destinations", overview.destinations).shape("Destination"),
            shown("dismissed", dismissed.value_or(0)).only_if(dismissed.has_value()),
            shown("limited", is_limited).only_if(is_limited));
  }
  alerts::Overview overview;
  std::optional<uint64_t> dismissed;
  bool is_limited = false;
};

struct AlertHistory {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(shown("history", changes).shape("Change"));
  }
  std::vector<alerts::Change> changes;
};

}  // namespace

std::string alerts_json(alerts::Overview overview, std::optional<uint64_t> dismissed, bool is_limited) {
  return dump(json_of(AlertsListing{std::move(overview), dismissed, is_limited}));
}
std::string alert_history_json(std::vector<alerts::Change> changes) {
  return dump(json_of(AlertHistory{std::move(changes)}));
}
std::string attempt_json(const alerts::Attempt& attempt) { return dump(json_of(attempt)); }

FieldType alerts_type() { return object_type<AlertsListing>("Alerts"); }
FieldType alert_history_type() { return object_type<AlertHistory>("AlertHistory"); }
FieldType attempt_type() { return object_type<alerts::Attempt>("Attempt"); }

}  // namespace ringlet::http
