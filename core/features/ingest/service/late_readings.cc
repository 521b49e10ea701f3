// The table has one partition in the order of marking, so a node reads only what is new.
#include "core/features/ingest/service/late_readings.h"

#include <algorithm>

#include "core/catalog/catalog.h"
#include "core/features/ingest/batch.h"
#include "core/node/node.h"
#include "core/node/own_tables.h"
#include "core/replication/rules/node_info.h"

namespace ringlet::ingest {
namespace {

constexpr FormatVersion kLateMarksFormat{5};
constexpr size_t kMemoryPerLateSeries = 16384, kMarkInsertsAtOnce = 64, kMarkBytesOfReport = 48 << 10;
constexpr int64_t kMarkOverlapMillis = 600'000;  // for the clocks of other nodes, and for marks that are on their way
constexpr const char* kCreateLateSeries =
    "CREATE TABLE IF NOT EXISTS ringlet_alerts.late_series (part int, marked timestamp, name text, hash bigint, "
    "oldest timestamp, reach timestamp, queued boolean, PRIMARY KEY (part, marked, name, hash)) WITH CLUSTERING ORDER "
    "BY (marked DESC, name ASC, hash ASC) AND comment = 'Series with readings that came late over MQTT' AND retention "
    "= {'max_bytes': '16M'}";

bool has_late_series_table(const Node& node) {
  return node.catalog().schema()->table("ringlet_alerts", "late_series") != nullptr;
}

Bytes mark_cell(int64_t number) {
  Bytes bytes;
  ByteWriter(bytes).big(number);
  return bytes;
}

// Users can write to the table too.
std::optional<LateMark> mark_in_row(std::span<const Bytes> row) {
  const auto number = [&row](size_t column) { return ByteReader(row[column]).big<int64_t>(); };
  const LateMark mark{row[1], static_cast<uint64_t>(number(2)), {number(3), number(4), number(0), row[5] == "\1"}};
  const auto list = [](Fields& f, LateMark& one) { f(one); };
  if (!decode_record<LateMark>(encode_record(mark, list), list, "")) return {};
  return mark;
}

}  // namespace

LateReadings::LateReadings(Node& node)
    : node_(node), series_max_(node.info().memory_bytes / kMemoryPerLateSeries), rotated_at_(node.env().clock.now()) {}

int64_t LateReadings::now_ms() const { return node_.env().clock.wall().raw / 1000; }

bool LateReadings::is_forwarded(std::string_view table) const {
  return std::ranges::count(forwarded, table.substr(0, table.find('.'))) > 0;
}

void LateReadings::rotate() {
  const Instant now = node_.env().clock.now();
  if (now < rotated_at_ + period) return;
  rotated_at_ = now;
  previous_ = std::exchange(current_, {});
  current_size_ = 0;
  united_.clear();
}

std::shared_ptr<const LateSeries> LateReadings::of(const std::string& table) {
  if (!current_.contains(table) && !previous_.contains(table)) return nullptr;
  std::shared_ptr<const LateSeries>& united = united_[table];
  if (united) return united;
  LateSeries all;
  for (const Tables* tables : {&previous_, &current_})
    if (const auto found = tables->find(table); found != tables->end())
      for (const auto& [series, span] : found->second) all[series].add(span);
  return united = std::make_shared<const LateSeries>(std::move(all));
}

// Returns false if the marks of this period already say the same, up to that time.
bool LateReadings::remember(LateMark& mark, int64_t needed_until_ms) {
  LateSeries& all = current_[mark.table];
  if (current_size_ >= series_max_ && !all.contains(mark.series)) mark.series = kAllSeries;
  const auto [entry, is_new] = all.try_emplace(mark.series);
  current_size_ += is_new ? 1 : 0;
  LateSpan& known = entry->second;
  if (known.covers(mark.span.from_ms) && known.covers(needed_until_ms) && (known.is_queued || !mark.span.is_queued))
    return false;
  if (!is_new && mark.span.until_ms < known.from_ms - LateSpan::kGapMillis) return false;
  LateSpan before = known;
  if (const auto earlier = previous_.find(mark.table); is_new && earlier != previous_.end())
    if (const LateSpan* span = find_late_span(earlier->second, mark.series)) before = *span;
  known.add(mark.span);
  united_.erase(mark.table);
  if (!is_forwarded(mark.table)) return true;
  ForHub& waiting = for_hub_[{mark.table, for_hub_.size() < series_max_ ? mark.series : kAllSeries}];
  waiting.span.add(mark.span);
  waiting.is_sent = false;
  // A mark that only reaches further can wait for the next report.
  has_news_ |= !before.covers(mark.span.from_ms) || !before.covers(mark.span.until_ms - LateSpan::kReachMillis);
  return true;
}

Task<void> LateReadings::add_batch(const Batch& batch, bool is_queued) {
  if ((watched.empty() && forwarded.empty()) || node_.catalog().format() < kLateMarksFormat) co_return;
  rotate();
  const int64_t now = now_ms();
  std::vector<LateMark> marks;
  for (const TableUse& use : batch.tables()) {
    if (use.points == 0) continue;
    const Table& table = *use.layout.table;
    const std::string name = table.keyspace + '.' + table.name;
    const auto rule = watched.find(name);
    if (rule == watched.end() && !is_forwarded(name)) continue;
    std::optional<series::Description> description;
    const auto add = [&](BytesView key, int64_t oldest_ms, int64_t newest_ms) {
      if (!description) description = series::describe(table);
      LateMark mark{
          name, late_series_hash(*description, key), {oldest_ms, newest_ms + LateSpan::kReachMillis, now, is_queued}};
      if (remember(mark, newest_ms + LateSpan::kReachMillis / 2)) marks.push_back(std::move(mark));
    };
    batch.rows().visit_times_before(use, now - (rule == watched.end() ? kUsualAgeMillis : rule->second),
                                    LateSpan::kGapMillis, add);
  }
  if (!marks.empty()) co_await store(std::move(marks));
}

Task<void> LateReadings::add_from_site(std::string site, std::vector<LateMark> marks) {
  if (node_.catalog().format() < kLateMarksFormat) co_return;
  rotate();
  std::vector<LateMark> added;
  for (LateMark& mark : marks) {
    if (!watched.contains(mark.table) && !is_forwarded(mark.table)) continue;
    mark.series = late_series_hash_at_hub(site, mark.series);
    mark.span.marked_ms = now_ms();
    if (remember(mark, mark.span.until_ms)) added.push_back(std::move(mark));
  }
  if (!added.empty()) co_await store(std::move(added));
}

Task<void> LateReadings::insert(LateMark mark) {
  std::vector<Bytes> row{mark_cell(mark.span.marked_ms),
                         mark.table,
                         mark_cell(static_cast<int64_t>(mark.series)),
                         mark_cell(mark.span.from_ms),
                         mark_cell(mark.span.until_ms),
                         Bytes(1, mark.span.is_queued ? 1 : 0)};
  std::ignore = co_await run_as_node_on_any(node_,
                                            "INSERT INTO ringlet_alerts.late_series (part, marked, name, hash, oldest, "
                                            "reach, queued) VALUES (0, ?, ?, ?, ?, ?, ?)",
                                            std::move(row));
}

Task<void> LateReadings::store(std::vector<LateMark> marks) {
  if (on_new_marks) co_await on_new_marks();
  const Clock& clock = node_.env().clock;
  if (!has_late_series_table(node_) && clock.now() >= create_after_) {
    create_after_ = clock.now() + seconds(300);  // without a majority, each attempt holds up the readings
    if (co_await ensure_own_keyspace(node_, "ringlet_alerts"))
      std::ignore = co_await run_as_node(node_, kCreateLateSeries);
  }
  if (!has_late_series_table(node_)) co_return;
  TaskGroup inserts;
  for (LateMark& mark : marks) {
    if (inserts.running() >= kMarkInsertsAtOnce) co_await inserts.join();
    inserts.spawn(insert(std::move(mark)));
  }
  co_await inserts.join();
}

// The first read takes the last marks however old they are, because the node may have stopped before it evaluated their readings.
Task<void> LateReadings::refresh() {
  rotate();
  if (!has_late_series_table(node_) || (read_at_ms_ && node_.is_alone())) co_return;
  const int64_t now = now_ms();
  int64_t from_ms = std::min(read_at_ms_.value_or(now), now) - kMarkOverlapMillis;
  if (!read_at_ms_) {
    const auto last =
        co_await run_as_node_on_any(node_, "SELECT marked FROM ringlet_alerts.late_series WHERE part = 0 LIMIT 1");
    if (!last) co_return;
    if (!last->empty())
      from_ms = std::clamp<int64_t>(ByteReader(last->front()).big<int64_t>(), 0, std::max<int64_t>(now, 0)) -
                period.nanos / millis(1).nanos;
  }
  std::string select =
      "SELECT marked, name, hash, oldest, reach, queued FROM ringlet_alerts.late_series WHERE part = 0 AND marked >= " +
      std::to_string(from_ms) + " LIMIT " + std::to_string(2 * series_max_ + 1);
  const auto cells = co_await run_as_node_on_any(node_, std::move(select));
  if (!cells) co_return;
  read_at_ms_ = now;
  constexpr size_t kColumns = 6;
  for (size_t at = 0; at + kColumns <= cells->size(); at += kColumns)
    if (auto mark = mark_in_row(std::span(*cells).subspan(at, kColumns))) remember(*mark, mark->span.until_ms);
}

std::vector<LateMark> LateReadings::marks_for_hub() {
  constexpr size_t kMarkBytesMax = 32;  // besides its table's name
  std::erase_if(for_hub_, [this](const auto& entry) { return !is_forwarded(entry.first.first); });
  std::vector<LateMark> marks;
  size_t bytes = 0;
  has_news_ = false;
  for (const bool is_sent : {false, true})
    for (const auto& [key, waiting] : for_hub_) {
      if (waiting.is_sent != is_sent) continue;
      bytes += kMarkBytesMax + key.first.size();
      if (bytes <= kMarkBytesOfReport) marks.push_back({key.first, key.second, waiting.span});
      has_news_ |= !is_sent && bytes > kMarkBytesOfReport;
    }
  return marks;
}

void LateReadings::hub_has(std::span<const LateMark> marks, int64_t delivered_ms) {
  for (const LateMark& mark : marks) {
    const auto waiting = for_hub_.find({mark.table, mark.series});
    if (waiting == for_hub_.end()) continue;
    const LateSpan& span = waiting->second.span;
    if (span.from_ms != mark.span.from_ms || span.until_ms != mark.span.until_ms) continue;
    waiting->second.is_sent = true;
    if (span.marked_ms + kUsualAgeMillis < delivered_ms) for_hub_.erase(waiting);  // its readings followed it
  }
}

}  // namespace ringlet::ingest
