// Evaluation: decides when the alerts of one rule change, and records that in the ledger. Pure.
//
// A pass is begin(), then the rows or findings, then expire() and end().
//
// Always holds
//   - nothing here is stored. A new Evaluation continues from each alert's last change, by reading the rows since then again
//   - a row from the future counts when it arrives, and leaves `evaluated_ms` as it is
//   - the absence of rows proves something only in a pass that has read a quorum of replicas
#pragma once

#include "core/features/alerts/ledger.h"

namespace ringlet::alerts {

struct Condition {  // a health finding
  std::string series{}, text{};
};

// What all rules together may still add.
struct SeriesRoom {
  bool take(std::string_view name);  // false: the series does not fit
  void give_back(std::string_view name);

  size_t series = 0, bytes = SIZE_MAX;
};

class Evaluation {
 public:
  struct Track {
    uint64_t stamp = 0;  // of the alert that it continues from
    int64_t evaluated_ms = kNoTime;
    int64_t rewound_from_ms = kNoTime;                // evaluated_ms before the clock was set back
    int64_t after_ms = kNoTime, newest_ms = kNoTime;  // the new rows of this pass lie between these
    int64_t breach_ms = kNoTime;                      // since when the values have been beyond the limit
    int64_t delay_ms = 0;                             // how late the rows arrive
    double value = 0;
    Instant fires_at = kNever;  // unless a row comes
    FutureRows future{};
    int64_t future_floor_ms = kNoTime;  // earlier rows wait for the clock
    int64_t previous_ms = kNoTime;      // of the last row that counted
    // More rows may follow within that millisecond, so it is read again, and the rows that have counted are skipped.
    uint32_t previous_rows = 0, reread_rows = 0;
    uint8_t rereads_left = 0;  // passes that do so even without a later row
    bool has_counted = false;  // in this pass
  };
  using Series = std::pair<const std::string, Track>;

  // The room and the ledger outlive this.
  Evaluation(Rule its_rule, Ledger& ledger, SeriesRoom& room)
      : rule(std::move(its_rule)), ledger_(ledger), room_(room) {}
  Evaluation(const Evaluation&) = delete;
  ~Evaluation() { forget_tracks(); }

  void begin(Now now);
  // Takes the time of a partition's newest row. Returns its series, valid until end(), if the rows are needed.
  Series* see(const std::string& series, int64_t newest_ms);
  int64_t first_needed_ms(const Series& series, bool of_future) const;  // after the last see()
  // In the order of their times, and either all or none from the future. NaN: the row has no value.
  void add_rows(Series& series, std::span<const int64_t> times, std::span<const double> values);
  // The alerts of the nodes with these addresses stay as they are.
  void add_findings(std::span<const Condition> findings, std::span<const std::string> unknown_nodes);
  void fail(Error error);
  // Fires the alerts whose time is up, at most a thousand. Returns whether there may be more.
  bool expire();
  void end();

  const RuleStatus& status() const { return status_; }  // without the rule and the number of firing alerts

  Rule rule;
  Instant due{INT64_MIN};

 private:
  Series* track_of(const std::string& series);
  void forget_tracks();
  void follow_clock(Track& track) const;
  int64_t first_counted_ms(const Track& track, bool of_future) const;
  bool take_row(Track& track, int64_t time_ms, bool has_value) const;
  void hear(Series& series, int64_t time_ms);
  void change(Series& series, State state, int64_t time_ms, int64_t cause_ms, std::string text);
  void change_by_value(Series& series, State state, int64_t time_ms);
  void report_failure();

  Ledger& ledger_;
  SeriesRoom& room_;
  std::map<std::string, Track> tracks_;
  Now now_;
  Instant started_ = kNever, failed_at_{INT64_MIN};
  Status outcome_;
  uint32_t failures_ = 0;  // in a row
  bool is_first_ = true, is_full_ = false;
  bool lacked_replicas_ = false;
  RuleStatus status_;
};

}  // namespace ringlet::alerts
