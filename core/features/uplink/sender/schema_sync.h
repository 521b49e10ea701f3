// SchemaSync: compares one table with the target's, creates what the uplink may create, and tells the backlog which columns are missing.
// A table that differs is not blocked, because the target accepts the rows that use only its columns.
#pragma once

#include <optional>
#include <string>

#include "core/features/uplink/backlog/table_backlog.h"
#include "core/features/uplink/sender/connection.h"
#include "core/features/uplink/targets/target_columns.h"

namespace ringlet {

class SchemaSync {
 public:
  SchemaSync(TableBacklog& table, UplinkConnection& connection)
      : table_(table), account_(table.account()), connection_(connection) {}

  Instant match_at() const;
  Task<bool> match_columns();  // true: one of the two tables has changed
  void match_soon() { match_at_ = {}; }

  // No table holds the rows of a dropped one, so they cannot be sent in parts. They wait whole until the target has their columns.
  bool has_new_orphans() const { return has_new_orphans_; }
  Task<bool> match_orphans(const UplinkRows& rows);  // true: they may fit now
  void note_orphans() { has_new_orphans_ = true; }

  bool is_checked() const { return account_.here.shard.id.raw != 0 || table_.is_accepted(); }  // shard 0 checks for all
  Instant check_at();
  Task<void> check();  // the key, the types and the permission
  void check_soon() { check_at_ = {}; }

  const UplinkProblem& mismatch() const { return mismatch_; }
  const std::string& create_refusal() const { return create_refusal_; }
  const std::string& orphan_advice() const { return orphan_advice_; }

 private:
  Task<std::optional<ColumnMatch>> compare(TableRef table);
  bool creates_table() const;

  TableBacklog& table_;
  UplinkAccount& account_;
  UplinkConnection& connection_;
  TableRef matched_;  // the definition that was last compared
  Instant match_at_ = kNever, check_at_;
  bool has_new_orphans_ = false;
  UplinkProblem mismatch_;
  std::string create_refusal_, orphan_advice_;
};

}  // namespace ringlet
