// The rules are Cassandra's for its ANN queries, each with its message.
#include "core/cql/expr/nearness.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "core/base/ascii.h"
#include "core/cql/plan/restriction.h"

namespace ringlet::cql {
namespace {

constexpr uint64_t kNearestMax = 1000;  // rows that one query may ask for

std::unexpected<Error> needs_limit() {
  return invalid("Top-K queries must have a limit specified and the limit must be less than the query page size");
}

bool is_key(const Column& column) {
  return column.kind == ColumnKind::partition_key || column.kind == ColumnKind::clustering;
}

double element(BytesView vector, size_t i) {
  return std::bit_cast<float>(load_big<uint32_t>(vector.data() + i * sizeof(float)));
}

}  // namespace

std::optional<Measure> measure_named(std::string_view name) {
  if (name == "cosine") return Measure::cosine;
  if (name == "euclidean") return Measure::euclidean;
  if (name == "dot_product") return Measure::dot_product;
  return std::nullopt;
}

std::optional<double> similarity(Measure measure, BytesView a, BytesView b) {
  double product = 0, squares_a = 0, squares_b = 0, distance = 0;
  for (size_t i = 0; i < a.size() / sizeof(float); ++i) {
    const double x = element(a, i), y = element(b, i);
    product += x * y;
    squares_a += x * x;
    squares_b += y * y;
    distance += (x - y) * (x - y);
  }
  if (measure == Measure::euclidean) return 1 / (1 + distance);
  if (measure == Measure::dot_product) return (1 + product) / 2;
  if (squares_a == 0 || squares_b == 0) return std::nullopt;
  return (1 + product / std::sqrt(squares_a * squares_b)) / 2;
}

std::optional<Measure> measure_of(const Table& table, const Column& column) {
  if (column.type->kind != TypeKind::vector || is_key(column)) return std::nullopt;
  for (const TableIndex& index : table.indexes) {
    if (index.column != column.name || index.kind != IndexKind::sai) continue;
    const auto option = index.options.find("similarity_function");
    return option == index.options.end() ? Measure::cosine : measure_named(lower_case(option->second));
  }
  return std::nullopt;
}

std::optional<double> BoundNearness::of(const RowInput& row) const {
  const auto vector = row.simple_value(slot);
  if (!vector || vector->size() != to.size()) return std::nullopt;
  const auto near = similarity(measure, *vector, to);
  return near && std::isfinite(*near) ? near : std::nullopt;  // written before there was an index
}

Status can_be_near(Measure measure, BytesView vector) {
  for (size_t i = 0; i < vector.size() / sizeof(float); ++i)
    if (!std::isfinite(element(vector, i)))
      return invalid("Vectors with NaN or Infinity cannot be indexed or queried by their distance");
  if (!similarity(measure, vector, vector))
    return invalid("Zero vectors cannot be indexed or queried with cosine similarity");
  return {};
}

Result<std::optional<Nearness>> Nearness::prepare(const Select& select, const Table& table, RowShape& shape,
                                                  TermContext& context) {
  const auto found = std::ranges::find_if(select.order_by, [](const Ordering& o) { return o.near.has_value(); });
  if (found == select.order_by.end()) return std::nullopt;
  if (select.order_by.size() > 1) return invalid("ANN ordering does not support any other ordering");
  TRY(const Column* column, find_column(table, found->column));
  if (column->type->kind != TypeKind::vector || column->type->parameters[0]->kind != TypeKind::float_)
    return invalid("ANN ordering is only supported on float vector indexes");
  if (found->descending) return invalid("Descending ANN ordering is not supported");
  if (is_key(*column) && std::ranges::find(table.indexes, column->name, &TableIndex::column) != table.indexes.end())
    return invalid("ANN ordering is not supported on columns of the primary key");
  const auto measure = measure_of(table, *column);
  if (!measure) return invalid("ANN ordering by vector requires the column to be indexed");
  if (!select.limit) return needs_limit();
  if (select.per_partition_limit) return invalid("Top-K queries do not support per-partition limits");
  Nearness nearness;
  nearness.column_ = column;
  nearness.slot_ = shape.slot_of(*column);
  nearness.measure_ = *measure;
  TRY(nearness.to_,
      prepare_term(*found->near, Receiver{table.keyspace, table.name, column->name, column->type}, context));
  return nearness;
}

Result<BoundNearness> Nearness::bind(const Evaluation& evaluation, std::optional<uint64_t> limit) const {
  if (!limit) return needs_limit();
  if (*limit > kNearestMax)
    return invalid("Use of ANN OF in an ORDER BY clause requires a LIMIT that is not greater than " +
                   std::to_string(kNearestMax) + ". LIMIT was " + std::to_string(*limit));
  TRY(const TermValue to, to_->evaluate(evaluation));
  if (!to.has_bytes()) return unsupported_value(to, "value", *column_);
  TRY_STATUS(can_be_near(measure_, to.bytes()));
  return BoundNearness{slot_, measure_, Bytes(to.bytes())};
}

}  // namespace ringlet::cql
