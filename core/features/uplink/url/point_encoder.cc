// A backslash escapes only separators, so no name can end with one. Nothing escapes a line break.
#include "core/features/uplink/url/point_encoder.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <optional>
#include <utility>

#include "core/base/checksum.h"
#include "core/base/uuid.h"
#include "core/cql/expr/multi_cell.h"
#include "core/data/json_value.h"
#include "core/data/keys.h"
#include "core/data/reconcile.h"
#include "core/series/field_value.h"
#include "core/series/series_option.h"

namespace ringlet {
namespace {

constexpr int64_t kPointNanosPerMilli = 1'000'000, kPointNanosPerDay = 86'400'000 * kPointNanosPerMilli;
constexpr const char* kUnwritableName =
    "line protocol cannot express a name or tag with a line break or a final backslash";

bool is_point_name(std::string_view name) { return !name.empty() && !name.contains('\n') && !name.ends_with('\\'); }

void append_point_name(std::string_view name, bool escapes_equals, std::string& out) {
  for (const char c : name) {
    if (c == ',' || c == ' ' || (c == '=' && escapes_equals)) out += '\\';
    out += c;
  }
}

void replace_double_colons(std::string& text, size_t from) {
  for (size_t at = text.find("::", from); at != std::string::npos; at = text.find("::", at)) text.replace(at, 2, "__");
}

// VictoriaMetrics ends a line at a line break even within quotes, and would take the rest for another point.
std::string point_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\' || c == '\n') out += '\\';
    out += c == '\n' ? 'n' : c;
  }
  return out + '"';
}

std::string point_float(double number) {
  if (!std::isfinite(number)) return {};
  std::array<char, 32> text{};
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), number).ptr};
}

template <class Integer>
bool digits_fit(const std::string& digits) {
  Integer number = 0;
  return std::from_chars(digits.data(), digits.data() + digits.size(), number).ec == std::errc{};
}

// Empty if the format has no such value.
std::string point_value(const Type& type, BytesView bytes, bool is_varint_unsigned) {
  switch (type.kind) {
    case TypeKind::boolean:
      return bytes.front() != 0 ? "true" : "false";
    case TypeKind::bigint:
    case TypeKind::timestamp:
      return std::to_string(ByteReader(bytes).big<int64_t>()) + 'i';
    case TypeKind::int_:
    case TypeKind::smallint:
    case TypeKind::tinyint:
    case TypeKind::varint: {
      const std::string digits = series::text_of(type, bytes);
      if (type.kind == TypeKind::varint && is_varint_unsigned && digits_fit<uint64_t>(digits)) return digits + 'u';
      return digits_fit<int64_t>(digits) ? digits + 'i' : "";
    }
    default:
      return series::holds_numbers(type) ? point_float(series::number_of(type, bytes))
                                         : point_string(series::text_of(type, bytes));
  }
}

// VictoriaMetrics stores the number in a string such as "1.5", and 0 for any other.
bool is_point_text(std::string_view value) {
  if (!value.starts_with('"')) return false;
  const std::string_view text = value.substr(1, value.size() - 2);
  const size_t digits = text.starts_with('-') ? 1 : 0;
  if (text.size() == digits || text[digits] < '0' || text[digits] > '9' || text.ends_with('.')) return true;
  double number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  return parsed.ec != std::errc{} || parsed.ptr != text.data() + text.size();
}

void append_point_field(std::string_view name, const std::string& value, PointStyle style, PointLine& line) {
  const bool is_text = is_point_text(value);
  if (is_text && style.omits_text) return;
  if (value.empty() || !is_point_name(name)) {
    line.fault = value.empty() ? "line protocol cannot express NaN, infinity or so large an integer; any other "
                                 "fields were sent"
                               : kUnwritableName;
    return;
  }
  line.has_text |= is_text;
  const size_t name_at = line.text.size();
  append_point_name(name, true, line.text);
  if (name == series::kTimeColumn) line.text += series::kFieldSuffix;  // InfluxDB would drop it
  if (!style.has_colons) replace_double_colons(line.text, name_at);
  line.text.append("=").append(value).append(",");
  const char suffix = value.back();
  line.shape = hash64(name, line.shape + (suffix >= '0' && suffix <= '9' ? 0 : static_cast<uint8_t>(suffix)));
}

std::optional<int64_t> point_time(const Type& type, BytesView bytes, int64_t nanos) {
  if (bytes.empty()) return std::nullopt;
  const bool is_uuid = type.kind == TypeKind::timeuuid;
  int64_t time = is_uuid ? static_cast<int64_t>(time_uuid_ticks(uuid_from_bytes(bytes))) - kUuidEpochOffsetTicks
                         : ByteReader(bytes).big<int64_t>();
  if (__builtin_mul_overflow(time, is_uuid ? 100 : kPointNanosPerMilli, &time)) return std::nullopt;
  if (is_uuid && nanos != 0) time -= time % kPointNanosPerMilli;
  if (__builtin_add_overflow(time, nanos, &time)) return std::nullopt;
  return time;
}

bool is_date_of_day(const Type& type, BytesView bytes, int64_t day) {
  constexpr int64_t kEpochDate = int64_t{1} << 31;
  return type.kind == TypeKind::date && !bytes.empty() && ByteReader(bytes).big<uint32_t>() - kEpochDate == day;
}

// Empty if it cannot be expressed. A line that begins with # is a comment.
std::string point_series(const std::string& measurement, series::TagList tags, PointStyle style) {
  if (!is_point_name(measurement) || measurement.starts_with('#')) return {};
  std::string text;
  append_point_name(measurement, false, text);
  std::ranges::sort(tags);
  for (const auto& [name, value] : tags) {
    if (value.empty()) continue;
    if (!is_point_name(name) || !is_point_name(value)) return {};
    const size_t name_at = text.size();
    append_point_name(name, true, text += ',');
    if (!style.has_colons) replace_double_colons(text, name_at);
    append_point_name(value, true, text += '=');
  }
  return text + ' ';
}

// A tag that differs from an earlier one of its name gets a suffix. So does `time`, which InfluxDB reserves.
void add_point_tag(std::string name, std::string value, series::TagList& tags) {
  for (;; name += series::kTagSuffix) {
    const auto same = std::ranges::find(tags, name, &series::TagList::value_type::first);
    if (same != tags.end() && same->second == value) return;
    if (same == tags.end() && name != series::kTimeColumn) break;
  }
  tags.emplace_back(std::move(name), std::move(value));
}

}  // namespace

Status check_url_table(UplinkFormat format, const Table& table) {
  if (format != UplinkFormat::line_protocol || series::time_column(table) != nullptr) return {};
  return invalid(table.keyspace + "." + table.name +
                 " has no time column, which line protocol needs: use --format json for it");
}

std::vector<std::string> text_columns(const Table& table) {
  std::vector<std::string> names;
  for (const series::Field& field : series::describe(table).fields)
    for (const Column* column : field.others)
      if (column->type->kind != TypeKind::timestamp) names.push_back(column->name);
  for (const std::vector<Column>* columns : {&table.regulars, &table.statics})
    for (const Column& column : *columns)
      if (column.type->is_multi_cell()) names.push_back(column.name);
  return names;
}

PointEncoder::PointEncoder(const TargetRow& example, std::string measurement)
    : table_(example.table),
      source_(example.source),
      description_(series::describe(*source_)),
      measurement_(std::move(measurement)),
      has_declared_key_(series::series_option(source_->options).key.has_value()) {
  for (const series::Tag& tag : description_.tags) has_row_tags_ |= tag.column->kind == ColumnKind::clustering;
}

void PointEncoder::read_cells(BytesView cells, Seconds now) {
  cells_.clear();
  RowReader reader(cells);
  for (CellView cell; reader.next(cell);)
    if (cell.live_at(now)) cells_.push_back(cell);
}

// CQL allows a number without bytes, which is no value.
const CellView* PointEncoder::sent_cell(const Column* column) const {
  const auto cell = std::ranges::lower_bound(cells_, column->id, {}, &CellView::column);
  if (cell == cells_.end() || cell->column != column->id) return nullptr;
  if (column != description_.time && table_->find(column->id) == nullptr) return nullptr;
  const bool is_number = series::holds_numbers(*column->type) || column->type->kind == TypeKind::timestamp;
  return is_number && cell->value.empty() ? nullptr : &*cell;
}

series::TagList PointEncoder::tags_of(const TargetRow& row, const std::vector<Bytes>& clustering, BytesView statics,
                                      Seconds now, int64_t day) const {
  const std::vector<BytesView> key = split_partition_key(*source_, row.source_key);
  series::TagList tags;
  if (table_->partition_key.size() > key.size())
    tags.emplace_back(series::kSiteColumn, split_partition_key(*table_, row.partition_key).front());
  for (const auto& [name, column] : description_.tags) {
    if (column->kind == ColumnKind::static_) continue;
    const BytesView bytes =
        column->kind == ColumnKind::partition_key ? key[column->position] : BytesView(clustering[column->position]);
    // A column that only looks like a bucket may be all that keeps two points apart.
    if (description_.is_bucket(*column) && (has_declared_key_ || is_date_of_day(*column->type, bytes, day))) continue;
    if (column != description_.tag_set)
      add_point_tag(name, series::text_of(*column->type, bytes), tags);
    else
      for (auto& [tag, value] : series::parse_tag_set(bytes)) add_point_tag(std::move(tag), std::move(value), tags);
  }
  for (const auto& [name, column] : description_.tags) {
    if (column->kind != ColumnKind::static_ || table_->find(column->id) == nullptr) continue;
    if (const auto bytes = series::tag_value(description_, *column, key, statics, now))
      add_point_tag(name, series::text_of(*column->type, *bytes), tags);
  }
  return tags;
}

void PointEncoder::add_field(const series::Field& field, PointStyle style, PointLine& line) const {
  const auto add = [&](std::string_view name, const Column* column) {
    if (const CellView* cell = sent_cell(column))
      append_point_field(name, point_value(*column->type, cell->value, style.has_unsigned && description_.is_standard),
                         style, line);
  };
  if (field.numbers.size() + field.others.size() == 1) return add(field.name, field.column);
  const auto number = std::ranges::find_if(field.numbers, [this](const Column* one) { return sent_cell(one); });
  const bool has_number = number != field.numbers.end();
  if (style.separates_siblings) {
    // Without a number, it is the text that the target has rejected under the field's name.
    const std::string own = has_number ? field.name : series::sibling_name(field.name, *field.column->type);
    for (const series::Columns* columns : {&field.numbers, &field.others})
      for (const Column* column : *columns) add(column == field.column ? own : column->name, column);
    return;
  }
  if (has_number)
    append_point_field(field.name, point_float(series::number_of(*(*number)->type, sent_cell(*number)->value)), style,
                       line);
  for (const Column* column : field.others) {
    if (column != field.others.front())
      add(column->name, column);
    else if (!has_number)
      add(field.name, column);
  }
}

void PointEncoder::add_collection(const Column& column, BytesView cells, Seconds now, PointStyle style,
                                  PointLine& line) const {
  if (sent_cell(&column) == nullptr) return;
  cql::CellRun elements;
  RowReader reader(cells);
  for (CellView cell; reader.next(cell);)
    if (cell.column == column.id && cell.live_at(now)) elements.add(cell, reader, now);
  append_point_field(column.name, point_string(to_json(*column.type, cql::assemble(*column.type, elements))), style,
                     line);
}

PointLine PointEncoder::encode(const TargetRow& row, BytesView cells, BytesView statics, Seconds now,
                               PointStyle style) {
  if (row.kind != RowChange::Kind::row || cells.empty() || !row_is_live(cells, now)) return {};
  const Column* const time_column = description_.time;
  if (time_column == nullptr) return {.fault = "its table has no time column, which line protocol needs"};
  const auto clustering = split_position(*source_, row.position, RowReader(cells).clustering_as_written());
  if (!clustering || clustering->size() != source_->clustering.size()) return {.fault = "its key cannot be read"};
  read_cells(cells, now);

  BytesView time_bytes;
  if (description_.has_readings())
    time_bytes = (*clustering)[time_column->position];
  else if (const CellView* cell = sent_cell(time_column))
    time_bytes = cell->value;
  const int64_t nanos =
      description_.nanos != nullptr ? ByteReader((*clustering)[description_.nanos->position]).big<int32_t>() : 0;
  const auto time = point_time(*time_column->type, time_bytes, nanos % kPointNanosPerMilli);
  if (!time) return {.fault = "its time is missing or outside the years 1677 to 2262"};

  // Ingest keeps points of one key and time apart by whole milliseconds in `nanos`.
  const int64_t twin = nanos / kPointNanosPerMilli;
  const int64_t day = (*time / kPointNanosPerDay) - (*time % kPointNanosPerDay < 0 ? 1 : 0);
  const bool has_own_tags = has_row_tags_ || twin != 0 || style.tags_time;
  if (series_.empty() || has_own_tags || series_day_ != day || series_key_ != row.source_key ||
      series_statics_ != statics || series_has_colons_ != style.has_colons) {
    series::TagList tags = tags_of(row, *clustering, statics, now, day);
    if (style.tags_time) add_point_tag(time_column->name, series::text_of(*time_column->type, time_bytes), tags);
    if (twin != 0) add_point_tag(series::kNanosColumn, std::to_string(twin), tags);
    series_ = point_series(measurement_, std::move(tags), style);
    series_has_colons_ = style.has_colons;
    series_key_ = row.source_key;
    series_statics_ = statics;
    series_day_ = day;
  }
  if (series_.empty()) return {.fault = kUnwritableName};
  PointLine line;
  line.text.reserve(series_.size() + cells.size() + 32);
  line.text = series_;
  if (has_own_tags) series_.clear();

  for (const series::Field& field : description_.fields) add_field(field, style, line);
  for (const Column& column : source_->regulars)
    if (column.type->is_multi_cell()) add_collection(column, cells, now, style, line);
  for (const Column& column : source_->statics) {
    if (!column.type->is_multi_cell() || statics.empty()) continue;
    read_cells(statics, now);
    add_collection(column, statics, now, style, line);
  }
  if (line.text.back() == ',') {
    line.text.back() = ' ';
    line.text.append(std::to_string(*time)).append("\n");
    return line;
  }
  const bool is_only_key = source_->regulars.empty();
  return {.fault = is_only_key ? "its table has no field, which line protocol needs" : line.fault};
}

// A write that moves a field to a sibling column, or replaces a collection, has a tombstone but deletes nothing at the target.
bool PointEncoder::deletes(const TargetRow& row) const {
  if (row.cells.empty()) return !row.deletion.none();
  if (row.times.deleted == kNoExpiry) return false;
  RowReader reader(row.cells);
  if (!reader.deletion().none()) return true;
  std::vector<ColumnId> deleted, written;
  for (const ComplexDeletion& emptied : reader.complex_deletions()) deleted.push_back(emptied.column);
  for (CellView cell; reader.next(cell);) (cell.kind == CellKind::tombstone ? deleted : written).push_back(cell.column);
  const auto field_id = [this](ColumnId id) {
    const Column* const column = source_->find(id);
    const series::Field* const field = column != nullptr ? description_.field_of(*column) : nullptr;
    return field != nullptr ? field->column->id : id;
  };
  if (!deleted.empty()) std::ranges::transform(written, written.begin(), field_id);
  return std::ranges::any_of(deleted, [&](ColumnId id) {
    return table_->find(id) != nullptr && std::ranges::count(written, field_id(id)) == 0;
  });
}

}  // namespace ringlet
