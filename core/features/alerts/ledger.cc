// Stamps order the changes of all nodes, and revisions order the edits of this ledger.
#include "core/features/alerts/ledger.h"

#include <algorithm>
#include <functional>
#include <tuple>

namespace ringlet::alerts {
namespace {

void change_fields(Fields& f, ChangeRef& shared, bool is_extended) {
  if (f.is_reading()) shared = std::make_shared<Change>();
  auto& change = const_cast<Change&>(*shared);
  f(change.key, change.rule, change.series, change.time_ms, change.since_ms, change.text, change.is_muted);
  f.choice(change.state, State::dismissed);
  real_field(f, change.value);
  if (is_extended) f.flags({&change.is_past, &change.is_unconfirmed, &change.is_reminder, &change.is_dormant});
}

// `salt` distinguishes changes with the same cause.
ChangeRef completed(const Rule& rule, Change change, int64_t cause_ms, const std::string& salt, int64_t now_ms) {
  const std::string state = name_of(change.state);
  change.key = key_of(std::to_string(rule.id) + state + std::to_string(cause_ms) + (change.is_unconfirmed ? '?' : ' ') +
                      change.series + salt);
  change.rule = rule.name;
  const std::string series = change.series.size() > 240 ? one_line(change.series, 200) : change.series;
  change.text = '[' + state + "] " + rule.name + (series.empty() ? "" : " ") + series + ": " + change.text;
  if (change.is_past) change.text += kPastRemark;
  if (change.is_unconfirmed && !change.text.ends_with(kDelayedRemark)) change.text += kUnconfirmedRemark;
  change.text.shrink_to_fit();
  change.is_muted = rule.is_muted(now_ms, change.series);
  return std::make_shared<Change>(std::move(change));
}

size_t capacity_of(Id queue) { return queue == kHistoryQueue ? kHistoryWaitingMax : kWaitingMax; }

}  // namespace

struct Ledger::Item {
  enum class Kind : uint8_t { progress, waiting, series, alert };
  Kind kind = Kind::progress;
  Id id = 0;
  Queue::Counts counts{};
  Queue::Place place{};
  std::string series{};
  Alert alert{};  // `last` is also the change that waits
};

void Ledger::item_fields(Fields& f, Item& item, bool is_extended) {
  f.choice(item.kind, Item::Kind::alert);
  f(item.id);
  if (item.kind == Item::Kind::progress) return f(item.counts);
  if (item.kind == Item::Kind::waiting)
    f(item.place);
  else
    f(item.alert.stamp, item.alert.row_ms, item.alert.is_announced, item.alert.future);
  if (item.kind == Item::Kind::series)
    f(item.series);
  else
    change_fields(f, item.alert.last, is_extended);
  if (item.kind == Item::Kind::waiting) return;
  if (is_extended) return f(item.alert.reported, item.alert.silent_ms, item.alert.sent_ms);
  if (!f.is_reading() || !item.alert.last) return;
  item.alert.reported = Reported::all_through(item.alert.row_ms);
  if (item.alert.is(State::firing)) item.alert.reported.open_ms = item.alert.row_ms;
}

bool Ledger::configure(const std::vector<Rule>& rules, const std::vector<Destination>& destinations) {
  auto old_rules = std::exchange(rules_, {});
  auto old_queues = std::exchange(queues_, {});
  const size_t known = old_rules.size() + old_queues.size();
  alert_count_ = 0;
  for (const Rule& rule : rules) alert_count_ += (rules_[rule.id] = std::move(old_rules[rule.id])).size();
  std::erase_if(edits_, [this](const Edit& edit) { return !rules_.contains(edit.rule); });
  queue_ids_ = {{"", kHistoryQueue}};
  for (const Destination& destination : destinations)
    if (destination.format != Format::heartbeat) queue_ids_[destination.name] = destination.id;
  for (const auto& [name, id] : queue_ids_) queues_[id] = std::move(old_queues[id]);
  return old_rules.size() + old_queues.size() > known;
}

const AlertsBySeries& Ledger::alerts(Id rule) const {
  static const AlertsBySeries none;
  const auto found = rules_.find(rule);
  return found == rules_.end() ? none : found->second;
}

const Alert& Ledger::alert(Id rule, std::string_view series) const {
  static const Alert none;
  const AlertsBySeries& all = alerts(rule);
  const auto found = all.find(series);
  return found == all.end() ? none : found->second;
}

const Queue& Ledger::queue(Id id) const {
  static const Queue none;
  const auto found = queues_.find(id);
  return found == queues_.end() ? none : found->second;
}

size_t Ledger::item_count() const {
  size_t count = alert_count_;
  for (const auto& [id, queue] : queues_) count += queue.waiting.size();
  return count;
}

uint64_t Ledger::next_stamp(int64_t now_ms) {
  return stamp_ = std::max(stamp_ + 1, static_cast<uint64_t>(std::max<int64_t>(now_ms, 0)) * 1000);
}

void Ledger::put(Id rule, const std::string& series, Alert alert) {
  if (!rules_.contains(rule)) return;
  const auto [entry, is_new] = rules_[rule].insert_or_assign(series, std::move(alert));
  alert_count_ += is_new ? 1 : 0;
  note_edit(rule, *entry);
}

void Ledger::note_edit(Id rule, AlertsBySeries::value_type& entry) {
  entry.second.revision = ++revision_;
  edits_.push_back({revision_, rule, &entry});
  if (edits_.size() > alert_count_ + alert_count_ / 4 + kPageItemsMax)
    std::erase_if(edits_, std::mem_fn(&Edit::is_outdated));
}

std::vector<Ledger::Edit> Ledger::edits_after(uint64_t revision) const {
  std::vector<Edit> found;
  auto edit = std::ranges::upper_bound(edits_, revision, {}, &Edit::revision);
  for (; edit != edits_.end() && found.size() < kPageItemsMax; ++edit)
    if (!edit->is_outdated()) found.push_back(*edit);
  return found;
}

void Ledger::enqueue(Id id, uint64_t stamp, const ChangeRef& change) {
  if (!queues_.contains(id)) return;
  add_waiting(id, {stamp, queues_[id].lane_for(node_, change->rule)}, change);
}

void Ledger::add_waiting(Id id, Queue::Place place, const ChangeRef& change) {
  queues_[id].add(place, change, capacity_of(id), revision_);
  const size_t most = kWaitingShared + (kWaitingLeast * queues_.size());
  if (id == kHistoryQueue || ++waiting_bound_ <= most) return;
  Queue* longest = &queues_[id];
  waiting_bound_ = 0;
  for (auto& [other, queue] : queues_) {
    if (other == kHistoryQueue) continue;
    waiting_bound_ += queue.waiting.size();
    if (queue.waiting.size() > longest->waiting.size()) longest = &queue;
  }
  if (waiting_bound_ > most && longest->waiting.size() > kWaitingLeast) longest->drop_one(revision_);
}

void Ledger::mark_delivered(Id id, std::span<const Queue::Place> places, uint64_t reported_drops) {
  if (!queues_.contains(id)) return;
  Queue& queue = queues_[id];
  for (const Queue::Place& place : places) queue.settle(place, Queue::Outcome::delivered, revision_);
  queue.reported_drops = std::max(queue.reported_drops, reported_drops);
}

void Ledger::mark_dropped(Id id, Queue::Place place) {
  if (queues_.contains(id)) queues_[id].settle(place, Queue::Outcome::dropped, revision_);
}

std::vector<ChangeRef> Ledger::announced(Id rule) const {
  std::vector<ChangeRef> firing;
  for (const auto& [series, alert] : alerts(rule))
    if (alert.is_announced && alert.is(State::firing)) firing.push_back(alert.last);
  return firing;
}

void Ledger::send(const Rule& rule, uint64_t stamp, const ChangeRef& change) {
  for (const std::string& name : rule.to)
    if (queue_ids_.contains(name)) enqueue(queue_ids_[name], stamp, change);
}

void Ledger::announce(const Rule& rule, Alert& alert, int64_t now_ms) {
  alert.is_announced = alert.is(State::firing);
  alert.sent_ms = now_ms;
  send(rule, alert.stamp, alert.last);
}

void Ledger::record(const Rule& rule, Change change, int64_t cause_ms, int64_t row_ms, int64_t now_ms,
                    const FutureRows* future) {
  if (!rules_.contains(rule.id)) return;
  Alert next = alert(rule.id, change.series);
  // Rows within one millisecond, and a clock that stands behind, can give several changes the same cause.
  // Otherwise a breach has one key, whether it fires at once, is confirmed later, or is a past event.
  const bool is_breach = rule.has_limit() && change.state == State::firing && !change.is_unconfirmed;
  const bool repeats = next.last && (cause_ms <= next.row_ms || next.future.ends_at(cause_ms)) &&
                       (!is_breach || !is_extended_ || next.reported.overlaps(cause_ms, cause_ms));
  const bool confirms = next.is_unconfirmed() && change.state == State::firing;
  if (confirms && !next.is_dormant()) change.text += " (now confirmed)";
  change.since_ms = next.is(State::firing) ? next.last->since_ms : change.time_ms;
  if (next.is_unconfirmed() && change.state == State::dismissed) next.reported.open_ms = change.since_ms - rule.for_ms;
  if (next.reported.open_ms != kNoTime) next.reported.add(std::exchange(next.reported.open_ms, kNoTime), cause_ms);
  next.stamp = next_stamp(now_ms);
  next.row_ms = row_ms;
  next.silent_ms = 0;
  if (future != nullptr) next.future = *future;
  next.last = completed(rule, std::move(change), cause_ms, repeats ? next.last->key : "", now_ms);
  if (next.is_confirmed() && rule.has_limit()) next.reported.open_ms = cause_ms;
  if (!next.last->is_dormant) {
    enqueue(kHistoryQueue, next.stamp, next.last);
    if (!next.last->is_muted && (confirms || next.is_announced != next.is(State::firing))) announce(rule, next, now_ms);
  }
  put(rule.id, next.last->series, next);
}

void Ledger::wake(const Rule& rule, const std::string& series, int64_t time_ms, std::string_view remark,
                  int64_t now_ms) {
  Alert next = alert(rule.id, series);
  MUST(next.is_dormant());
  auto change = std::make_shared<Change>(*next.last);
  change->is_dormant = false;
  change->is_muted = rule.is_muted(now_ms, series);
  change->time_ms = time_ms;
  size_t end = change->text.size();  // the history finds these remarks at the end
  for (const std::string_view last : {kUnconfirmedRemark, kDelayedRemark})
    if (change->is_unconfirmed && change->text.ends_with(last)) end -= last.size();
  change->text.insert(end, remark);
  next.last = std::move(change);
  next.stamp = next_stamp(now_ms);
  enqueue(kHistoryQueue, next.stamp, next.last);
  if (!next.last->is_muted) announce(rule, next, now_ms);
  put(rule.id, series, std::move(next));
}

void Ledger::record_past(const Rule& rule, Change start, Change end, int64_t cause_ms, int64_t row_ms, int64_t now_ms) {
  MUST(is_extended_ && start.series == end.series);
  if (!rules_.contains(rule.id)) return;
  Alert next = alert(rule.id, start.series);
  if (!start.is_unconfirmed) next.reported.add(cause_ms, end.time_ms);  // otherwise it may still be confirmed
  next.row_ms = row_ms;
  for (Change* change : {&start, &end}) {
    change->is_past = true;
    change->since_ms = start.time_ms;
    const ChangeRef made = completed(rule, *change, change == &start ? cause_ms : end.time_ms, "", now_ms);
    next.stamp = next_stamp(now_ms);
    enqueue(kHistoryQueue, next.stamp, made);
    if (!made->is_muted) send(rule, next.stamp, made);
  }
  put(rule.id, start.series, std::move(next));
}

bool Ledger::cut_reported(Id rule, const std::string& series, int64_t time_ms, int64_t now_ms) {
  if (!alert(rule, series).reported.overlaps(time_ms, time_ms)) return false;
  auto& entry = *rules_[rule].find(series);
  if (!entry.second.reported.cut_at(time_ms)) return false;
  entry.second.stamp = next_stamp(now_ms);
  note_edit(rule, entry);
  return true;
}

void Ledger::add_reported(Id rule, const std::string& series, int64_t first_ms, int64_t end_ms, int64_t now_ms) {
  MUST(is_extended_);
  Alert next = alert(rule, series);
  next.stamp = next_stamp(now_ms);
  next.reported.add(first_ms, end_ms);
  put(rule, series, std::move(next));
}

void Ledger::remember_future(Id rule, const std::string& series, const FutureRows& future, int64_t now_ms) {
  MUST(is_extended_);
  Alert next = alert(rule, series);
  next.stamp = next_stamp(now_ms);
  next.future = future;
  put(rule, series, std::move(next));
}

// The first sight of a series has no stamp, so that it never replaces what another node knows.
void Ledger::remember_series(Id rule, const std::string& series, int64_t row_ms, int64_t now_ms) {
  const Alert& known = alert(rule, series);
  if (known.revision == 0) return put(rule, series, {.row_ms = row_ms});
  if (known.is(State::dismissed) && !known.is_announced)
    put(rule, series, {.stamp = next_stamp(now_ms), .row_ms = row_ms, .future = known.future});
  else if (known.silent_ms != 0)
    remember_silence(rule, series, 0, row_ms, known.future, now_ms);
}

void Ledger::remember_silence(Id rule, const std::string& series, int64_t silent_ms, int64_t row_ms,
                              const FutureRows& future, int64_t now_ms) {
  Alert next = alert(rule, series);
  next.stamp = next_stamp(now_ms);
  next.silent_ms = silent_ms;
  next.row_ms = row_ms;
  next.future = future;
  put(rule, series, std::move(next));
}

void Ledger::announce_due(const Rule& rule, int64_t now_ms, bool may_remind) {
  if (rule.is_muted(now_ms) || !rules_.contains(rule.id)) return;
  for (auto& entry : rules_[rule.id]) {
    Alert& alert = entry.second;
    if (alert.is_dormant()) continue;
    const bool was_held = alert.last && alert.is_announced != alert.is(State::firing);
    // The nearest pass counts, and a clock that is set back must not end the reminders.
    const int64_t pause_ms = rule.remind_ms - std::min(rule.remind_ms, rule.every_ms) / 2;
    const bool is_reminder_due = may_remind && rule.remind_ms != 0 && alert.is(State::firing) &&
                                 (alert.sent_ms <= now_ms - pause_ms || alert.sent_ms > now_ms + rule.remind_ms);
    if ((!was_held && !is_reminder_due) || rule.is_muted(now_ms, entry.first)) continue;
    if (was_held) {
      alert.stamp = next_stamp(now_ms);
      announce(rule, alert, now_ms);
    } else {
      remind(rule, alert, now_ms);
    }
    note_edit(rule.id, entry);
  }
}

// A destination that is behind gets no reminder, so that reminders never pile up or push a change out of its queue.
void Ledger::remind(const Rule& rule, Alert& alert, int64_t now_ms) {
  auto reminder = std::make_shared<Change>(*alert.last);
  reminder->key = key_of(reminder->key + std::to_string(std::exchange(alert.sent_ms, now_ms)));
  reminder->text += " (reminder: still firing)";
  reminder->is_reminder = true;
  reminder->is_muted = false;
  const auto is_its_change = [&](const auto& entry) {
    return entry.second.change->series == reminder->series && entry.second.change->rule == rule.name;
  };
  for (const std::string& name : rule.to) {
    if (!queue_ids_.contains(name)) continue;
    const auto& waiting = queue(queue_ids_[name]).waiting;
    if (waiting.size() < kWaitingMax / 2 && std::ranges::none_of(waiting, is_its_change))
      enqueue(queue_ids_[name], next_stamp(now_ms), reminder);
  }
}

uint64_t Ledger::dismiss(const Rule& rule, const std::optional<std::string>& series, int64_t now_ms, const Tags& tags,
                         const char* reason) {
  uint64_t count = 0;
  for (const auto& [name, alert] : alerts(rule.id)) {
    const bool is_watched =
        (series || !tags.empty()) && rule.kind == RuleKind::silent && (alert.is(State::resolved) || alert.is_dormant());
    if ((series && *series != name) || !(alert.is_firing() || is_watched) || !has_tags(name, tags)) continue;
    record(rule, {.series = name, .state = State::dismissed, .time_ms = now_ms, .text = reason}, now_ms, now_ms,
           now_ms);
    ++count;
  }
  return count;
}

void Ledger::end_rule(Rule rule, int64_t now_ms) {
  rule.muted_until_ms = 0;  // there is no later chance to send the ends
  rule.mutes.clear();
  dismiss(rule, std::nullopt, now_ms, {}, kRuleEndedReason);
  announce_due(rule, now_ms);
}

void Ledger::change_destinations(const Rule& former, const Rule& rule, int64_t now_ms) {
  for (const std::string& name : rule.to) {
    if (std::ranges::count(former.to, name) > 0 || !queue_ids_.contains(name)) continue;
    for (const auto& [series, alert] : alerts(rule.id))
      if (alert.is_announced && alert.is(State::firing)) enqueue(queue_ids_[name], next_stamp(now_ms), alert.last);
  }
  for (const std::string& name : former.to) {
    if (std::ranges::count(rule.to, name) > 0 || !queue_ids_.contains(name)) continue;
    for (const auto& [series, alert] : alerts(rule.id)) {
      if (!alert.is_announced || !alert.last) continue;
      auto end = std::make_shared<Change>(*alert.last);
      end->key = key_of(end->key + std::to_string(rule.created_ms));
      end->state = State::dismissed;
      end->time_ms = now_ms;
      end->text = "[dismissed] " + rule.name + ' ' + series + ": the rule no longer sends to this destination";
      enqueue(queue_ids_[name], next_stamp(now_ms), end);
    }
  }
}

void Ledger::forget_ended(const Rule& rule, int64_t before_ms) {
  if (!rules_.contains(rule.id)) return;
  const auto is_forgotten = [&](const auto& entry) {
    const Alert& alert = entry.second;
    const bool has_ended = alert.is(State::dismissed) ? rule.kind != RuleKind::health
                                                      : alert.is(State::resolved) && rule.kind != RuleKind::silent;
    return has_ended && !alert.is_announced && alert.row_ms < before_ms && !alert.future.reaches(before_ms);
  };
  if (std::ranges::none_of(rules_[rule.id], is_forgotten)) return;
  std::erase_if(edits_, [&](const Edit& edit) { return edit.rule == rule.id && is_forgotten(*edit.entry); });
  alert_count_ -= std::erase_if(rules_[rule.id], is_forgotten);
}

uint64_t Ledger::page_end(uint64_t after) const {
  if (revision_ <= after + kPageItemsMax) return revision_;
  std::vector<uint64_t> lowest;  // a heap
  const auto add = [&](uint64_t revision) {
    if (revision <= after) return;
    lowest.push_back(revision);
    std::ranges::push_heap(lowest);
    if (lowest.size() <= kPageItemsMax) return;
    std::ranges::pop_heap(lowest);
    lowest.pop_back();
  };
  for (const auto& [id, queue] : queues_)
    for (const auto& [place, entry] : queue.waiting) add(entry.revision);
  for (const Edit& edit : edits_after(after)) add(edit.revision);
  return lowest.size() < kPageItemsMax ? revision_ : lowest.front();
}

// A queue's progress is in every page until its own, because it accounts for the changes that the pages lack.
Ledger::Page Ledger::page_after(uint64_t after) const {
  Page page{.through = page_end(after)};
  ByteWriter out(page.bytes);
  Fields f(out);
  f.version(is_extended_ ? 2 : 1);
  if (after >= revision_) return page;
  const auto add = [&](Item item) { item_fields(f, item, is_extended_); };
  const auto is_in_page = [&](uint64_t revision) { return after < revision && revision <= page.through; };
  for (const auto& [id, queue] : queues_) {
    if (Queue::Counts counts = queue.counts_after(after); !counts.lanes.empty())
      add({.id = id, .counts = std::move(counts)});
    for (const auto& [place, entry] : queue.waiting)
      if (is_in_page(entry.revision))
        add({.kind = Item::Kind::waiting, .id = id, .place = place, .alert = {.last = entry.change}});
  }
  for (const Edit& edit : edits_after(after)) {
    const auto& [series, alert] = *edit.entry;
    if (is_in_page(edit.revision))
      add({.kind = alert.last ? Item::Kind::alert : Item::Kind::series,
           .id = edit.rule,
           .series = series,
           .alert = alert});
  }
  return page;
}

Status Ledger::merge(BytesView page) {
  ByteReader in(page);
  Fields f(in);
  const bool is_extended = f.version(1, 1, 2) == 2;
  is_extended_ |= is_extended;  // its writer has seen that format version
  while (f.is_valid() && !in.done()) {
    Item item;
    item_fields(f, item, is_extended);
    if (!f.is_valid()) break;
    stamp_ = std::max({stamp_, item.place.first, item.alert.stamp});
    if (item.kind == Item::Kind::progress) {
      if (queues_.contains(item.id)) stamp_ = std::max(stamp_, queues_[item.id].merge(item.counts, revision_));
    } else if (item.kind == Item::Kind::waiting) {
      if (queues_.contains(item.id)) add_waiting(item.id, item.place, item.alert.last);
    } else {
      const std::string& series = item.alert.last ? item.alert.last->series : item.series;
      const Alert& ours = alert(item.id, series);
      const auto order = [](const Alert& of) { return std::tuple(of.stamp, of.row_ms, of.sent_ms); };
      if (ours.revision == 0 || order(ours) < order(item.alert)) put(item.id, series, item.alert);
    }
  }
  return f.check_end("the state of alerts");
}

}  // namespace ringlet::alerts
