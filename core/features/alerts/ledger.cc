// Stamps order the changes of all nodes, and revisions order the edits of this ledger.
#include "core/features/alerts/ledger.h"

#include <algorithm>

namespace ringlet::alerts {
namespace {

void change_fields(Fields& f, ChangeRef& shared) {
  if (f.is_reading()) shared = std::make_shared<Change>();
  auto& change = const_cast<Change&>(*shared);
  f(change.key, change.rule, change.series, change.time_ms, change.since_ms, change.text, change.is_muted);
  f.choice(change.state, State::dismissed);
  real_field(f, change.value);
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

void Ledger::item_fields(Fields& f, Item& item) {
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
    change_fields(f, item.alert.last);
}

bool Ledger::configure(const std::vector<Rule>& rules, const std::vector<Destination>& destinations) {
  auto old_rules = std::exchange(rules_, {});
  auto old_queues = std::exchange(queues_, {});
  const size_t known = old_rules.size() + old_queues.size();
  alert_count_ = 0;
  for (const Rule& rule : rules) alert_count_ += (rules_[rule.id] = std::move(old_rules[rule.id])).size();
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
  alert.revision = ++revision_;
  alert_count_ += rules_[rule].insert_or_assign(series, std::move(alert)).second ? 1 : 0;
}

void Ledger::enqueue(Id id, uint64_t stamp, const ChangeRef& change) {
  if (!queues_.contains(id)) return;
  Queue& queue = queues_[id];
  queue.add({stamp, queue.lane_for(node_, change->rule)}, change, capacity_of(id), revision_);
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

void Ledger::announce(const Rule& rule, Alert& alert) {
  alert.is_announced = alert.is(State::firing);
  for (const std::string& name : rule.to)
    if (queue_ids_.contains(name)) enqueue(queue_ids_[name], alert.stamp, alert.last);
}

void Ledger::record(const Rule& rule, Change change, int64_t cause_ms, int64_t row_ms, int64_t now_ms,
                    const FutureRows* future) {
  if (!rules_.contains(rule.id)) return;
  Alert next = alert(rule.id, change.series);
  const std::string state = name_of(change.state);
  // Rows within one millisecond, and a clock that stands behind, can give several changes the same cause.
  const bool repeats = next.last && (cause_ms <= next.row_ms || next.future.ends_at(cause_ms));
  change.key = key_of(std::to_string(rule.id) + state + std::to_string(cause_ms) + ' ' + change.series +
                      (repeats ? next.last->key : ""));
  change.rule = rule.name;
  change.since_ms = next.is(State::firing) ? next.last->since_ms : change.time_ms;
  change.text =
      '[' + state + "] " + rule.name + (change.series.empty() ? "" : " ") + change.series + ": " + change.text;
  change.text.shrink_to_fit();
  change.is_muted = rule.is_muted(now_ms);
  next.stamp = next_stamp(now_ms);
  next.row_ms = row_ms;
  if (future != nullptr) next.future = *future;
  next.last = std::make_shared<Change>(std::move(change));
  enqueue(kHistoryQueue, next.stamp, next.last);
  if (!next.last->is_muted && next.is_announced != next.is(State::firing)) announce(rule, next);
  put(rule.id, next.last->series, next);
}

// The first sight of a series has no stamp, so that it never replaces what another node knows.
void Ledger::remember_series(Id rule, const std::string& series, int64_t row_ms, int64_t now_ms) {
  const Alert& known = alert(rule, series);
  if (known.revision == 0) return put(rule, series, {.row_ms = row_ms});
  if (known.is(State::dismissed) && !known.is_announced)
    put(rule, series, {.stamp = next_stamp(now_ms), .row_ms = row_ms, .future = known.future});
}

void Ledger::announce_muted(const Rule& rule, int64_t now_ms) {
  if (rule.is_muted(now_ms) || !rules_.contains(rule.id)) return;
  for (auto& [series, alert] : rules_[rule.id]) {
    if (!alert.last || alert.is_announced == alert.is(State::firing)) continue;
    alert.stamp = next_stamp(now_ms);
    announce(rule, alert);
    alert.revision = ++revision_;
  }
}

uint64_t Ledger::dismiss(const Rule& rule, const std::optional<std::string>& series, int64_t now_ms,
                         const char* reason) {
  uint64_t count = 0;
  for (const auto& [name, alert] : alerts(rule.id)) {
    const bool is_watched = series && rule.kind == RuleKind::silent && alert.is(State::resolved);
    if ((series && *series != name) || !(alert.is(State::firing) || is_watched)) continue;
    record(rule, {.series = name, .state = State::dismissed, .time_ms = now_ms, .text = reason}, now_ms, now_ms,
           now_ms);
    ++count;
  }
  return count;
}

void Ledger::end_rule(Rule rule, int64_t now_ms) {
  rule.muted_until_ms = 0;  // there is no later chance to send the ends
  dismiss(rule, std::nullopt, now_ms, "the rule was removed or replaced");
  announce_muted(rule, now_ms);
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
  alert_count_ -= std::erase_if(rules_[rule.id], [&](const auto& entry) {
    const Alert& alert = entry.second;
    const bool has_ended = alert.is(State::dismissed) ? rule.kind != RuleKind::health
                                                      : alert.is(State::resolved) && rule.kind != RuleKind::silent;
    return has_ended && !alert.is_announced && alert.row_ms < before_ms && !alert.future.reaches(before_ms);
  });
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
  for (const auto& [id, alerts] : rules_)
    for (const auto& [series, alert] : alerts) add(alert.revision);
  return lowest.size() < kPageItemsMax ? revision_ : lowest.front();
}

// A queue's progress is in every page until its own, because it accounts for the changes that the pages lack.
Ledger::Page Ledger::page_after(uint64_t after) const {
  Page page{.through = page_end(after)};
  ByteWriter out(page.bytes);
  Fields f(out);
  f.version(1);
  if (after >= revision_) return page;
  const auto add = [&f](Item item) { item_fields(f, item); };
  const auto is_in_page = [&](uint64_t revision) { return after < revision && revision <= page.through; };
  for (const auto& [id, queue] : queues_) {
    if (Queue::Counts counts = queue.counts_after(after); !counts.lanes.empty())
      add({.id = id, .counts = std::move(counts)});
    for (const auto& [place, entry] : queue.waiting)
      if (is_in_page(entry.revision))
        add({.kind = Item::Kind::waiting, .id = id, .place = place, .alert = {.last = entry.change}});
  }
  for (const auto& [id, alerts] : rules_)
    for (const auto& [series, alert] : alerts)
      if (is_in_page(alert.revision))
        add({.kind = alert.last ? Item::Kind::alert : Item::Kind::series, .id = id, .series = series, .alert = alert});
  return page;
}

Status Ledger::merge(BytesView page) {
  ByteReader in(page);
  Fields f(in);
  f.version(1);
  while (f.is_valid() && !in.done()) {
    Item item;
    item_fields(f, item);
    if (!f.is_valid()) break;
    stamp_ = std::max({stamp_, item.place.first, item.alert.stamp});
    if (item.kind == Item::Kind::progress) {
      if (queues_.contains(item.id)) stamp_ = std::max(stamp_, queues_[item.id].merge(item.counts, revision_));
    } else if (item.kind == Item::Kind::waiting) {
      if (queues_.contains(item.id)) queues_[item.id].add(item.place, item.alert.last, capacity_of(item.id), revision_);
    } else {
      const std::string& series = item.alert.last ? item.alert.last->series : item.series;
      const Alert& ours = alert(item.id, series);
      if (ours.revision == 0 || std::pair(ours.stamp, ours.row_ms) < std::pair(item.alert.stamp, item.alert.row_ms))
        put(item.id, series, item.alert);
    }
  }
  return f.check_end("the state of alerts");
}

}  // namespace ringlet::alerts
