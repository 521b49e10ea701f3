// A rate limit is one instant, which each message moves ahead. Sending stops while it is more than a burst away.
#include "core/features/alerts/courier.h"

#include <algorithm>
#include <cstdlib>

#include "core/base/checksum.h"
#include "core/features/alerts/body_template.h"

namespace ringlet::alerts {
namespace {

struct Rate {
  int64_t burst, seconds_each;
  Instant allowed_at(Instant rested) const { return rested - seconds((burst - 1) * seconds_each); }
  void charge(Instant& rested, Instant now) const {
    rested = std::min(std::max(rested, now) + seconds(seconds_each), now + seconds(burst * seconds_each));
  }
};
// A rule gets less than the destination allows, which leaves room for the others.
constexpr Rate kDestinationRate{60, 60}, kRuleRate{45, 80}, kAlertRate{10, 600};
constexpr Duration kRepeatEvery = seconds(30), kDeferFor = seconds(300);
constexpr size_t kAttemptsKept = 20, kRatedAlertsMax = 4 * kWaitingMax, kFiringListedMax = 15, kDeferredMax = 16;
constexpr uint32_t kFailuresTolerated = 2, kQuickRetriesMax = 60, kRetrySecondsMax = 60, kDeferralsMax = 12;
constexpr uint32_t kDoubtfulPassesMax = 3;

// A firewall's filter or a receiver's bug gives these for one message, but a revoked token or an outage for all.
bool is_ambiguous_status(uint32_t status) { return status == 403 || status == 406 || status == 500; }

std::vector<ChangeRef> changes_in(const Batcher::Batch& batch) {
  std::vector<ChangeRef> changes;
  for (const auto& [place, change] : batch) changes.push_back(change);
  return changes;
}

}  // namespace

void Courier::configure(Destination destination) {
  if (encode(destination) == encode(destination_)) return;
  destination_ = std::move(destination);
  retry_at_ = repeat_at_ = {};
  batcher_ = {};
  deferred_.clear();
  receiver_time_.reset();
  held_.set_hold(millis(destination_.hold_ms));
  is_outdated_ = is_sending_;
  if (failures_ == 0) problem_.clear();
}

std::vector<ChangeRef> Courier::announced(const Rule& rule) const {
  return std::ranges::count(rule.to, destination_.name) > 0 ? ledger_.announced(rule.id) : std::vector<ChangeRef>();
}

// A Date has whole seconds and takes time to arrive, so a small difference means none.
int64_t Courier::receiver_ahead_ms(Now now) const {
  if (!receiver_time_) return 0;
  const int64_t ahead = receiver_time_->ms + (now.running - receiver_time_->running).nanos / millis(1).nanos - now.ms;
  return std::abs(ahead) < 3000 ? 0 : ahead;
}

bool Courier::note_date(const Reply& reply, Instant now) {
  if (reply.date_ms == 0 || destination_.format != Format::alertmanager) return false;
  const bool is_news = !receiver_time_ || receiver_ahead_ms({now, reply.date_ms}) != 0;
  receiver_time_ = {now, reply.date_ms};
  return is_news;
}

Instant Courier::allowed_at(const Batcher::Batch& candidates) const {
  const auto by = [](const Rate& rate, const std::map<uint64_t, Instant>& rested_at, uint64_t hash) {
    const auto rated = rested_at.find(hash);
    return rated == rested_at.end() ? Instant{} : rate.allowed_at(rated->second);
  };
  Instant allowed = kNever;
  for (const auto& [place, change] : candidates)
    allowed = std::min(allowed, std::max(by(kAlertRate, alerts_rested_at_, alert_hash(*change)),
                                         by(kRuleRate, rules_rested_at_, hash64(change->rule))));
  return std::max(allowed, kDestinationRate.allowed_at(rested_at_));
}

void Courier::take_changes(const Situation& situation) {
  const Queue& queue = ledger_.queue(destination_.id);
  const Batcher::Batch candidates = batcher_.candidates(queue, situation.released);
  has_gaps_ = has_gaps_ && !queue.waiting.empty();
  due_ = allowed_at(candidates);
  if (candidates.empty()) return;
  if (due_ > situation.now.running) return batcher_.note_rate_limited();
  const bool is_alertmanager = destination_.format == Format::alertmanager;
  batch_ = batcher_.choose(candidates, is_alertmanager ? kWaitingMax : kRulesPerMessage,
                           describes_one_change(destination_.body_template) ? 1 : kWaitingMax);
  message_.changes = changes_in(batch_);
  message_.is_summary = batcher_.is_behind() && batch_.size() < candidates.size();
  reported_drops_ = queue.total().dropped;
  message_.dropped = reported_drops_ - std::min(reported_drops_, queue.reported_drops);
  if (is_alertmanager)
    message_.changes = held_.to_send(message_.changes, situation.now.running);
  else
    summarize(situation.rules);
}

void Courier::summarize(std::span<const Rule> rules) {
  has_gaps_ = has_gaps_ || message_.dropped > 0;
  if (batch_.size() == 1 && batcher_.was_rejected(batch_.begin()->first)) return;  // it is sent as short as it can be
  message_.is_summary |=
      has_gaps_ || batcher_.has_rejected() || failures_ > (batch_.size() > 1 ? 0 : kFailuresTolerated);
  if (!message_.is_summary && batch_.size() == 1) return;
  // After a rejection, a firing alert's line may be its cause.
  const size_t listed = message_.dropped > 0 && batcher_.size_max() == kWaitingMax ? kFiringListedMax : 0;
  for (const Rule& rule : rules)
    for (const ChangeRef& firing : announced(rule))
      if (++message_.firing_by_rule[rule.name] <= listed) message_.firing.push_back(firing);
}

void Courier::take_repeats(const Situation& situation) {
  const Instant now = situation.now.running;
  if (now >= std::min(repeat_at_, held_.next_end())) {
    std::vector<ChangeRef> all;
    for (const Rule& rule : situation.rules)
      for (ChangeRef& firing : announced(rule)) all.push_back(std::move(firing));
    held_.add_repeats(all, now);
    repeat_count_ = all.size();
    if (repeated_ >= all.size()) repeated_ = 0;
    for (size_t i = repeated_; i < std::min(all.size(), repeated_ + batcher_.size_max()); ++i)
      message_.changes.push_back(all[i]);
    repeat_at_ = all.empty() ? now + kRepeatEvery : now;
  }
  due_ = std::min({due_, repeat_at_, held_.next_end()});
}

std::optional<Request> Courier::take_deferred(Instant now) {
  if (deferred_.empty()) return std::nullopt;
  due_ = std::min(due_, deferred_.front().due);
  if (now < deferred_.front().due) return std::nullopt;
  mail_ = std::move(deferred_.front());
  deferred_.pop_front();
  is_sending_ = true;
  due_ = kNever;
  return mail_.request;
}

std::optional<Request> Courier::next(const Situation& situation) {
  const Instant now = situation.now.running;
  due_ = is_sending_ || destination_.is_paused ? kNever : retry_at_;
  if (now < due_) return std::nullopt;
  message_ = {
      .origin = situation.origin, .now_ms = situation.now.ms, .receiver_ahead_ms = receiver_ahead_ms(situation.now)};
  if (destination_.format == Format::heartbeat) {
    due_ = std::max(repeat_at_, situation.is_healthy ? now : now + seconds(1));
    if (now < due_) return std::nullopt;
    repeat_at_ = now + millis(destination_.every_ms);
  } else {
    take_changes(situation);
    if (destination_.format == Format::alertmanager) {
      // Alerts that are not repeated expire, so retries of a rejected change must leave turns for the repeats.
      if (batch_.size() == 1 && batcher_.was_rejected(batch_.begin()->first) && now >= repeat_at_ &&
          failures_ % 2 == 0) {
        batch_.clear();
        message_.changes.clear();
      }
      if (batch_.empty()) take_repeats(situation);
    }
    if (message_.changes.empty()) return take_deferred(now);
  }
  is_sending_ = true;
  due_ = kNever;
  Request request = request_for(destination_, message_);
  if (destination_.format == Format::email) mail_ = {request};
  return request;
}

Request Courier::test_request(const Origin& origin, Now now) const {
  Message message = test_message(destination_, origin, now.ms);
  message.receiver_ahead_ms = receiver_ahead_ms(now);
  return request_for(destination_, message);
}

void Courier::charge(Instant now) {
  kDestinationRate.charge(rested_at_, now);
  for (auto* rested_at : {&rules_rested_at_, &alerts_rested_at_})
    std::erase_if(*rested_at, [now](const auto& one) { return one.second <= now; });
  std::set<uint64_t> charged;
  for (const auto& [place, change] : batch_) {
    const uint64_t rule = hash64(change->rule), alert = alert_hash(*change);
    if (charged.insert(rule).second) kRuleRate.charge(rules_rested_at_[rule], now);
    if (charged.insert(alert).second &&
        (alerts_rested_at_.size() < kRatedAlertsMax || alerts_rested_at_.contains(alert)))
      kAlertRate.charge(alerts_rested_at_[alert], now);
  }
}

void Courier::pass_repeats(Instant now) {
  repeated_ += message_.changes.size();
  if (destination_.format != Format::alertmanager || repeated_ < repeat_count_) return;
  repeated_ = 0;
  repeat_at_ = now + kRepeatEvery;
}

void Courier::on_accepted(Instant now) {
  failures_ = 0;
  batcher_.grow();
  if (batch_.empty()) return pass_repeats(now);
  std::vector<Queue::Place> places;
  for (const auto& [place, change] : batch_) places.push_back(place);
  ledger_.mark_delivered(destination_.id, places, reported_drops_);
  for (const Queue::Place& place : batcher_.note_accepted(batch_)) ledger_.mark_dropped(destination_.id, place);
  if (destination_.format == Format::alertmanager) held_.note_delivered(changes_in(batch_), now);
  charge(now);
}

void Courier::back_off(Instant now) {
  retry_at_ = now + seconds(std::min(kRetrySecondsMax, 1U << std::min(failures_++, 6U)));
  if (destination_.format == Format::heartbeat) retry_at_ = repeat_at_ = std::min(retry_at_, repeat_at_);
}

bool Courier::suspects_content(uint32_t status, const Reply& reply) const {
  if (rejects_content(status, destination_.format)) return true;
  const bool persists = failures_ > kFailuresTolerated || batcher_.size_max() < kWaitingMax;
  return is_ambiguous_status(status) && reply.retry_after_s == 0 && persists;
}

void Courier::on_rejected(uint32_t status, Instant now) {
  const size_t size = std::max(batch_.size(), message_.changes.size());
  batcher_.shrink(size);
  if (size > 1) return;
  if (batch_.empty()) {
    back_off(now);
    return pass_repeats(now);
  }
  const auto& [place, change] = *batch_.begin();
  const bool is_first_time = !batcher_.was_rejected(place);
  // A mail server has the same codes for spam and for an exhausted quota.
  const bool is_doubtful = is_ambiguous_status(status) || destination_.format == Format::email;
  if (batcher_.note_rejected_alone(place, *change, is_doubtful ? kDoubtfulPassesMax : 1))
    return ledger_.mark_dropped(destination_.id, place);
  back_off(now);
  if (is_first_time && failures_ <= kQuickRetriesMax) retry_at_ = now + seconds(1);
}

void Courier::defer(Recipients recipients, Instant now) {
  if (recipients == 0 || is_outdated_ || ++mail_.attempts > kDeferralsMax) return;
  mail_.request.only = recipients;
  mail_.due = now + kDeferFor;
  deferred_.push_back(std::move(mail_));
  if (deferred_.size() > kDeferredMax) deferred_.pop_front();
}

void Courier::finish(Attempt attempt, Instant now, const Reply& reply) {
  MUST(is_sending_);
  const bool is_accepted = attempt.status / 100 == 2, was_deferred = mail_.attempts > 0;
  const bool may_blame_clock = note_date(reply, now) && failures_ == 0;
  defer(is_accepted ? reply.deferred : mail_.request.only, now);
  if (is_accepted) {
    on_accepted(now);
  } else if (!was_deferred && !is_outdated_) {
    if (suspects_content(attempt.status, reply) && !may_blame_clock)
      on_rejected(attempt.status, now);
    else
      back_off(now);
    retry_at_ = std::max(retry_at_, now + seconds(reply.retry_after_s));
  }
  const bool is_slow = reply.retry_after_s > kRetrySecondsMax || attempt.took_ms > int64_t{kRetrySecondsMax} * 1000;
  if (is_accepted || failures_ > kFailuresTolerated || is_slow) problem_ = attempt.error;
  attempt.error = with_reason(std::move(attempt.error), reply);
  attempt.changes = static_cast<uint32_t>(batch_.size());
  add_attempt(std::move(attempt));
  is_sending_ = is_outdated_ = false;
  message_ = {};
  mail_ = {};
  batch_.clear();
}

void Courier::add_attempt(Attempt attempt) {
  if (attempt.error.empty()) {  // also of a test
    retry_at_ = {};
    problem_.clear();
  }
  attempts_.insert(attempts_.begin(), std::move(attempt));
  if (attempts_.size() > kAttemptsKept) attempts_.pop_back();
}

DestinationStatus Courier::status() const {
  const Queue& queue = ledger_.queue(destination_.id);
  const Destination& to = destination_;
  return {to.name,
          masked_url(to.url),
          to.format,
          to.every_ms,
          to.is_paused,
          queue.waiting.size(),
          queue.total().delivered,
          queue.total().dropped,
          attempts_,
          to.addressing,
          to.hold_ms,
          to.accepts_any_2xx};
}

std::string Courier::problem() const {
  if (problem_.empty() || destination_.is_paused) return {};
  return destination_.name + ": " + problem_;
}

}  // namespace ringlet::alerts
