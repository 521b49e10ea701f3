// Evaluation: decides when the alerts of one rule change, and records that in the ledger. Pure.
//
// A pass is begin(), then the rows or findings, then expire() and end().
//
// Always holds
//   - nothing here is stored. A new Evaluation continues from each alert's last change, by reading the rows since then again
//   - a row from the future counts when it arrives, and leaves `evaluated_ms` as it is. Once a correct row has followed it, the ledger
//     knows that it has counted
//   - the absence of rows proves something only in a pass that has read a quorum of replicas
//   - a value holds, and a silence lasts, only up to the time through which the series' origin has delivered everything
//   - a row counts up to --late. Beyond that, only a site's backlog, a reading from MQTT and a window that has waited for its origin do
//   - rows may be evaluated any number of times, and an excursion is still reported once (reported.h)
#pragma once

#include "core/features/alerts/late_rows.h"
#include "core/features/alerts/ledger.h"
#include "core/features/alerts/origin_states.h"
#include "core/features/alerts/site_view.h"
#include "core/features/origins/outage.h"

namespace ringlet::alerts {

struct Condition {  // a health finding
  std::string series{}, text{};
};

std::string number_text(double number);  // for a message

inline constexpr size_t kMemoryPerSeries = 2048;
inline size_t series_limit(size_t memory_bytes) { return std::min<size_t>(1'000'000, memory_bytes / kMemoryPerSeries); }

// What all rules together may still add. A rule leaves room for one more series for each 32 that it holds, so it cannot crowd out others.
struct SeriesRoom {
  static size_t reserve_for(size_t held) { return held / 32; }
  bool take(std::string_view name, size_t held);  // false: the series does not fit
  void give_back(std::string_view name);

  size_t series = 0, bytes = SIZE_MAX;
  bool can_grow = false;  // more memory would allow more series
};

class Evaluation {
 public:
  struct Review {  // within one pass; see evaluation_limits.cc
    struct Former {
      int64_t breach_ms;
      double value;
      Instant fires_at;
      bool is_from_future;
    };
    int64_t from_ms = INT64_MAX;                // evaluated rows count again from then on
    int64_t breach_ms = kNoTime, fired_ms = 0;  // of the excursion that is held
    double value = 0;
    std::optional<Former> former;  // the track before its first row was read again
  };
  struct Doubted {  // an excursion that has ended, and that only its site's progress can confirm
    int64_t breach_ms, end_ms;
    double value, end_value;
    Instant listed_at;
  };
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
    uint8_t rereads_left = 0;        // passes that do so even without a later row
    bool has_counted = false;        // in this pass
    const SiteView* site = nullptr;  // null unless a site sends the series with marks
    int64_t skew_ms = 0;             // from a row's time until the site wrote it
    int64_t clock_offset_ms = 0;     // when its last row counted
    int64_t doubt_ms = kNoTime;      // the first breach that could not be confirmed yet
    std::vector<Doubted> doubted{};
    int64_t doubted_end_ms = kNoTime;  // of the last one that was listed or has had an unconfirmed alert
    // Rows of these times count although they are too old, because they came over MQTT or have waited for their origin.
    int64_t late_from_ms = INT64_MAX, late_until_ms = INT64_MIN;
    int64_t resent_ms = kNoTime;   // a breach that a restored hub got again, while no other value has followed it
    int64_t awaited_ms = kNoTime;  // a pass in which the breach was pending while its source was away
    bool is_late_since_rule = false, is_resent_due = false;
    int64_t bypassed_ms = INT64_MIN;  // it was heard while the origins that had stopped by then were away
    int64_t excused_ms = 0;           // of its present silence, in which its site could not store readings
    std::unique_ptr<Review> review{};
    bool is_late(int64_t time_ms) const { return late_from_ms <= time_ms && time_ms <= late_until_ms; }
    bool is_rewound() const { return review && review->from_ms != INT64_MAX; }
  };
  using Series = std::pair<const std::string, Track>;

  // The room and the ledger outlive this.
  Evaluation(Rule its_rule, Ledger& ledger, SeriesRoom& room)
      : rule(std::move(its_rule)), ledger_(ledger), room_(room) {}
  Evaluation(const Evaluation&) = delete;
  ~Evaluation() { forget_tracks(); }

  void add_late_rows(const LateRowsOfTable& rows,
                     uint32_t replicas);  // between passes; each replica counts a skipped row
  void begin(Now now);
  // These follow begin(), in this order. The window is that of a roll-up, and the times of joining are by the hub's clock.
  void describe_table(int64_t window_ms, const SiteDeliveries& sites,
                      const std::map<std::string, int64_t>& joined_ms = {});
  void add_origins(const OriginStates& origins);
  void add_late_marks(const ingest::LateSeries* marks);
  void add_disk_outage(const IngestOutage& outage);
  int64_t oldest_needed_ms() const;
  // Takes the time of a partition's newest row. Returns its series, valid until end(), if the rows are needed.
  Series* see(const std::string& series, int64_t newest_ms, uint64_t hash = 0, const std::string& site = {},
              const ingest::LateSpan* late = nullptr);
  bool keeps_short_name(
      const std::string& series) const;  // its alert is from release 0.3.0, or such a node may take over
  int64_t first_needed_ms(const Series& series, bool of_future) const;  // after the last see()
  // In the order of their times, and either all or none from the future. NaN: the row has no value.
  void add_rows(Series& series, std::span<const int64_t> times, std::span<const double> values,
                std::span<const int64_t> written_ms = {});
  double value_of_text(std::string_view text);  // for `not_equals`: a breach, whose message names that text
  // If it is true for rows of a site, pass the site's latest marks, and then the times at which it wrote the rows.
  bool needs_write_times(const Series& series, std::span<const double> values) const;
  void add_marks(Series& series, const std::string& site, const SiteDelivery& delivery);
  // The alerts of the nodes with these addresses stay as they are.
  void add_findings(std::span<const Condition> findings, std::span<const std::string> unknown_nodes);
  void fail(Error error);
  // Fires the alerts whose time is up, among the next thousand series. Returns whether there may be more.
  bool expire();
  void end();

  const RuleStatus& status() const { return status_; }  // without the rule and the number of firing alerts

  Rule rule;
  Instant due{INT64_MIN};

 private:
  static constexpr int64_t kClockSkewMillis = 60'000, kUsualBatchMillis = 600'000;
  static constexpr size_t kTextsMax = 128;
  struct Rows {
    std::span<const int64_t> times;
    std::span<const double> values;
    std::span<const int64_t> written;
  };
  struct Row {
    int64_t time_ms, written_ms, first_counted_ms;
    double value;
    bool is_reread = false;
  };

  struct OriginView : OriginState {
    Instant complete_at{};         // `through_ms` in running time
    int64_t floor_ms = INT64_MAX;  // of a roll-up: windows from then on may not have been evaluated yet
    int64_t known_ms = INT64_MAX, earlier_known_ms = INT64_MAX;  // the last `through_ms` that was known, by pass
  };

  const Alert& alert_of(const Series& series) const { return ledger_.alert(rule.id, series.first); }
  int64_t floor_ms(const SiteView* site) const;
  int64_t floor_of(const Track& track) const { return std::min(floor_ms(track.site), track.late_from_ms); }
  bool is_in_doubt(const std::string& series, int64_t time_ms) const;
  int64_t created_ms(const Track& track) const;
  int64_t first_new_ms(const Track& track, bool of_future) const;
  Series* track_of(const std::string& series);
  void forget_tracks();
  void follow_clock(Track& track) const;
  int64_t first_counted_ms(const Track& track, bool of_future) const;
  bool take_row(Track& track, int64_t time_ms, bool has_value) const;
  void change(Series& series, Change made, int64_t cause_ms);
  void report_past(Series& series, Change start, Change end, int64_t cause_ms);
  void report_failure();

  // evaluation_hours.cc
  bool concerns_hours(int64_t first_ms, int64_t last_ms) const;
  void apply_hours(Change& made);
  void wake(const std::string& series, int64_t through_ms);
  void wake_due();

  // evaluation_sites.cc
  bool has_marks(const SiteDelivery& site) const;
  bool list_parts(const std::string& site, const AlertHolds& holds);
  SiteView* site_of(const std::string& series, const std::string& site);
  SiteView* site_of(const std::string& series);
  int64_t last_heard_ms(const Series& series) const;
  void excuse_silence_at_sites();

  // evaluation_origins.cc
  Instant complete_at(const OriginView& origin, const Track& track) const;
  const OriginView* origin_of(const std::string& series) const;
  std::pair<int64_t, int64_t> late_times(const std::string& series, int64_t newest_ms,
                                         const ingest::LateSpan* late) const;
  bool is_of_site(const std::string& series) const;
  void excuse_silence(const IngestOutage& outage, Duration excused, const OriginView* source);
  enum class Proof : uint8_t { given, awaited, overdue };
  Proof proof_of_absence(const Series& series) const;

  // evaluation_limits.cc
  Change value_change(State state, int64_t time_ms, double value) const;
  void plan_review(Series& series, uint64_t hash, int64_t newly_late_ms);
  void guess_windows(Series& series, const Rows& rows, size_t first);
  bool may_be_undated(const Track& track, const Row& row, int64_t awaited_ms) const;
  void end_at_unknown_time(Series& series, const Row& row);
  void end_review(Series& series);
  bool is_history(const Track& track, const Row& row) const;
  void add_values(Series& series, const Rows& rows);
  void note_delay(Track& track, int64_t time_ms, int64_t age_ms) const;
  void follow_value(Series& series, Row row);
  bool confirm(Series& series, const Row& row, int64_t fired_ms);
  void end_excursion(Series& series, const Row& row, bool is_doubted);
  void report_doubted(Series& series);
  void expire_breach(Series& series);

  // evaluation_silence.cc
  int64_t silence_step_ms() const;
  void seek_late_values(Series& series, uint64_t hash) const;
  void add_signs_of_life(Series& series, const Rows& rows);
  void hear(Series& series, int64_t first_ms, int64_t newest_ms);
  bool has_returned(const Track& track, int64_t newest_ms) const;
  void expire_silence(Series& series);

  Ledger& ledger_;
  SeriesRoom& room_;
  std::map<std::string, Track> tracks_;
  std::optional<std::map<std::string, Track>::iterator> next_expired_;
  std::map<std::string, SiteView> sites_;
  std::map<std::string, OriginView> origins_;
  std::map<double, std::string> texts_;  // by value_of_text(); a message does without one that is missing
  IngestOutage disk_outage_, source_outage_;
  bool knows_disk_ = false;
  bool is_newly_blind_ = false;         // at a site, which is news even if the rule already is at another
  std::string blindness_;               // why silence is not detected in this pass
  int64_t oldest_late_ms_ = INT64_MAX;  // of the table's marks
  Instant passed_at_ = kNever;          // the pass before this one
  Instant source_seen_away_at_{INT64_MIN};
  int64_t clock_offset_ms_ = 0;  // the wall clock minus running time
  Rewinds rewinds_;
  int64_t window_ms_ = 0;
  int64_t oldest_doubt_ms_ = INT64_MAX;  // of all tracks, when the pass began
  double skipped_rows_ = 0;
  Now now_;
  Instant started_ = kNever, failed_at_{INT64_MIN};
  Status outcome_;
  uint32_t failures_ = 0;  // in a row
  bool is_first_ = true, is_full_ = false;
  bool lacked_replicas_ = false;
  RuleStatus status_;
};

}  // namespace ringlet::alerts
