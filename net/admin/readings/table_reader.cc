// A series whose key is in the clustering columns is found by skipping from one value to the next, so no list reads a whole table.
#include "net/admin/readings/table_reader.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <ranges>
#include <utility>

#include "core/replication/rules/node_info.h"
#include "core/series/field_value.h"
#include "net/http/limits.h"

namespace ringlet::http {
namespace {

constexpr size_t kSelectedBytesMax = 8U << 20, kSelectedCellBytes = sizeof(std::optional<Bytes>);
constexpr size_t kReaderPageRows = 16'384, kReaderAlikeWarningsMax = 5;
constexpr size_t kSeriesStretchesMax = 40'000, kKeptStretchBytesMax = 2U << 20, kNamedBucketsMax = 1000;
constexpr Duration kReaderPageTimeMax = seconds(30), kStretchesKeptFrom = millis(20), kStretchesKeptMax = seconds(60);
constexpr int64_t kStretchesKeptPerCost = 100;

bool stretch_overlaps(const SeriesStretch& stretch, series::Window times) {
  return stretch.times.first <= times.last && stretch.times.last >= times.first;
}

}  // namespace

int64_t SelectedRows::time_in(const Row& row, size_t column) {
  const std::optional<Bytes>& cell = row[column];
  return cell && cell->size() == sizeof(int64_t) ? ByteReader(*cell).big<int64_t>() : INT64_MIN;
}

double SelectedRows::number_in(const Row& row, size_t column) const {
  const std::optional<Bytes>& cell = row[column];
  return cell && !cell->empty() ? series::number_of(*types[column], *cell) : std::nan("");
}

TableReader::TableReader(Node& node, const ClientState& client, TableRef table, KeptStretches& kept,
                         bool prefers_quorum)
    : node_(node),
      client_(client),
      table_(std::move(table)),
      description_(series::describe(*table_)),
      kept_(kept),
      is_at_quorum_(prefers_quorum && !node.is_alone()),
      warnings_(kReaderAlikeWarningsMax) {}

series::Selection TableReader::selection_of(const KeyValues& key, series::Window times) const {
  series::Selection selection{.times = times};
  for (size_t i = 0; i < key.size(); ++i) selection.conditions.push_back({description_.key[i], {key[i]}});
  return selection;
}

Task<Result<RowsResult>> TableReader::read_page(const std::string& text, QueryOptions& options) {
  co_await Executor::current()->yield_if_due();
  const Clock& clock = node_.env().clock;
  MemoryBudget memory{kQueryBytes};
  const RequestContext context{.clock = clock, .deadline = clock.now() + kReaderPageTimeMax, .memory = &memory};
  options.consistency = is_at_quorum_ ? Consistency::quorum : Consistency::one;
  auto result = co_await node_.processor(ShardId{0}).query(text, options, client_, context);
  if (!result && is_at_quorum_ && (result.error().code == Errc::unavailable || result.error().code == Errc::timeout)) {
    is_at_quorum_ = false;
    warnings_.add(std::vector<std::string>{"too few replicas respond, so readings may be missing"});
    co_return co_await read_page(text, options);
  }
  if (!result) co_return fail(result.error());
  warnings_.add(result->warnings);
  const TableRef current = node_.catalog().schema()->table(table_->keyspace, table_->name);
  if (!current || current->id != table_->id)
    co_return fail(Errc::schema_conflict, "the table was replaced while it was read: try again");
  co_return std::get<RowsResult>(std::move(result->body));
}

Task<Result<SelectedRows>> TableReader::select(series::Statement statement, size_t most) {
  QueryOptions options;
  for (const Bytes& value : statement.values) options.values.push_back({BoundValue::Kind::bytes, value});
  SelectedRows rows;
  std::optional<Bytes> state;
  size_t bytes = 0;
  while (rows.all.size() < most) {
    options.paging_state = state;
    options.page_size = static_cast<int32_t>(std::min(most - rows.all.size(), kReaderPageRows));
    CO_TRY(RowsResult page, co_await read_page(statement.text, options));
    rows.types.clear();
    for (const ResultColumn& column : page.metadata->columns) rows.types.push_back(column.type);
    bytes += page.cells.size() + (page.row_count * rows.types.size() * kSelectedCellBytes);
    if (bytes > kSelectedBytesMax)
      co_return invalid("the answer takes more than 8 MiB: ask for fewer series or columns, or for longer windows");
    ByteReader in(page.cells);
    for (uint32_t i = 0; i < page.row_count; ++i)
      for (std::optional<Bytes>& cell : rows.all.emplace_back(rows.types.size()))
        if (const auto size = static_cast<int32_t>(in.big<uint32_t>()); size >= 0)
          cell = in.bytes(static_cast<size_t>(size));
    state = std::move(page.paging_state);
    if (!state) break;
  }
  co_return rows;
}

Task<Status> TableReader::list_within(series::Selection known, Listing& listing, size_t& left) {
  series::Columns columns;
  KeyValues key;
  for (const auto& [column, values] : known.conditions) {
    columns.push_back(column);
    if (description_.is_key(*column)) key.push_back(values[0]);
  }
  if (key.size() == description_.key.size()) {
    listing.keys.insert(std::move(key));
    co_return Status{};
  }
  const Column& next = *description_.key[key.size()];
  if (next.position + table_->partition_key.size() == columns.size()) {
    for (std::optional<Bytes> last;;) {
      if (left == 0) {
        listing.is_complete = false;
        break;
      }
      --left;
      CO_TRY(SelectedRows rows, co_await select(series::next_value_statement(description_, known, next, last), 1));
      last = rows.all.empty() ? std::nullopt : std::move(rows.all[0][0]);
      if (!last) break;
      series::Selection inner = known;
      inner.conditions.push_back({&next, {*last}});
      CO_TRY_STATUS(co_await list_within(std::move(inner), listing, left));
    }
    co_return Status{};
  }
  // A bucket or the time comes first, so the partition is read.
  const size_t fixed = columns.size();
  for (const Column* column : description_.key | std::views::drop(key.size())) columns.push_back(column);
  SelectedRows rows;
  if (left > 0) {
    CO_TRY(rows, co_await select(series::listing_statement(description_, known, columns), left));
  }
  left -= rows.all.size();
  if (left == 0) listing.is_complete = false;
  for (const SelectedRows::Row& row : rows.all) {
    KeyValues whole = key;
    for (const auto& cell : row | std::views::drop(fixed))
      if (cell) whole.push_back(*cell);
    if (whole.size() == description_.key.size()) listing.keys.insert(std::move(whole));
  }
  co_return Status{};
}

Task<Result<TableReader::Listing>> TableReader::list_series(size_t partitions_max, size_t within_max) {
  series::Columns columns;
  for (const Column& column : table_->partition_key) columns.push_back(&column);
  CO_TRY(const SelectedRows partitions,
         co_await select(series::listing_statement(description_, {}, columns), partitions_max));
  Listing listing{.is_complete = partitions.all.size() < partitions_max};
  for (const SelectedRows::Row& row : partitions.all) {
    series::Selection known;
    for (size_t i = 0; i < columns.size(); ++i) known.conditions.push_back({columns[i], {row[i].value_or("")}});
    CO_TRY_STATUS(co_await list_within(std::move(known), listing, within_max));
  }
  co_return listing;
}

// Each end has a statement of its own, so that only one row of a partition is read.
Task<Result<std::vector<SeriesStretch>>> TableReader::find_stretches(const KeyValues& key) {
  series::Columns columns;
  for (const Column& column : table_->partition_key) columns.push_back(&column);
  const Column& last_bucket = *description_.buckets.back();
  for (const Column& column : table_->clustering)
    if (last_bucket.kind == ColumnKind::clustering && column.position <= last_bucket.position)
      columns.push_back(&column);
  std::map<std::vector<Bytes>, series::Window> found;
  for (const series::TimeEnd end : {series::TimeEnd::oldest, series::TimeEnd::newest}) {
    CO_TRY(const SelectedRows rows,
           co_await select(series::ends_statement(description_, selection_of(key, {}), columns, end),
                           kSeriesStretchesMax));
    if (rows.all.size() == kSeriesStretchesMax)
      co_return invalid("the series has too many buckets for a chart: use a query");
    for (const SelectedRows::Row& row : rows.all) {
      if (!row[0]) continue;
      std::vector<Bytes> buckets;
      for (size_t i = 0; i < columns.size(); ++i)
        if (description_.is_bucket(*columns[i])) buckets.push_back(row[1 + i].value_or(""));
      const int64_t time = SelectedRows::time_in(row);
      series::Window& times = found.try_emplace(std::move(buckets), time, time).first->second;
      times = {std::min(times.first, time), std::max(times.last, time)};
    }
  }
  // The stretch with the newest plausible reading goes on growing.
  const int64_t now_ms = node_.env().clock.wall().raw / 1000;
  int64_t growing = INT64_MIN;
  for (const auto& [buckets, times] : found)
    if (times.last <= now_ms) growing = std::max(growing, times.last);
  std::vector<SeriesStretch> stretches;
  for (const auto& [buckets, times] : found)
    stretches.push_back({buckets, {times.first, times.last >= growing ? INT64_MAX : times.last}});
  co_return stretches;
}

Task<Result<TableReader::Stretches>> TableReader::stretches_of(const KeyValues& key) {
  if (description_.buckets.empty()) co_return std::make_shared<const std::vector<SeriesStretch>>(1);
  if (stretches_.contains(key)) co_return stretches_[key];
  const Clock& clock = node_.env().clock;
  const Instant began = clock.now();
  const SchemaRef schema = node_.catalog().schema();
  if (std::exchange(kept_.schema, schema) != schema) kept_.by_series.clear();
  std::erase_if(kept_.by_series, [began](const auto& entry) { return entry.second.until <= began; });
  const std::tuple name{client_.identity.role, table_->id, key};
  if (const auto kept = kept_.by_series.find(name); kept != kept_.by_series.end())
    co_return stretches_[key] = kept->second.stretches;
  CO_TRY(std::vector<SeriesStretch> found, co_await find_stretches(key));
  const Duration took = clock.now() - began;
  KeptStretches::Entry entry{std::make_shared<const std::vector<SeriesStretch>>(std::move(found)),
                             began + std::min(kStretchesKeptMax, Duration{kStretchesKeptPerCost * took.nanos}),
                             sizeof(name)};
  for (const Bytes& part : key) entry.bytes += part.size();
  for (const SeriesStretch& stretch : *entry.stretches)
    for (const Bytes& bucket : stretch.buckets) entry.bytes += sizeof(stretch) + sizeof(Bytes) + bucket.size();
  size_t bytes = entry.bytes;
  for (const auto& [other, kept] : kept_.by_series) bytes += kept.bytes;
  if (took >= kStretchesKeptFrom && bytes <= kKeptStretchBytesMax && kept_.schema == schema)
    kept_.by_series[name] = entry;
  co_return stretches_[key] = entry.stretches;
}

// Stretches may overlap, so one is skipped only if enough rows are nearer than all of its own.
Task<Result<SelectedRows>> TableReader::read_rows(const KeyValues& key, series::Window times,
                                                  std::vector<std::string> selected, size_t most,
                                                  series::TimeEnd from) {
  const bool is_newest = from == series::TimeEnd::newest;
  const auto is_nearer = [is_newest](int64_t a, int64_t b) { return is_newest ? a > b : a < b; };
  const auto near_end = [is_newest](const SeriesStretch* one) {
    return is_newest ? one->times.last : one->times.first;
  };
  const auto time_of = [](const SelectedRows::Row& row) { return SelectedRows::time_in(row); };
  CO_TRY(const Stretches stretches, co_await stretches_of(key));
  std::vector<const SeriesStretch*> candidates;
  for (const SeriesStretch& stretch : *stretches)
    if (stretch_overlaps(stretch, times)) candidates.push_back(&stretch);
  std::ranges::sort(candidates, is_nearer, near_end);
  SelectedRows rows;
  for (const SeriesStretch* stretch : candidates) {
    const auto certain = std::ranges::upper_bound(rows.all, near_end(stretch), is_nearer, time_of) - rows.all.begin();
    const size_t wanted = most - static_cast<size_t>(certain);
    if (wanted == 0) break;
    series::Selection selection = selection_of(key, times);
    for (size_t i = 0; i < stretch->buckets.size(); ++i)
      selection.conditions.push_back({description_.buckets[i], {stretch->buckets[i]}});
    CO_TRY(SelectedRows more, co_await select(series::rows_statement(description_, selection, selected, from), wanted));
    rows.types = std::move(more.types);
    std::erase_if(more.all, [&](const SelectedRows::Row& row) { return time_of(row) == INT64_MIN; });
    const std::vector<SelectedRows::Row> known = std::exchange(rows.all, {});
    std::ranges::merge(known, more.all, std::back_inserter(rows.all), is_nearer, time_of, time_of);
    if (rows.all.size() > most) rows.all.resize(most);
  }
  if (is_newest) std::ranges::reverse(rows.all);
  co_return rows;
}

Task<Result<std::optional<series::Selection>>> TableReader::narrow_selection(const KeyValues& key,
                                                                             series::Window times) {
  CO_TRY(const Stretches stretches, co_await stretches_of(key));
  series::Selection selection = selection_of(key, times);
  size_t combinations = 1;
  for (size_t i = 0; i < description_.buckets.size(); ++i) {
    std::set<Bytes> values;
    for (const SeriesStretch& stretch : *stretches)
      if (stretch_overlaps(stretch, times)) values.insert(stretch.buckets[i]);
    if (values.empty()) co_return std::nullopt;
    combinations *= values.size();
    if (combinations > kNamedBucketsMax) co_return selection_of(key, times);  // the statement filters instead
    selection.conditions.push_back({description_.buckets[i], {values.begin(), values.end()}});
  }
  co_return selection;
}

}  // namespace ringlet::http
