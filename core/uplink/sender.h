// UplinkSender: takes one shard's backlog to the uplink's target, table by table, until each row is settled.
//
//   backlog: near, files -> outbox -> receipts of the ring's nodes -> target -> receipt, and settled in the backlog
//
// Always holds
//   - a row is settled only when the target has acknowledged it, a node has a receipt for it, or it was set aside and counted
//   - an exchange holds rows of one table, so a table that fails does not stop the others
//   - the target is dialed again after 1 s, doubling to 60 s; the first success ends that
//   - after stop() it does not touch the backlog, so the next sender can start while this one still waits for its connection
// Everything runs on the shard's executor, except that files are read and written on the background executor.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/uplink/backlog.h"
#include "core/uplink/outbox.h"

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
  struct Lane {
    UplinkBacklog::TableLane of;
    uint64_t bit;  // in UplinkShared::accepted_tables
    Outbox outbox;
    Duties duties;
    std::optional<RouteTeller> teller{};  // of near
    Trouble blocked{}, mismatch{}, failing{};
    Instant blocked_until{}, check_at{}, poll_at{}, read_at{}, others_at{};
    bool wants_skip = false;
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
  Task<void> finish(Lane& lane, Outbox::Outcome outcome);
  Task<void> set_aside(const std::vector<UplinkRow>& rows);

  // sender_intake.cc
  void take_near(Lane& lane, const Placement* placement);
  Status take_change(Lane& lane, UplinkLane::Number number, Outbox::Room& room);
  UplinkBacklog::Reading next_reading(const Lane& lane, const Placement* placement) const;
  Task<bool> read_file(Lane& lane, PlacementRef placement);
  void settle(Lane& lane, const std::vector<UplinkRow>& rows);
  void follow_outbox(Lane& lane);

  const std::shared_ptr<UplinkBacklog> backlog_;
  const std::unique_ptr<UplinkTarget> target_;
  std::vector<std::unique_ptr<Lane>> lanes_;
  size_t turn_ = 0;
  Trouble link_;
  Instant dial_at_;
  Instant finishing_since_ = kNever;  // arrival of the oldest row that has left its outbox and has no receipt yet
  Duration backoff_;
  const std::unique_ptr<Rng> rng_;
  bool is_stopping_ = false, is_woken_ = false;
  Event woken_, stopped_;
};

}  // namespace ringlet
