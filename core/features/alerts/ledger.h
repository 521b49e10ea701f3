// Ledger: all that alerts must remember, which is the state of each alert and the changes that wait for each destination. Pure.
//
// Always holds
//   - ledgers can be merged in any order and any number of times. The later state of an alert wins, and the queues are united
//   - a change leaves a queue only by being counted as delivered or dropped
//   - the destinations share a limit on waiting changes. Beyond it the longest queue drops one, so each keeps kWaitingLeast
//   - each edit gets the next revision, so a page holds what was edited between two revisions. Pages go to the disk and to peers
//   - a change has a lower revision than the state that it led to, so nobody knows the state without the change
//
// Page: version 1, or 2 from format version 4 on, then items to the end. An item is its kind, the ID of its rule or queue, and its fields (ledger.cc).
#pragma once

#include <deque>

#include "core/env/clock.h"
#include "core/features/alerts/future_rows.h"
#include "core/features/alerts/queue.h"
#include "core/features/alerts/reported.h"
#include "core/features/alerts/status.h"

namespace ringlet::alerts {

inline constexpr const char* kRuleEndedReason = "the rule was removed or replaced";

struct Now {
  Instant running;
  int64_t ms = 0;          // by the wall clock
  bool is_trusted = true;  // matters only to active hours
};
inline Now now_on(const Clock& clock) { return {clock.now(), clock.wall().raw / 1000}; }

inline constexpr Id kHistoryQueue = 0;
inline constexpr size_t kWaitingMax = 1000, kHistoryWaitingMax = 5000, kPageItemsMax = 1000;
// It does not depend on memory, because what one node drops is dropped on all.
inline constexpr size_t kWaitingLeast = 32, kWaitingShared = kDestinationsLeast * kWaitingMax;

struct Alert {
  uint64_t stamp = 0, revision = 0;
  int64_t row_ms = kNoTime;   // rows up to this time have been evaluated
  bool is_announced = false;  // the last change that was not muted was to firing
  ChangeRef last{};           // null: it has never fired
  FutureRows future{};
  Reported reported{};
  int64_t silent_ms = 0;  // for at least so long, no row has followed `row_ms`
  int64_t sent_ms = 0;    // when it was announced or last repeated
  bool is(State state) const { return (last ? last->state : State::resolved) == state; }
  bool is_dormant() const { return is(State::firing) && last->is_dormant; }
  bool is_firing() const { return is(State::firing) && !last->is_dormant; }  // as users see it
  bool is_confirmed() const { return is(State::firing) && !last->is_unconfirmed; }
  bool is_unconfirmed() const { return is(State::firing) && last->is_unconfirmed; }
};
using AlertsBySeries = std::map<std::string, Alert, std::less<>>;

class Ledger {
 public:
  explicit Ledger(Id node) : node_(node) {}
  Ledger(const Ledger&) = delete;

  // From format version 4 on, the pages hold all members of alerts and changes.
  void extend() { is_extended_ = true; }
  bool is_extended() const { return is_extended_; }

  // Forgets all other rules and destinations, and ignores them from now on. Returns whether any of these is new.
  bool configure(const std::vector<Rule>& rules, const std::vector<Destination>& destinations);

  const AlertsBySeries& alerts(Id rule) const;
  const Alert& alert(Id rule, std::string_view series) const;  // a default one if there is none
  std::vector<ChangeRef> announced(Id rule) const;             // the firing alerts that destinations should know of
  const Queue& queue(Id id) const;
  size_t alert_count() const { return alert_count_; }
  size_t item_count() const;

  // Completes the change and queues it. Its text is what follows the series. Equal causes give equal keys on all nodes.
  void record(const Rule& rule, Change change, int64_t cause_ms, int64_t row_ms, int64_t now_ms,
              const FutureRows* future = nullptr);
  // Queues the start and the end of an excursion that is over, and leaves the alert's state as it is.
  void record_past(const Rule& rule, Change start, Change end, int64_t cause_ms, int64_t row_ms, int64_t now_ms);
  // Queues the change of a dormant alert, with a new time and a remark.
  void wake(const Rule& rule, const std::string& series, int64_t time_ms, std::string_view remark, int64_t now_ms);
  bool cut_reported(Id rule, const std::string& series, int64_t time_ms, int64_t now_ms);  // Reported::cut_at()
  void add_reported(Id rule, const std::string& series, int64_t first_ms, int64_t end_ms, int64_t now_ms);
  void remember_future(Id rule, const std::string& series, const FutureRows& future, int64_t now_ms);
  void remember_series(Id rule, const std::string& series, int64_t row_ms, int64_t now_ms);
  void remember_silence(Id rule, const std::string& series, int64_t silent_ms, int64_t row_ms, const FutureRows& future,
                        int64_t now_ms);
  void announce_due(const Rule& rule, int64_t now_ms,
                    bool may_remind = true);  // reminders, and what a mute has held back
  uint64_t dismiss(const Rule& rule, const std::optional<std::string>& series, int64_t now_ms, const Tags& tags = {},
                   const char* reason = "dismissed by an operator");
  void end_rule(Rule rule, int64_t now_ms);  // dismisses its alerts; call it before configure() forgets them
  // New destinations get the alerts that the others know of, and former ones get their ends, also while the rule is muted.
  void change_destinations(const Rule& former, const Rule& rule, int64_t now_ms);
  void forget_ended(const Rule& rule, int64_t before_ms);
  void mark_delivered(Id queue, std::span<const Queue::Place> places, uint64_t reported_drops = 0);
  void mark_dropped(Id queue, Queue::Place place);

  uint64_t revision() const { return revision_; }
  struct Page {
    Bytes bytes{};
    uint64_t through = 0;
  };
  Page page_after(uint64_t revision) const;
  Status merge(BytesView page);

 private:
  struct Item;
  static void item_fields(Fields& f, Item& item, bool is_extended);
  struct Edit {  // outdated if the alert has another revision
    uint64_t revision = 0;
    Id rule = 0;
    const AlertsBySeries::value_type* entry = nullptr;
    bool is_outdated() const { return entry->second.revision != revision; }
  };
  std::vector<Edit> edits_after(uint64_t revision) const;  // at most a page of them
  void note_edit(Id rule, AlertsBySeries::value_type& entry);
  uint64_t page_end(uint64_t after) const;
  uint64_t next_stamp(int64_t now_ms);
  void put(Id rule, const std::string& series, Alert alert);
  void announce(const Rule& rule, Alert& alert, int64_t now_ms);
  void remind(const Rule& rule, Alert& alert, int64_t now_ms);
  void send(const Rule& rule, uint64_t stamp, const ChangeRef& change);
  void add_waiting(Id id, Queue::Place place, const ChangeRef& change);
  void enqueue(Id id, uint64_t stamp, const ChangeRef& change);  // each change of a queue needs a new stamp

  const Id node_;
  uint64_t stamp_ = 0;  // the highest one seen; about the time in microseconds
  uint64_t revision_ = 0;
  size_t alert_count_ = 0;
  size_t waiting_bound_ = 0;  // no more changes than this wait for all destinations
  std::map<Id, AlertsBySeries> rules_;
  std::deque<Edit> edits_;  // by revision, so that a page costs the same with a million alerts
  bool is_extended_ = false;
  std::map<Id, Queue> queues_;
  std::map<std::string, Id> queue_ids_;
};

}  // namespace ringlet::alerts
