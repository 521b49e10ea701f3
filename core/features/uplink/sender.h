// UplinkSender: takes one shard's backlog to the uplink's target, table by table, until each row is settled.
//
//   backlog: near, files, periods -> outbox -> receipts of the ring's nodes -> target -> receipt, and settled in the backlog
//
// Always holds
//   - a row is settled only when the target has acknowledged it, a node has a receipt for it, or it was set aside and counted
//   - a row that was sent without some columns is settled only together with a period for it, and has another receipt than the whole row
//   - an exchange holds rows of one table, so a table that fails does not stop the others
//   - the target is dialed again after 1 s, doubling to 60 s; the first success ends that
//   - a site whose login is rejected waits 10 to 90 minutes, and a node that has used its share of the month's bytes does not dial
//   - after stop() it does not touch the backlog, so the next sender can start while this one still waits for its connection
// Everything runs on the shard's executor, except that files are read and written on the background executor.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/features/uplink/backlog.h"
#include "core/features/uplink/fleet/known_tags.h"
#include "core/features/uplink/outbox.h"

namespace ringlet {

class UplinkSender {
 public:
  UplinkSender(std::shared_ptr<UplinkBacklog> backlog, std::unique_ptr<UplinkTarget> target);

  Task<void> run();  // until stop()
  void stop();
  void retry_now();
  void skip_failing_rows();  // sets them aside

  void add_to(UplinkReport& report) const;
  DutyStatus duty_status(const UplinkBacklog::OfTable& of) const;
  std::string failing_rows() const;  // as statements

 private:
  struct Trouble {
    std::string why;  // empty: there is none
    Instant since;
    Timestamp since_wall;
    bool set(std::string text, const Clock& clock);  // true if it is news
  };
  // The pass over the table for the backlog's periods. In a ring it reads the table twice, as a file is read twice (lane.h).
  struct Pass {
    enum class Stage : uint8_t { reads_own_rows, sends_own_rows, awaits_peers, reads_all, sends_all };
    uint64_t number = 0;  // PeriodLedger::pass_number()
    Stage stage = Stage::reads_own_rows;
    Instant began{};
    TableCursor next{};
    uint64_t last_page = 0;
    std::map<uint64_t, TableCursor> pages{};  // where those of the second reading begin that have rows in the outbox
  };
  struct Lane {
    UplinkBacklog::TableLane of;
    Outbox outbox;
    Duties duties;
    std::optional<RouteTeller> teller{};  // of near
    Trouble blocked{}, mismatch{}, failing{};
    Instant blocked_until{}, check_at{}, poll_at{}, read_at{}, others_at{};
    bool wants_skip = false;
    bool is_round_due = false;
    Pass pass{};
    Trouble unreadable{};  // the table
    Instant pass_at{};
    TableRef matched{};  // the definition whose columns were last compared with the target's
    Instant match_at = kNever;
    std::vector<std::string> withheld{};  // the columns that the outbox's rows lack
    bool has_outdated_rows = false;       // they were taken before `matched`
    bool wants_misfit_match = false;
    std::string misfit_advice{};   // how to add the columns that the misfits need
    std::string create_refusal{};  // why the target did not create the table
    std::set<TableId> skipped{};   // dropped tables whose misfits an operator has given up
  };

  const Clock& clock() const { return backlog_->here().env.clock; }
  const UplinkSettings& settings() const { return backlog_->settings(); }
  void wake();
  Task<Instant> step();
  Task<Instant> serve(Lane& lane);
  bool is_checked(const Lane& lane) const;
  bool is_failing(const Lane& lane) const;
  Task<bool> connect();
  void note_link_failure(const Error& error);
  Task<void> check(Lane& lane);
  void block(Lane& lane, const std::string& why);
  Task<void> deliver(Lane& lane, Outbox::Selection selection);
  Task<void> ask_peers(Lane& lane, PlacementRef placement, Outbox::Selection selection);
  static std::vector<UplinkRow> take_skipped(Lane& lane);
  Task<void> finish(Lane& lane, Outbox::Outcome outcome);
  Task<void> set_aside(const std::vector<UplinkRow>& rows);

  // fleet/sender_rounds.cc
  void follow_tables();
  Instant next_round(Instant after) const;
  void follow_rounds();
  void prepare_turn(Lane& lane);
  Task<void> omit_known_tags(Lane& lane, Outbox::Exchange& exchange);
  bool is_within_budget();
  void count_wire_bytes();
  Duration retry_pause() const;
  Task<bool> read_slice(Lane& lane, PlacementRef placement, UplinkBacklog::Reading reading);
  Status take_slice_page(Lane& lane, const Placement* placement, const UplinkBacklog::Reading& reading,
                         const Memtable& memtable);

  // sender_intake.cc
  void take_near(Lane& lane, const Placement* placement);
  Status choose_teller(Lane& lane, const TableRef& written);
  Status take_change(Lane& lane, UplinkLane::Number number, Outbox::Room& room);
  UplinkBacklog::Reading next_reading(const Lane& lane, const Placement* placement) const;
  Task<bool> read_file(Lane& lane, PlacementRef placement);
  static Result<UplinkRow> row_of(RouteTeller& teller, const OwedChange& owed, Seconds now, uint64_t copy);
  void admit(Lane& lane, std::vector<UplinkRow> rows);
  void settle(Lane& lane, const std::vector<UplinkRow>& rows);
  void follow_outbox(Lane& lane);

  // sender_periods.cc
  Instant match_due_at(const Lane& lane) const;
  bool creates_table(const Lane& lane) const;
  Task<void> match_columns(Lane& lane);
  Task<void> match_misfits(Lane& lane);
  void log_added_columns(const Lane& lane, const std::vector<std::string>& added);
  void follow_missing_columns(Lane& lane);
  void retake_rows(Lane& lane);
  Task<bool> resend(Lane& lane, PlacementRef placement);
  Task<Status> read_page(Lane& lane, PlacementRef placement, Outbox::Room room);
  void follow_pass(Lane& lane);

  const std::shared_ptr<UplinkBacklog> backlog_;
  const std::unique_ptr<UplinkTarget> target_;
  std::vector<std::unique_ptr<Lane>> lanes_;
  KnownTags known_tags_;
  size_t turn_ = 0;
  Trouble link_;
  Instant dial_at_;
  Instant round_at_, last_round_;
  uint64_t tables_version_ = 0, counted_bytes_ = 0;
  Instant finishing_since_ = kNever;  // arrival of the oldest row that has left its outbox and has no receipt yet
  Duration backoff_, login_backoff_;
  const std::unique_ptr<Rng> rng_;
  bool is_stopping_ = false, is_woken_ = false;
  Event woken_, stopped_;
};

}  // namespace ringlet
