// The deletion of what was there before, which an INSERT of a whole collection brings, is left out: there was nothing before.
#include "cli/transfer/dataset/row_maker.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/cql/syntax/parser.h"
#include "core/data/identifier.h"
#include "core/data/keys.h"

namespace ringlet::cli {
namespace {

// Elements of a list are in the order of such times: the same for the same row, whenever it is made.
class ListTimes final : public cql::EvaluationContext {
 public:
  Timestamp now() override { return {}; }
  Uuid time_uuid() override { return ringlet::time_uuid(++ticks_, 0); }
  Uuid random_uuid() override { return {}; }

 private:
  uint64_t ticks_ = static_cast<uint64_t>(kUuidEpochOffsetTicks);
};

// Appends the row without what would hide older values: there are none.
void append_values(BytesView row, Bytes& out) {
  RowReader reader(row);
  RowBuilder values(out);
  if (!reader.liveness().none()) values.liveness(reader.liveness());
  if (!reader.clustering_as_written().empty()) values.clustering_as_written(reader.clustering_as_written());
  for (CellView cell; reader.next(cell);)
    if (cell.kind != CellKind::tombstone) values.cell(cell);
  values.finish();
}

std::string insert_of(const Table& table, std::span<const TableColumn> columns, const std::vector<size_t>& wanted) {
  std::string names, markers;
  for (const size_t i : wanted) {
    names += (names.empty() ? "" : ", ") + quote_if_needed(columns[i].name);
    markers += markers.empty() ? "?" : ", ?";
  }
  return "INSERT INTO " + TableName{table.keyspace, table.name}.cql() + " (" + names + ") VALUES (" + markers + ")";
}

}  // namespace

Result<RowMaker> RowMaker::of_columns(const TableFile& file, std::span<const TableColumn> columns, Timestamp written) {
  RowMaker maker(file, written);
  maker.columns_ = columns;
  maker.parts_ = parts_of(columns, file.table->is_dense());
  for (const RecordPart& part : maker.parts_) {
    TRY(cql::ModifyPlan insert, maker.plan(insert_of(*file.table, columns, part.values)));
    maker.plans_.push_back(std::move(insert));
  }
  return maker;
}

Result<cql::ModifyPlan> RowMaker::plan(const std::string& statement) const {
  TRY(const cql::ParsedStatement parsed, cql::parse_statement(statement));
  cql::BindMarkers binds(parsed.markers.size());
  return cql::ModifyPlan::prepare(std::get<cql::Insert>(parsed.statement), {*file_.schema, file_.table->keyspace},
                                  binds);
}

Status RowMaker::make(const CqlValues& values, const Take& take) {
  const auto bound = [](const std::optional<Bytes>& value) {
    return value ? BoundValue{BoundValue::Kind::bytes, *value} : BoundValue{BoundValue::Kind::unset, {}};
  };
  TRY(const size_t part, part_of(values, columns_, parts_));
  values_.clear();
  for (const size_t i : parts_[part].values) values_.push_back(bound(values[i]));
  return run(plans_[part], take);
}

Status RowMaker::run(const cql::ModifyPlan& plan, const Take& take) {
  ListTimes times;
  const cql::Evaluation evaluation{values_, times};
  if (plan.plain() && plan.build_plain(evaluation, defaults_, plain_)) return give(plain_.mutation, take);
  TRY(const cql::BoundModify bound, plan.bind(evaluation, defaults_));  // says what is wrong, too
  const cql::BoundModify::Existing nothing = [](BytesView) -> const cql::RowInput& { MUST(false); };
  for (size_t i = 0; i < bound.where.partitions.size(); ++i) {
    Mutation mutation;
    mutation.token = bound.where.partitions[i].token;
    mutation.partition_key = bound.where.partitions[i].key;
    TRY_STATUS(bound.build(i, nothing, mutation));
    TRY_STATUS(give(mutation, take));
  }
  return {};
}

Status RowMaker::give(const Mutation& mutation, const Take& take) {
  key_.clear();
  append_partition_prefix(mutation.token, mutation.partition_key, key_);
  const size_t prefix = key_.size();
  const auto give_row = [&](BytesView row) -> Status {
    stored_.clear();
    append_values(row, stored_);
    return stored_.empty() ? Status{} : take(key_, stored_);
  };
  if (!mutation.static_row.empty()) {
    key_.push_back(static_cast<char>(KeyTag::static_row));
    TRY_STATUS(give_row(mutation.static_row));
  }
  for (const RowWrite& row : mutation.rows) {
    key_.resize(prefix);
    key_.push_back(static_cast<char>(KeyTag::rows));
    key_ += row.position;
    key_.push_back('\x01');
    TRY_STATUS(give_row(row.row));
  }
  return {};
}

}  // namespace ringlet::cli
