// PointRead: a SELECT of one row by its whole key, carried out at once where memory holds all it needs. It belongs to one plan
// on one shard and is used for one execution after the other, so that nothing is allocated for a row.
#pragma once

#include "core/cluster/coordinator.h"
#include "core/cql/plan/select_plan.h"
#include "core/query/live_rows.h"
#include "core/query/result.h"

namespace ringlet {

struct PreparedStatement;

class PointRead {
 public:
  explicit PointRead(std::shared_ptr<const PreparedStatement> statement);  // its plan names_one_row()
  const PreparedStatement& statement() const { return *statement_; }
  const cql::SelectPlan& plan() const { return plan_; }
  // First bind(), then take() from a read of range(). False: something must be waited for or is unusual, as more than `tombstones_max`
  // tombstones are; run_select() does it, or says what is wrong. `out` is filled anew, its storage used again.
  bool bind(const cql::Evaluation& evaluation);
  Token token() const { return key_.token; }
  const ReadRange& range() const { return range_; }
  // Other executions bind while a row is fetched, so its waiter keeps the key. restore_key() stands for bind(), and borrows `saved`.
  void save_key(Bytes& saved) const;
  void restore_key(BytesView saved);
  bool take(FragmentStream& stream, Seconds now, uint32_t tombstones_max, RowsResult& out);
  uint32_t tombstones() const { return rows_.tombstones(); }  // that the last one met

 private:
  const std::shared_ptr<const PreparedStatement> statement_;
  const cql::SelectPlan& plan_;
  cql::PlainKey key_;
  ReadRange range_;
  LiveRows rows_;
  cql::RowInput input_;
  Bytes static_row_;
};

}  // namespace ringlet
