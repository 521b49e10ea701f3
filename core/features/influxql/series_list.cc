// If the condition names every tag of the partition key, only those partitions are read. Otherwise the index of series narrows
// the scan of keys and static rows as far as it can.
#include "core/features/influxql/series_list.h"

#include "core/base/murmur3.h"
#include "core/data/keys.h"
#include "core/data/row.h"
#include "core/data/text_value.h"
#include "core/features/influxql/sorted_series.h"
#include "core/features/influxql/tag_conditions.h"
#include "core/features/ingest/line_protocol.h"
#include "core/influxql/operators/evaluate.h"
#include "core/series/tags.h"

namespace ringlet::influxql {
namespace {

constexpr size_t kNamedPartitionsMax = 256, kNamedBytesMax = 1024;

Result<Bytes> partition_key_of(const Measurement& measurement, std::vector<ingest::Tag> tags) {
  if (measurement.description.is_standard) {
    std::vector<BytesView> parts;
    if (measurement.table->partition_key.size() >
        1) {  // the site comes first, and its series has its own names of tags
      parts.push_back(std::exchange(tags.front().value, {}));
      for (ingest::Tag& tag : tags)
        if (tag.name.starts_with("site::tag")) tag.name = "site";
      std::ranges::sort(tags, {}, &ingest::Tag::name);
    }
    std::erase_if(tags, [](const ingest::Tag& tag) { return tag.value.empty(); });
    Bytes key;
    ingest::append_series_key(tags, key);
    parts.emplace_back(key);
    return make_partition_key(*measurement.table, parts);
  }
  std::vector<Bytes> parts;
  for (const Column& column : measurement.table->partition_key) {
    TRY(parts.emplace_back(), parse_text(column.type->kind, tags[column.position].value));
  }
  return make_partition_key(*measurement.table, {parts.begin(), parts.end()});
}

// The tags that make up the partition key, in its order. Empty if the key cannot be made from tags.
std::vector<const Key*> tags_of_key(const Measurement& measurement) {
  const Table& table = *measurement.table;
  const ColumnKind kind = measurement.description.is_standard ? ColumnKind::static_ : ColumnKind::partition_key;
  std::vector<const Key*> tags;
  for (const Key& key : measurement.keys) {
    if (key.column->kind != kind) continue;
    const TypeKind type = key.column->type->kind;
    if (measurement.description.is_standard ? type != TypeKind::text : type >= TypeKind::list) return {};
    tags.insert(
        measurement.description.is_standard ? std::ranges::upper_bound(tags, key.name, {}, &Key::name) : tags.end(),
        &key);
  }
  const bool is_whole = measurement.description.is_standard
                            ? std::ranges::count(table.dropped, kind, &DroppedColumn::kind) == 0
                            : tags.size() == table.partition_key.size();
  if (!is_whole) tags.clear();
  if (!tags.empty() && measurement.description.is_standard && table.partition_key.size() > 1)
    tags.insert(tags.begin(), measurement.find("site", true));
  return tags;
}

}  // namespace

SeriesList::SeriesList(Execution& execution, const Plan& plan, const Measurement& measurement,
                       std::span<const std::string> tags)
    : condition(plan.condition),
      labels(1),
      row(plan.input_width()),
      is_known(row.size()),
      execution_(execution),
      plan_(plan),
      measurement_(measurement),
      table_(execution, measurement),
      memory_(execution),
      seen_memory_(execution),
      label_of_slot_(row.size()),
      is_of_partition_(row.size()) {
  for (const std::string& tag : tags) {
    const Key* key = key_for(tag, true);
    labels.push_back(key == nullptr ? nullptr : key->column);
  }
  for (const Column& column : measurement.table->clustering)
    if (precedes_time(column)) label_of(column);
  for (size_t slot = 1; slot < row.size(); ++slot) {
    const Input& input = plan.inputs[slot - 1];
    const Key* key = key_for(input.name, input.is_tag);
    if (key != nullptr && input.is_tag && (!is_in_rows(key->column) || std::ranges::count(labels, key->column) != 0))
      label_of_slot_[slot] = label_of(*key->column);
    if (key == nullptr && input.is_tag && input.name == kNameTag) row[slot] = Value::of_text(measurement.name);
    is_known[slot] = key == nullptr || label_of_slot_[slot] != 0;
    is_of_partition_[slot] = key == nullptr || !is_in_rows(key->column);
  }
  for (const Column* label : labels)
    if (is_in_rows(label)) table_.add_field(*label);
  splits_partitions = !table_.scan.fields.empty();
}

// A write to a user's own table may have put a tag into a regular column.
const Key* SeriesList::key_for(std::string_view name, bool is_tag) const {
  const Key* key = measurement_.find(name, is_tag);
  if (key != nullptr || !is_tag || measurement_.description.is_standard) return key;
  return measurement_.find(name, false);
}

bool SeriesList::precedes_time(const Column& column) const {
  const Column& time = *measurement_.description.time;
  return column.kind == ColumnKind::clustering &&
         (time.kind != ColumnKind::clustering || column.position < time.position);
}

std::vector<size_t> SeriesList::slots_of_labels() const {
  std::vector<size_t> slots;
  for (size_t slot = 1; slot < row.size(); ++slot)
    if (label_of_slot_[slot] != 0) slots.push_back(slot);
  std::ranges::sort(slots, {}, [this](size_t slot) { return label_of_slot_[slot]; });
  return slots;
}

size_t SeriesList::label_of(const Column& column) {
  const auto index = static_cast<size_t>(std::ranges::find(labels, &column) - labels.begin());
  if (index == labels.size()) labels.push_back(&column);
  return index;
}

void SeriesList::require_rows(const series::Scan& tested) {
  MUST(!splits_partitions);
  series::Scan& scan = table_.scan;
  scan.fields.clear();
  scan.tests = tested.tests;
  for (series::ScanTest& test : scan.tests) {
    const series::ScanField& field =
        tested.fields[std::exchange(test.field, static_cast<uint32_t>(scan.fields.size()))];
    scan.fields.push_back({field.column, field.fallback});
  }
}

Expr SeriesList::enter(const Series& series) {
  for (size_t slot = 1; slot < row.size(); ++slot)
    if (label_of_slot_[slot] != 0) row[slot] = tag_value(series.key[label_of_slot_[slot]]);
  return residual(condition, row.data(), is_known);
}

// The values that the condition allows in the column; empty if it does not list them.
std::vector<std::string> SeriesList::choices_for(const Expr& test, const Column& column) const {
  std::vector<std::string> choices;
  if (test.op <= Op::all) {
    for (const Expr& part : test.args) {
      std::vector<std::string> more = choices_for(part, column);
      if (more.empty() == (test.op == Op::any)) return more;
      choices.insert(choices.end(), more.begin(), more.end());
      if (choices.size() > kNamedPartitionsMax) return {};
    }
  } else if (is_comparison(test.op) && test.args[0].op == Op::tag_column &&
             labels[label_of_slot_[test.args[0].slot]] == &column) {
    const Expr& other = test.args[1];
    if (test.op == Op::equal && other.op == Op::string) choices.push_back(other.text);
    if (test.op == Op::matches) choices.assign(other.regex->choices().begin(), other.regex->choices().end());
  }
  return choices;
}

std::vector<ReadRange> SeriesList::named_partitions() const {
  const std::vector<const Key*> keys = tags_of_key(measurement_);
  std::vector<std::vector<std::string>> choices;
  size_t count = keys.empty() ? 0 : 1;
  for (const Key* key : keys) {
    count *= choices.emplace_back(choices_for(condition, *key->column)).size();
    if (count == 0 || count > kNamedPartitionsMax) return {};
  }
  std::vector<ReadRange> ranges;
  for (size_t combination = 0; combination < count; ++combination) {
    std::vector<ingest::Tag> tags;
    for (size_t i = 0, rest = combination; i < keys.size(); rest /= choices[i++].size())
      tags.push_back({keys[i]->name, choices[i][rest % choices[i].size()]});
    const Result<Bytes> key = partition_key_of(measurement_, std::move(tags));
    if (!key || key->size() > kNamedBytesMax) return {};
    ReadRange range{.one_partition = true};
    append_partition_prefix(token_of(*key), *key, range.first_prefix);
    if (std::ranges::count(ranges, range.first_prefix, &ReadRange::first_prefix) == 0)
      ranges.push_back(std::move(range));
  }
  return ranges;
}

Status SeriesList::begin_partition(const series::Piece& piece) {
  const Table& table = *measurement_.table;
  seen_.clear();
  TRY_STATUS(seen_memory_.set(0));
  current_.prefix = piece.prefix;
  current_.key.assign(labels.size(), {});
  current_.key[0] = measurement_.name;
  if (labels.size() == 1) return {};
  TRY(const PartitionPrefix partition, read_partition_prefix(piece.prefix));
  const std::vector<BytesView> parts = split_partition_key(table, partition.partition_key);
  for (size_t i = 1; i < labels.size(); ++i) {
    if (labels[i] == nullptr || is_in_rows(labels[i])) continue;
    if (const auto value =
            series::tag_value(measurement_.description, *labels[i], parts, piece.static_row, table_.scan.now))
      current_.key[i] = series::text_of(*labels[i]->type, *value);
  }
  return {};
}

void SeriesList::sort(std::vector<Series>& found) const {
  std::ranges::sort(found, {}, &Series::key);
  if (plan_.is_descending) std::ranges::reverse(found);
}

// Leaves the last groups to the next part. A group that fills the part alone is folded. If its rows need an order, they are then
// sorted, so the listing first tries whether the series that have rows are few enough to be merged.
Status SeriesList::shorten(std::vector<Series>& found) {
  if (should_sort(found.size())) {
    restart_ = Restart::sorted;
    return {};
  }
  sort(found);
  const auto group = [&](size_t index) { return group_of(found[index]); };
  const size_t middle = found.size() * 3 / 4;
  size_t end = middle;
  while (end > 0 && std::ranges::equal(group(end - 1), group(middle))) --end;
  const bool is_one_group = end == 0;
  while (is_one_group && end < found.size() && std::ranges::equal(group(end), group(0))) ++end;
  if (end < found.size()) part_->last.assign(group(end - 1).begin(), group(end - 1).end());
  const bool may_list_fewer = is_sorted() || (!table_.scan.checks_rows && !splits_partitions);
  if (is_one_group && (!needs_order(plan_) || !may_list_fewer || (plan_.calls.empty() && plan_.rows.end() < end))) {
    folded_.emplace_back(group(0).begin(), group(0).end());
    found[0].is_folded = true;
    end = 1;
  } else if (is_one_group) {
    restart_ = Restart::with_rows;
  }
  size_t freed = 0;
  for (; found.size() > end; found.pop_back()) freed += series_bytes(found.back());
  return memory_.set(memory_.bytes() - freed);
}

Status SeriesList::add_current(std::vector<Series>& found) {
  const Expr rest = enter(current_);
  if (rest.is_false()) return {};
  has_match_ = true;
  if (restart_ != Restart::none || (sorting_ == nullptr && !part_->contains(current_.key))) return {};
  current_.meets_condition = rest.is_true();
  is_decided &= rest.is_true() || sorting_ != nullptr;
  if (std::ranges::count_if(folded_, [&](GroupKey key) { return std::ranges::equal(key, group_of(current_)); }) != 0)
    return {};
  if (sorting_ != nullptr) {
    sorting_->add(current_);
  } else {
    TRY_STATUS(memory_.add(series_bytes(current_)));
    found.push_back(current_);
  }
  if (splits_partitions && !is_sorted()) {
    TRY_STATUS(seen_memory_.add(series_bytes(current_)));
    seen_.insert(current_.key);
  }
  return part_->cut == ListPart::Cut::by_group && memory_.bytes() > bytes_max_ ? shorten(found) : Status{};
}

Status SeriesList::add_rows(const series::Piece& piece, std::vector<Series>& found) {
  for (size_t at = 0; at < piece.times.size(); ++at) {
    for (size_t i = 1; i < labels.size(); ++i)
      if (is_in_rows(labels[i])) current_.key[i] = text_of(*labels[i]->type, piece, table_.add_field(*labels[i]), at);
    if (seen_.contains(current_.key) || enter(current_).is_false()) continue;
    std::vector<Bytes> parts;
    for (const Column& column : measurement_.table->clustering) {
      if (!precedes_time(column)) break;
      TRY(parts.emplace_back(), clustering_value(*column.type, piece, table_.add_field(column), at));
    }
    current_.position = make_position(*measurement_.table, {parts.begin(), parts.end()});
    TRY_STATUS(add_current(found));
  }
  return {};
}

Task<Status> SeriesList::scan_ranges(bool needs_rows, std::vector<Series>& found) {
  for (;;) {
    CO_TRY(const series::Piece* piece, co_await table_.next());
    if (piece == nullptr || restart_ != Restart::none) co_return Status{};
    if (sorting_ != nullptr && sorting_->records.is_full() && !co_await sorting_->records.spill()) {
      part_->may_sort = false;
      co_return Status{};
    }
    if (piece->begins_partition && part_->cut == ListPart::Cut::by_token && memory_.bytes() > bytes_max_ &&
        !table_.scan.ranges[0].one_partition) {
      part_->next_prefix = piece->prefix;
      co_return Status{};
    }
    if (piece->begins_partition) CO_TRY_STATUS(begin_partition(*piece));
    if (!splits_partitions) {
      if (piece->has_rows || !needs_rows) CO_TRY_STATUS(add_current(found));
    } else if (enter(current_); residual(condition, row.data(), is_of_partition_).is_false()) {
      table_.skip_partition();
    } else {
      CO_TRY_STATUS(add_rows(*piece, found));
    }
  }
}

Task<Status> SeriesList::plan_tags() {
  std::vector<const Column*> columns(row.size());
  for (size_t slot = 1; slot < row.size(); ++slot) {
    const Column* const column = labels[label_of_slot_[slot]];
    if (column != nullptr && series::is_indexed_tag(*measurement_.table, *column)) columns[slot] = column;
  }
  CO_TRY(table_.scan.tags, co_await plan_tag_filter(condition, columns, table_));
  co_return Status{};
}

Task<Status> SeriesList::scan_table(std::vector<Series>& found) {
  series::Scan& scan = table_.scan;
  has_match_ = false;
  scan.ranges = named_partitions();
  Status status;
  if (!scan.ranges.empty()) status = co_await scan_ranges(scan.checks_rows, found);
  // CQL may have filled a table of the standard layout with other keys than the sorted tags.
  if (status && (scan.ranges.empty() || (!has_match_ && measurement_.description.is_standard))) {
    scan.ranges = {ReadRange{.first_prefix = std::exchange(part_->next_prefix, {})}};
    if (!condition.is_true() && scan.tags.empty()) status = co_await plan_tags();
    if (status) status = co_await scan_ranges(scan.checks_rows, found);
  }
  co_await table_.close();
  scan.ranges = {};
  seen_.clear();
  co_return status ? seen_memory_.set(0) : status;
}

bool SeriesList::is_sorted() const { return part_->sorted && &part_->sorted->measurement == &measurement_; }

// One group, or the few of a small SLIMIT, need only one part. If other tables have filled the part, the next one may hold this table.
bool SeriesList::should_sort(size_t listed) const {
  return part_->may_sort && !part_->sorted && !plan_.tags.empty() && plan_.series.end() > listed / 2 &&
         bytes_max_ > execution_.bytes_max() / 3;
}

// The statement continues without the sorted list if the disk or the memory has no room for it.
Task<Status> SeriesList::sort_table(std::vector<Series>& found) {
  auto sorted = std::make_shared<SortedSeries>(execution_, measurement_, plan_.is_descending);
  sorting_ = sorted.get();
  Status status = sorted->memory.set(sorted->bytes_max);
  if (status) status = co_await scan_table(found);
  sorting_ = nullptr;
  if (!status && status.error().code != Errc::invalid && status.error().code != Errc::overloaded) co_return status;
  part_->may_sort = status && part_->may_sort && co_await sorted->records.finish();
  seen_.clear();
  if (part_->may_sort) {
    CO_TRY_STATUS(sorted->memory.set(sorted->records.bytes()));
    part_->sorted = sorted;
  }
  sorted.reset();
  co_return seen_memory_.set(0);
}

Task<Status> SeriesList::read_sorted(std::vector<Series>& found) {
  SortedSeries& sorted = *part_->sorted;
  const bool is_one_group = part_->cut == ListPart::Cut::by_token;
  Bytes from = std::exchange(part_->next_prefix, {});
  if (from.empty()) from = sorted.start_of(is_one_group ? part_->only : GroupKey(part_->after));
  CO_TRY_STATUS(execution_.context.check());
  CO_TRY_STATUS(co_await sorted.records.seek(std::move(from)));
  current_.key.assign(labels.size(), measurement_.name);
  while (!sorted.records.record().empty() && restart_ == Restart::none) {
    sorted.read(current_);
    if (is_one_group ? !part_->contains(current_.key) : part_->precedes(part_->last, current_.key)) break;
    if (is_one_group && memory_.bytes() > bytes_max_) {
      part_->next_prefix = sorted.records.record();
      break;
    }
    CO_TRY_STATUS(add_current(found));
    CO_TRY_STATUS(co_await sorted.records.next());
  }
  co_return Status{};
}

Task<Status> SeriesList::find(Window times, bool needs_rows, ListPart& part, std::vector<Series>& found) {
  found.clear();
  CO_TRY_STATUS(memory_.set(0));
  if (part.sorted && part.precedes({&part.sorted->measurement.name, 1}, part.after)) part.sorted.reset();
  const size_t shared = execution_.bytes_max() / (part.cut == ListPart::Cut::by_token ? 8 : 2);  // by all lists
  bytes_max_ = std::max(shared - std::min(shared, execution_.bytes), execution_.bytes_max() / 32);
  part_ = &part;
  series::Scan& scan = table_.scan;
  scan.wants = splits_partitions ? series::Scan::Wants::points : series::Scan::Wants::partitions;
  scan.times = times;
  scan.checks_rows = needs_rows || !scan.tests.empty();
  const Status status = co_await (is_sorted() ? read_sorted(found) : scan_table(found));
  if (const Restart restart = std::exchange(restart_, Restart::none); status && restart != Restart::none) {
    folded_.clear();
    found = std::vector<Series>();
    CO_TRY_STATUS(memory_.set(0));
    if (restart == Restart::sorted) {
      CO_TRY_STATUS(co_await sort_table(found));
    } else if (is_sorted()) {  // the merge needs its memory
      part.sorted.reset();
      part.may_sort = false;
    }
    co_return co_await find(times, needs_rows || restart == Restart::with_rows, part, found);
  }
  if (!folded_.empty()) found.shrink_to_fit();
  if (part.cut != ListPart::Cut::by_token) sort(found);
  co_return status;
}

}  // namespace ringlet::influxql
