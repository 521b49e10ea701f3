// Finds each series or group with its newest stretches, and then reads one line after the other.
#include "core/features/overview/tile_read.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "core/base/checksum.h"
#include "core/features/alerts/status.h"
#include "core/features/overview/total.h"
#include "core/node/node.h"
#include "core/query/processor.h"
#include "core/query/shown_warnings.h"
#include "core/series/field_value.h"
#include "core/series/tags.h"

namespace ringlet::overview {
namespace {

constexpr size_t kRecentReadings = 60, kStretchesMax = 16, kMembersMax = 10'000, kTextBytesMax = 200;
constexpr size_t kLookBackRowsMax = 100'000, kPaceRowsMax = 1000, kPageBytesMax = 2U << 20;
constexpr size_t kAlikeWarningsMax = 3, kTotalSeriesMax = 1000;
constexpr int32_t kFirstPageRows = 64, kPageRows = 1000;
constexpr int64_t kClockSkewMs = 60'000;
// The search for the latest reading has no start, because a range that starts in removed rows gets a warning.
constexpr series::Window kAllTimes{INT64_MIN, 100'000'000'000'000};  // until the last time that a time UUID can hold

using Cells = std::vector<std::optional<BytesView>>;

struct Subject {  // a series or a group
  Equalities which{};
  std::multimap<int64_t, Equalities, std::greater<>> stretches{};  // by their newest time
  std::set<uint64_t> members{};
};

std::optional<int64_t> time_in(const Cells& row) {
  if (!row[0] || row[0]->size() != sizeof(int64_t)) return std::nullopt;
  return ByteReader(*row[0]).big<int64_t>();
}

// The same rule as paceOf() in web/silence.js.
int64_t pace_of(const std::map<int64_t, double>& readings) {
  if (readings.size() < 2) return 0;
  std::vector<int64_t> distances;
  for (auto next = std::next(readings.begin()); next != readings.end(); ++next)
    distances.push_back(next->first - std::prev(next)->first);
  std::ranges::sort(distances);
  return distances[(distances.size() - 1) * 95 / 100];
}

void take_reading(const Cells& row, const ResultMetadata& metadata, Line& line, std::map<int64_t, double>& recent) {
  const auto time = time_in(row);
  const auto cell = std::find_if(row.begin() + 1, row.end(), [](const auto& one) { return one && !one->empty(); });
  if (!time || cell == row.end()) return;
  const Type& type = *metadata.columns[static_cast<size_t>(cell - row.begin())].type;
  const bool is_number = series::holds_numbers(type);
  const double number = is_number ? series::number_of(type, **cell) : std::nan("");
  if (is_number && std::isnan(number)) return;
  recent.emplace(*time, number);
  if (recent.size() > kRecentReadings) recent.erase(recent.begin());
  if (line.time_ms >= time) return;
  line.time_ms = time;
  line.value = std::isfinite(number) ? std::optional(number) : std::nullopt;
  line.text.reset();
  if (!line.value || type.kind == TypeKind::boolean)
    line.text = alerts::one_line(series::text_of(type, **cell), kTextBytesMax);
}

class TileReader {
 public:
  TileReader(Node& node, const TilePlan& plan, Part part, const std::atomic<bool>& is_stopping, const TagLimit& only)
      : node_(node),
        plan_(plan),
        part_(part),
        context_{.clock = node.env().clock,
                 .deadline = node.env().clock.now() + seconds(part == Part::latest ? 20 : 60),
                 .cancelled = &is_stopping,
                 .memory = &memory_,
                 .priority = Priority::background,
                 .only = only.is_set() ? &only : nullptr} {
    client_.identity.role = kNodeItself;
    lines_.read_ms = node.env().clock.wall().raw / 1000;
    past_ = {kAllTimes.first, lines_.read_ms + kClockSkewMs};
  }

  Task<Result<Lines>> read() {
    Task<Status> reading = plan_.tile.is_total ? read_totals() : read_lines();
    CO_TRY_STATUS(co_await std::move(reading));
    lines_.warnings = warnings_.all();
    co_return std::move(lines_);
  }

 private:
  using TakeRow = std::function<bool(const Cells&, const ResultMetadata&)>;  // returns whether it wants more
  using Members = std::map<std::vector<Bytes>, Subject>;                     // the series of a total, by their keys

  Task<Status> read_lines() {
    for (const Equalities& which : plan_.chosen) subjects_.push_back({which});
    if (subjects_.empty()) CO_TRY_STATUS(co_await list_groups());
    for (Subject& subject : subjects_) {
      if (part_ == Part::latest && !plan_.chosen.empty()) CO_TRY_STATUS(co_await list_stretches(subject, past_));
      for (const series::Field& field : plan_.fields) {
        Line& line = lines_.all.emplace_back(subject_name(subject.which), field.name);
        Task<Status> reading =
            part_ == Part::latest ? read_latest(subject, field, line) : read_windows(subject, field, line);
        CO_TRY_STATUS(co_await std::move(reading));
      }
    }
    co_return Status{};
  }

  Task<Status> read_totals() {
    if (has_groups() && plan_.chosen.empty()) CO_TRY_STATUS(co_await list_groups());
    if (has_groups())
      for (const Equalities& which : plan_.chosen) subjects_.push_back({which});
    for (const Subject& group : subjects_) CO_TRY_STATUS(co_await read_total(subject_name(group.which), {group.which}));
    if (!has_groups()) CO_TRY_STATUS(co_await read_total("", plan_.chosen));
    co_return Status{};
  }

  Task<Status> list_members(const Equalities& which, Members& members) {
    if (!has_groups()) {
      Subject& member = members[key_in(which)] = {which};
      co_return co_await list_stretches(member, past_);
    }
    const TakeRow take = [&](const Cells& row, const ResultMetadata&) {
      if (time_in(row)) add_stretch(members[key_in(stretch_in(row))], row);
      return members.size() <= kTotalSeriesMax;
    };
    CO_TRY_STATUS(co_await select(plan_.stretches(which, past_), kPageRows, take));
    if (members.size() <= kTotalSeriesMax) co_return Status{};
    co_return invalid("a total has more than 1,000 series: pin one for each value of a tag");
  }

  Task<Status> read_total(std::string name, std::vector<Equalities> selections) {
    Members members;
    for (const Equalities& which : selections) CO_TRY_STATUS(co_await list_members(which, members));
    Total total(std::move(name), plan_.fields[0].name, lines_.read_ms);
    for (const auto& [key, member] : members) {
      Line line{.members = {member.members.begin(), member.members.end()}};
      CO_TRY_STATUS(co_await read_recent(member, plan_.fields[0], past_, line));
      if (line.time_ms || !has_groups()) total.add(line);  // a table may also hold devices without this field
    }
    warnings_.add(total.warnings());
    lines_.all.push_back(total.line());
    co_return Status{};
  }

  std::vector<Bytes> key_in(const Equalities& stretch) const {
    std::vector<Bytes> key;
    for (const auto& [column, value] : stretch)
      if (plan_.description.is_key(*column)) key.push_back(value);
    return key;
  }

  bool has_groups() const { return plan_.tile.series.empty(); }

  bool is_one_series(const Subject& group) const {
    const auto divides_partitions = [](const Column* column) {
      return column->kind != ColumnKind::partition_key && column->kind != ColumnKind::static_;
    };
    return group.members.size() == 1 && std::ranges::none_of(plan_.stretch_columns, divides_partitions);
  }

  Equalities stretch_in(const Cells& row) const {
    Equalities stretch;
    for (const Column* column : plan_.stretch_columns)
      stretch.emplace_back(column, row[1 + stretch.size()].value_or(""));
    return stretch;
  }

  void add_stretch(Subject& subject, const Cells& row) const {
    Equalities stretch = stretch_in(row);
    if (subject.members.size() <= kMembersMax) subject.members.merge(member_hashes(plan_, stretch));
    subject.stretches.emplace(*time_in(row), std::move(stretch));
    if (subject.stretches.size() > kStretchesMax) subject.stretches.erase(std::prev(subject.stretches.end()));
  }

  Task<Status> list_groups() {
    const series::Columns& columns = plan_.stretch_columns;
    const size_t place = 1 + static_cast<size_t>(std::ranges::find(columns, plan_.group) - columns.begin());
    std::map<Bytes, Subject> groups;
    const TakeRow take = [&](const Cells& row, const ResultMetadata&) {
      if (!time_in(row) || (plan_.group != nullptr && !row[place])) return true;
      add_stretch(groups[Bytes(plan_.group == nullptr ? "" : *row[place])], row);
      lines_.has_more_groups |= groups.size() > kLinesMax;
      if (groups.size() > kLinesMax) groups.erase(std::prev(groups.end()));
      return true;
    };
    CO_TRY_STATUS(co_await select(plan_.stretches({}, past_), kPageRows, take));
    for (auto& [value, group] : groups) {
      if (plan_.group != nullptr) group.which.emplace_back(plan_.group, value);
      subjects_.push_back(std::move(group));
    }
    co_return Status{};
  }

  Task<Status> list_stretches(Subject& subject, series::Window times) {
    if (!has_groups() && plan_.description.buckets.empty()) {
      subject.stretches.emplace(times.last, subject.which);
      co_return Status{};
    }
    const TakeRow take = [&](const Cells& row, const ResultMetadata&) {
      if (time_in(row)) add_stretch(subject, row);
      return true;
    };
    co_return co_await select(plan_.stretches(subject.which, times), kPageRows, take);
  }

  Task<Status> read_latest(const Subject& subject, const series::Field& field, Line& line) {
    if (subject.members.size() > kMembersMax)
      co_return invalid("a group has more than 10,000 series: pin a chart with smaller groups");
    line.members.assign(subject.members.begin(), subject.members.end());
    CO_TRY_STATUS(co_await read_recent(subject, field, past_, line));
    if (!line.time_ms) {
      const series::Window future{past_.last + 1, kAllTimes.last};
      Subject ahead{subject.which};
      CO_TRY_STATUS(co_await list_stretches(ahead, future));
      CO_TRY_STATUS(co_await read_recent(ahead, field, future, line));
    }
    if (has_groups() && !is_one_series(subject)) {  // one member's reading is not the group's value
      line.value.reset();
      line.text.reset();
    }
    co_return Status{};
  }

  Task<Status> read_recent(const Subject& subject, const series::Field& field, series::Window times, Line& line) {
    std::map<int64_t, double> recent;
    size_t rows_left = kLookBackRowsMax;
    const auto is_too_old = [&](std::optional<int64_t> time) {
      return recent.size() == kRecentReadings && time <= recent.begin()->first;
    };
    const TakeRow take = [&](const Cells& row, const ResultMetadata& metadata) {
      take_reading(row, metadata, line, recent);
      rows_left = std::min(rows_left - 1, line.time_ms ? kPaceRowsMax : kLookBackRowsMax);
      return rows_left > 0 && !is_too_old(time_in(row));
    };
    for (const auto& [newest, stretch] : subject.stretches) {
      if (rows_left == 0 || is_too_old(newest) || (has_groups() && newest <= line.time_ms)) break;
      CO_TRY_STATUS(co_await select(plan_.newest_rows(stretch, field, times), kFirstPageRows, take));
    }
    line.pace_ms = pace_of(recent);
    for (const auto& [time, value] : recent)
      if (std::isfinite(value) && !plan_.tile.is_chart) line.points.push_back({time, value, value, value});
    co_return Status{};
  }

  Task<Status> read_windows(const Subject& subject, const series::Field& field, Line& line) {
    const Tile& tile = plan_.tile;
    CO_TRY(series::Windows windows, series::Windows::make(plan_.window_rule()));
    // The first window is whole, and CQL has none before 1970.
    const int64_t start = windows.at(lines_.read_ms - static_cast<int64_t>(tile.range_seconds) * 1000).first;
    const series::Window times{std::max<int64_t>(start, 0), lines_.read_ms};
    const bool has_band = plan_.has_band();
    std::map<int64_t, Point> points;
    const TakeRow take = [&](const Cells& row, const ResultMetadata& metadata) {
      const auto number = [&](size_t i) {
        return row[i] ? series::number_of(*metadata.columns[i].type, *row[i]) : std::nan("");
      };
      const Point point{time_in(row).value_or(0), number(1), number(has_band ? 2 : 1), number(has_band ? 3 : 1)};
      if ((tile.aggregate != "count" || point.value > 0) && std::isfinite(point.value) &&
          std::isfinite(point.high - point.low))
        points[point.time_ms] = point;
      return true;
    };
    CO_TRY_STATUS(co_await select(plan_.windows(subject.which, field, times), kPageRows, take));
    for (const auto& [time, point] : points) line.points.push_back(point);
    co_return Status{};
  }

  Task<Status> select(series::Statement statement, int32_t first_page_rows, const TakeRow& take) {
    QueryOptions options{.page_size = first_page_rows};
    for (const Bytes& value : statement.values) options.values.push_back({BoundValue::Kind::bytes, value});
    std::optional<Bytes> state;
    do {
      options.paging_state = state;
      CO_TRY(RowsResult page, co_await read_page(statement.text, options));
      ByteReader in(page.cells);
      Cells row(page.metadata->columns.size());
      for (uint32_t i = 0; i < page.row_count; ++i) {
        for (std::optional<BytesView>& cell : row) {
          const auto bytes = static_cast<int32_t>(in.big<uint32_t>());
          cell = bytes < 0 ? std::nullopt : std::optional(in.bytes(static_cast<size_t>(bytes)));
        }
        if (!take(row, *page.metadata)) co_return Status{};
      }
      state = std::move(page.paging_state);
      options.page_size = kPageRows;
    } while (state);
    co_return Status{};
  }

  Task<Result<RowsResult>> read_page(const std::string& text, QueryOptions& options) {
    co_await Executor::current()->yield_if_due();
    CO_TRY_STATUS(context_.check());
    const bool is_at_one = lines_.lacks_replicas || node_.is_alone();
    options.consistency = is_at_one ? Consistency::one : Consistency::quorum;
    auto result = co_await node_.processor(ShardId{0}).query(text, options, client_, context_);
    if (!result && !is_at_one && (result.error().code == Errc::unavailable || result.error().code == Errc::timeout)) {
      lines_.lacks_replicas = true;
      co_return co_await read_page(text, options);
    }
    if (!result) co_return fail(result.error());
    warnings_.add(result->warnings);
    const TableRef current = node_.catalog().schema()->table(plan_.table->keyspace, plan_.table->name);
    if (!current || current->id != plan_.table->id)
      co_return fail(Errc::schema_conflict, "the table was replaced while it was read");
    co_return std::get<RowsResult>(std::move(result->body));
  }

  Node& node_;
  const TilePlan& plan_;
  const Part part_;
  ClientState client_;
  MemoryBudget memory_{kPageBytesMax};
  const RequestContext context_;
  series::Window past_;
  std::vector<Subject> subjects_;
  ShownWarnings warnings_{kAlikeWarningsMax};
  Lines lines_;
};

}  // namespace

Task<Result<Lines>> read_tile(Node& node, const TilePlan& plan, Part part, const std::atomic<bool>& is_stopping,
                              const TagLimit& only) {
  TileReader reader(node, plan, part, is_stopping, only);
  co_return co_await reader.read();
}

std::string subject_name(const Equalities& which) {
  std::string name;
  for (const auto& [column, value] : which) name += (name.empty() ? "" : " / ") + series::text_of(*column->type, value);
  return alerts::one_line(name, 4 * kTextBytesMax);
}

std::set<uint64_t> member_hashes(const TilePlan& plan, const Equalities& series) {
  std::vector<BytesView> key(plan.table->partition_key.size());
  for (const auto& [column, value] : series)
    if (column->kind == ColumnKind::partition_key) key[column->position] = value;
  const series::TagList tags = series::identifying_tags(plan.description, key);
  const alerts::Tags named(tags.begin(), tags.end());
  return {hash64(alerts::series_name(named)), hash64(alerts::short_series_name(named))};
}

}  // namespace ringlet::overview
