// A rate limit is one instant, which each message moves ahead. Sending stops while it is more than a burst away.
#include "core/features/alerts/courier.h"

#include <algorithm>

#include "core/base/checksum.h"

namespace ringlet::alerts {
namespace {

struct Rate {
  int64_t burst, seconds_each;
  Instant allowed_at(Instant rested) const { return rested - seconds((burst - 1) * seconds_each); }
  void charge(Instant& rested, Instant now) const {
    rested = std::min(std::max(rested, now) + seconds(seconds_each), now + seconds(burst * seconds_each));
  }
};
constexpr Rate kDestinationRate{60, 60}, kAlertRate{10, 600};
constexpr Duration kRepeatEvery = seconds(30), kResolvedRepeatedAfter = seconds(60),
                   kResolvedRepeatedFor = seconds(300);
constexpr size_t kAttemptsKept = 20, kRatedAlertsMax = 4 * kWaitingMax;
constexpr uint32_t kFailuresTolerated = 2, kContentTooLarge = 413;

uint64_t alert_hash(const Change& change) { return hash64(change.series, hash64(change.rule)); }

}  // namespace

void Courier::configure(Destination destination) {
  if (encode(destination) == encode(destination_)) return;
  destination_ = std::move(destination);
  retry_at_ = repeat_at_ = {};
  changes_max_ = kWaitingMax;
}

std::vector<ChangeRef> Courier::announced(std::span<const Rule> rules) const {
  std::vector<ChangeRef> firing;
  for (const Rule& rule : rules)
    if (std::ranges::count(rule.to, destination_.name) > 0)
      for (const auto& [series, alert] : ledger_.alerts(rule.id))
        if (alert.is_announced && alert.is(State::firing)) firing.push_back(alert.last);
  return firing;
}

void Courier::take_changes(const Situation& situation) {
  const Queue& queue = ledger_.queue(destination_.id);
  Instant allowed = kNever;
  for (const auto& [place, entry] : queue.waiting) {
    if (entry.revision > situation.released) continue;
    const auto rated = alerts_rested_at_.find(alert_hash(*entry.change));
    allowed = std::min(allowed, rated == alerts_rested_at_.end() ? Instant{} : kAlertRate.allowed_at(rated->second));
  }
  due_ = std::max(allowed, kDestinationRate.allowed_at(rested_at_));
  if (due_ > situation.now.running) return;
  for (const auto& [place, entry] : queue.waiting) {
    if (entry.revision > situation.released || places_.size() == changes_max_) continue;
    places_.push_back(place);
    message_.changes.push_back(entry.change);
  }
  reported_drops_ = queue.total().dropped;
  message_.dropped = reported_drops_ - std::min(reported_drops_, queue.reported_drops);
  message_.is_summary = message_.dropped > 0 || (failures_ > 0 && places_.size() > 1) || failures_ > kFailuresTolerated;
  message_.firing = announced(situation.rules);
}

void Courier::take_repeats(const Situation& situation) {
  const Instant now = situation.now.running;
  if (now >= repeat_at_) {
    std::vector<ChangeRef> all = announced(situation.rules);
    for (const ChangeRef& firing : all) resolved_.erase(alert_hash(*firing));
    std::erase_if(resolved_, [now](const auto& one) { return now > one.second.first + kResolvedRepeatedFor; });
    for (const auto& [hash, one] : resolved_)
      if (now >= one.first + kResolvedRepeatedAfter) all.push_back(one.second);
    repeat_count_ = all.size();
    if (repeated_ >= all.size()) repeated_ = 0;
    for (size_t i = repeated_; i < std::min(all.size(), repeated_ + changes_max_); ++i)
      message_.changes.push_back(all[i]);
    if (all.empty()) repeat_at_ = now + kRepeatEvery;
  }
  due_ = std::min(due_, repeat_at_);
}

std::optional<Request> Courier::next(const Situation& situation) {
  const Instant now = situation.now.running;
  due_ = is_sending_ || destination_.is_paused ? kNever : retry_at_;
  if (now < due_) return std::nullopt;
  message_ = {situation.node, situation.now.ms};
  if (destination_.format == Format::heartbeat) {
    due_ = std::max(repeat_at_, situation.is_healthy ? now : now + seconds(1));
    if (now < due_) return std::nullopt;
    repeat_at_ = now + millis(destination_.every_ms);
  } else {
    take_changes(situation);
    if (places_.empty() && destination_.format == Format::alertmanager) take_repeats(situation);
    if (message_.changes.empty()) return std::nullopt;
  }
  is_sending_ = true;
  due_ = kNever;
  return request_for(destination_, message_);
}

void Courier::charge(Instant now) {
  kDestinationRate.charge(rested_at_, now);
  std::erase_if(alerts_rested_at_, [now](const auto& one) { return one.second <= now; });
  std::set<uint64_t> charged;
  for (const ChangeRef& change : message_.changes) {
    const uint64_t hash = alert_hash(*change);
    if (charged.insert(hash).second && (alerts_rested_at_.size() < kRatedAlertsMax || alerts_rested_at_.contains(hash)))
      kAlertRate.charge(alerts_rested_at_[hash], now);
    resolved_.erase(hash);
    if (destination_.format == Format::alertmanager && change->state != State::firing && resolved_.size() < kWaitingMax)
      resolved_[hash] = {now, change};
  }
}

void Courier::finish(Attempt attempt, Instant now) {
  error_ = attempt.error;
  failures_ = error_.empty() ? 0 : failures_ + 1;
  if (failures_ > 0) {
    retry_at_ = now + seconds(std::min(60, 1 << std::min(failures_ - 1, 6u)));
    if (destination_.format == Format::heartbeat) retry_at_ = repeat_at_ = std::min(retry_at_, repeat_at_);
    if (attempt.status == kContentTooLarge) changes_max_ = std::max<size_t>(1, message_.changes.size() / 2);
  } else if (!places_.empty()) {
    ledger_.mark_delivered(destination_.id, places_, reported_drops_);
    charge(now);
  } else if (destination_.format == Format::alertmanager) {
    repeated_ += message_.changes.size();
    if (repeated_ >= repeat_count_) {
      repeated_ = 0;
      repeat_at_ = now + kRepeatEvery;
    }
  }
  attempt.changes = static_cast<uint32_t>(places_.size());
  add_attempt(std::move(attempt));
  is_sending_ = false;
  message_ = {};
  places_.clear();
}

void Courier::add_attempt(Attempt attempt) {
  if (attempt.error.empty()) {  // also of a test
    retry_at_ = {};
    error_.clear();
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
          attempts_};
}

std::string Courier::problem() const {
  if (failures_ <= kFailuresTolerated || error_.empty() || destination_.is_paused) return {};
  return destination_.name + ": " + error_;
}

}  // namespace ringlet::alerts
