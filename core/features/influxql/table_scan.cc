// Types that InfluxDB lacks appear as CQL casts them to text, or as JSON.
#include "core/features/influxql/table_scan.h"

#include <charconv>

#include "core/catalog/catalog.h"
#include "core/data/text_value.h"
#include "core/node/node.h"
#include "core/replication/rules/node_info.h"
#include "core/replication/series/level_fallback.h"
#include "core/series/tags.h"

namespace ringlet::influxql {

TableScan::TableScan(Execution& execution, const Measurement& measurement)
    : execution_(execution),
      measurement_(measurement),
      watch_(execution.watches.try_emplace(measurement.table->id, execution.node.shards(), measurement.table)
                 .first->second) {
  scan.axis = measurement.axis;
  scan.now = execution.expiry_time;
  scan.may_round = true;
  constexpr FormatVersion kSkipsNanFormat{4};
  scan.skips_nan = execution.node.catalog().format() >= kSkipsNanFormat;
}

size_t TableScan::add_field(const Column& column, std::optional<ColumnId> fallback) {
  const auto index =
      static_cast<size_t>(std::ranges::find(scan.fields, column.id, &series::ScanField::column) - scan.fields.begin());
  if (index == scan.fields.size()) scan.fields.push_back({column.id});
  if (fallback) scan.fields[index].fallback = fallback;
  return index;
}

SeriesReadOptions TableScan::read_options() const {
  return {replication_factor(execution_.schema->keyspace(measurement_.table->keyspace)->replication),
          execution_.options.level, execution_.node.info().tombstones.fail, true};
}

Task<Result<bool>> TableScan::list_values(const Column& tag, std::function<bool(const ListedTagValue&)> take) {
  SeriesReadOptions options = read_options();
  if (execution_.options.fallback != nullptr) options.level = execution_.options.fallback->level;
  return list_tag_values(execution_.node.coordinator(execution_.options.shard), measurement_.table, tag.id, options,
                         execution_.context, std::move(take));
}

Task<Result<series::Piece*>> TableScan::next() {
  co_await Executor::current()->yield_if_due();
  CO_TRY_STATUS(execution_.context.check());
  if (!read_) {
    CO_TRY(read_, co_await read_series(execution_.node.coordinator(execution_.options.shard), measurement_.table, scan,
                                       read_options(), execution_.options.fallback, execution_.context));
  }
  auto piece = co_await read_->next();
  CO_TRY_STATUS(watch_.check());
  if (piece && *piece == nullptr) co_await close();
  co_return piece;
}

Task<void> TableScan::close() {
  if (!read_) co_return;
  const SeriesReadCounts counts = read_->counts();
  execution_.node.shards()[execution_.options.shard]
      .requests.of(measurement_.table->id)
      .add_read(counts.rows, counts.tombstones);
  co_await read_->close();
  read_.reset();
}

std::string text_of(const Type& type, const series::Piece& piece, size_t field, size_t row) {
  if (!piece.columns[field].has(row)) return {};
  const series::Word word = piece.columns[field].values[row];
  const series::Kind kind = series::kind_of(type);
  if (kind == series::Kind::bytes) return series::text_of(type, piece.bytes[word]);
  if (type.kind == TypeKind::float_) return floating_text(static_cast<float>(real_of(kind, word)));
  return kind == series::Kind::real ? floating_text(real_of(kind, word)) : std::to_string(series::integer_of(word));
}

Result<Bytes> clustering_value(const Type& type, const series::Piece& piece, size_t field, size_t row) {
  if (!piece.columns[field].has(row)) return Bytes();
  if (series::kind_of(type) == series::Kind::bytes) return piece.bytes[piece.columns[field].values[row]];
  return parse_text(type.kind, text_of(type, piece, field, row));
}

Value value_of(const Type& type, BytesView bytes, Rows& texts) {
  if (type.kind == TypeKind::text || type.kind == TypeKind::ascii) return Value::of_text(bytes);
  if (bytes.empty()) return {};
  if (type.kind == TypeKind::boolean) return Value::of_boolean(bytes[0] != 0);
  const std::string text = series::text_of(type, bytes);
  if (type.kind != TypeKind::decimal && type.kind != TypeKind::varint) return texts.keep_text(text);
  double real = 0;
  return std::from_chars(text.data(), text.data() + text.size(), real).ec == std::errc() ? Value::of_real(real)
                                                                                         : Value{};
}

}  // namespace ringlet::influxql
