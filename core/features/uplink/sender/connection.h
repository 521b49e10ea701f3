// UplinkConnection: one shard's connection to the target, and when it may be used.
//
// Always holds
//   - after a failure it waits 1 s, doubling to 60 s, or as long as the target asks; the first answer ends that
//   - a site whose login is rejected waits 10 to 90 minutes, and a node that has used its share of the month's bytes does not connect
#pragma once

#include <memory>
#include <string>

#include "core/features/uplink/backlog/account.h"
#include "core/features/uplink/scheduler/known_tags.h"

namespace ringlet {

// A lasting reason why rows do not get through.
struct UplinkProblem {
  std::string why;  // empty: there is none
  Instant since;
  Timestamp since_wall;
  explicit operator bool() const { return !why.empty(); }
  bool set(std::string text, const Clock& clock);  // true if the text is new
  UplinkReport report(std::string text, bool needs_operator, Instant now) const;
};

class UplinkConnection {
 public:
  UplinkConnection(UplinkAccount& account, std::unique_ptr<UplinkTarget> target);

  UplinkTarget& target() const { return *target_; }
  KnownTags& known_tags() { return known_tags_; }
  RequestWindow& window() { return window_; }
  const bool& is_stopped() const { return is_stopped_; }
  bool is_failing() const { return static_cast<bool>(problem_); }
  Instant ready_at() const { return ready_at_; }
  Duration retry_pause() const;  // for a table or a row that the target did not take

  Task<bool> connect();
  Task<void> probe();  // while nothing is due, only connecting can show that the problem is over
  void note_answer();
  void note_failure(const Error& error);
  Task<void> limit_rate(Instant began, uint64_t bytes);
  void count_wire_bytes();
  void retry_now() { ready_at_ = {}; }
  void stop();
  void add_to(UplinkReport& report) const;

 private:
  UplinkAccount& account_;
  const std::unique_ptr<UplinkTarget> target_;
  const std::unique_ptr<Rng> rng_;
  KnownTags known_tags_;
  RequestWindow window_;
  UplinkProblem problem_;
  Instant ready_at_;
  Duration backoff_, login_backoff_;
  uint64_t counted_bytes_ = 0;
  bool needs_operator_ = false, is_stopped_ = false;
  Event stopped_;
};

}  // namespace ringlet
