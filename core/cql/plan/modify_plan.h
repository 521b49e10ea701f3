// INSERT, UPDATE and DELETE, planned: what is written where, what must be read first, and the conditions of IF.
//
//   TRY(ModifyPlan plan, ModifyPlan::prepare(statement, context, binds));               // once
//   TRY(BoundModify bound, plan.bind(evaluation, defaults));                            // for each execution
//   for each partition: bound.build(i, existing rows, mutation)                         // pure
//
// Errors with Cassandra's words for everything that statements may do wrong (grammar sections 5, 7, 12).
#pragma once

#include <functional>
#include <variant>

#include "core/base/limits.h"
#include "core/cql/expr/row_input.h"
#include "core/cql/plan/restrictions.h"
#include "core/cql/plan/row_edit.h"
#include "core/cql/syntax/ast_data.h"
#include "core/data/mutation.h"

namespace ringlet::cql {

class ModifyOperation;  // one assignment or deletion, prepared (modify_operations.h)
class ModifyCondition;  // one term of IF, prepared (modify_conditions.h)
class JsonInsert;       // what INSERT JSON makes of its document (modify_json.h)
struct JsonValues;

// What writes of this execution are stamped with where the statement does not say, and how large they may be.
struct WriteDefaults {
  WriteStamp stamp;
  Seconds now;                                    // when TTLs begin and deletions are made
  uint32_t boot = 0;                              // not 0: the clock is not trusted yet (core/data/row.h)
  Uuid counter_replica;                           // whose counter shard an increment belongs to
  size_t mutation_bytes_max = kMutationBytesMax;  // of one partition
};

class ModifyPlan;

// What executions of plain statements use again, one after the other.
struct PlainWrite {
  PlainKey where;
  RowEdit edit{{}, 0};
  Mutation mutation;
};

// Is shown what one operation has done to one row: the cells of `edit` from `first_cell` on. Its error refuses the statement.
using OperationWatch = std::function<Status(const ModifyOperation&, const RowEdit& edit, size_t first_cell)>;

struct BoundModify {
  const ModifyPlan* plan = nullptr;
  BoundRestrictions where;  // partitions; positions (full rows) or slices (range deletions); no filter
  Timestamp timestamp;      // of this statement: USING TIMESTAMP, else the default
  uint32_t ttl = 0;         // seconds; 0: none
  std::optional<int64_t> timeout_ns;
  WriteDefaults defaults;
  const Evaluation* evaluation = nullptr;
  std::shared_ptr<const JsonValues> json;  // INSERT JSON: what `evaluation` then looks at

  // Puts what the statement does to partition `i` of `where.partitions` into `mutation`, whose key is set already and which
  // may hold what earlier statements of the same batch do: increments go on from theirs.
  // `existing(position)` is the row as it is now, static row included, for what needs reading first; it is asked only when
  // plan->reads_before_writing(). Positions are those of `where`, or "" for statics.
  using Existing = std::function<const RowInput&(BytesView position)>;
  Status build(size_t i, const Existing& existing, Mutation& mutation, const OperationWatch& watch = {}) const;

  // IF: does it hold for the row as it is? `exists`: the row is live (for statics-only statements: the static row is).
  Result<bool> condition_holds(const RowInput& row, bool exists) const;
};

class ModifyPlan {
 public:
  using Ast = std::variant<Insert, Update, Delete>;
  enum class Kind : uint8_t { insert, update, delete_ };

  // `binds` is the whole statement's (a batch has several); marker indexes are the AST's.
  static Result<ModifyPlan> prepare(const Ast& statement, const PlanContext& context, BindMarkers& binds);
  // `evaluation` must outlive the BoundModify.
  Result<BoundModify> bind(const Evaluation& evaluation, const WriteDefaults& defaults) const;

  // Sets columns of one row of one partition, whatever is there: then build_plain() makes the mutation that bind() and build()
  // would, without allocating. False: bind() or build() says what is wrong.
  bool plain() const { return plain_; }
  bool build_plain(const Evaluation& evaluation, const WriteDefaults& defaults, PlainWrite& out,
                   const OperationWatch& watch = {}) const;

  const TableRef& table() const { return table_; }
  Kind kind() const { return kind_; }
  const RowShape& shape() const { return *shape_; }  // what conditions and read-before-write look at
  std::vector<uint16_t> partition_key_binds() const;
  bool names_rows_by_in() const { return restrictions_->clustering_has_in(); }
  bool conditional() const { return condition_kind_ != ConditionKind::none; }
  bool if_not_exists() const { return condition_kind_ == ConditionKind::not_exists; }
  bool if_exists() const { return condition_kind_ == ConditionKind::exists; }
  bool is_counter() const { return table_->is_counter; }
  bool sets_timestamp() const { return timestamp_ != nullptr; }
  bool only_statics() const { return only_statics_; }  // touches no row: conditions look at the static row
  bool writes_statics() const { return writes_statics_; }
  bool reads_before_writing() const { return reads_before_writing_; }  // list indexes and removals, counters
  // Columns that a refused IF shows: regular ones first, in order of appearance; for IF [NOT] EXISTS all of the table's, in `*` order.
  const std::vector<const Column*>& condition_columns() const { return condition_columns_; }
  const ResultMetadataRef& applied() const {
    return applied_;
  }  // what a conditional write that is applied answers with

 private:
  friend struct BoundModify;
  friend class ModifyPlanner;
  enum class ConditionKind : uint8_t { none, exists, not_exists, columns };
  Status check_bound(const BoundModify& bound) const;

  TableRef table_;
  Kind kind_ = Kind::insert;
  std::shared_ptr<RowShape> shape_;
  std::shared_ptr<const Restrictions> restrictions_;
  std::vector<std::shared_ptr<const ModifyOperation>> operations_;  // by column
  std::vector<std::shared_ptr<const ModifyCondition>> conditions_;
  std::vector<const Column*> condition_columns_;
  ResultMetadataRef applied_;
  TermRef timestamp_, ttl_, timeout_;
  std::shared_ptr<const JsonInsert> json_;
  ConditionKind condition_kind_ = ConditionKind::none;
  bool plain_ = false;
  bool only_statics_ = false, writes_statics_ = false;
  bool reads_before_writing_ = false;
  bool writes_row_marker_ = false;  // INSERT: the row exists even if every column is null
};

}  // namespace ringlet::cql
