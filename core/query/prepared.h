// Prepared statements: text known under an id, and the plan made of it. Both live in memory only, each within a bound in bytes
// that goes by the node's memory; what was used longest ago is forgotten first.
//
// The id is a function of keyspace and text, so that preparing again, here or after a restart, gives the same one. Shard 0
// keeps the texts for the node; each shard keeps the plans it has used. A plan that is gone is made again of its text; where the
// text is gone too, the client hears UNPREPARED, and every driver then prepares again.
#pragma once

#include <array>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "core/catalog/access.h"
#include "core/cql/plan/modify_plan.h"
#include "core/cql/plan/select_plan.h"
#include "core/cql/syntax/ast.h"
#include "core/query/point_read.h"
#include "core/query/result.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

struct PreparedBatch {
  cql::Batch::Kind kind = cql::Batch::Kind::logged;
  std::vector<cql::ModifyPlan> statements;
  cql::TermRef timestamp, timeout;
};

// The roles that were last found to be allowed to run a statement. They hold as long as its plan does: a change of what they may do is
// one of the schema's version.
class AllowedRoles {
 public:
  bool has(RoleId role) const { return ids_[0] == role || ids_[1] == role || ids_[2] == role || ids_[3] == role; }
  void add(RoleId role) { ids_[next_++ % ids_.size()] = role; }

 private:
  static constexpr RoleId kNone{UINT32_MAX - 1};
  std::array<RoleId, 4> ids_ = {kNone, kNone, kNone, kNone};
  uint8_t next_ = 0;
};

// Immutable but for what is remembered of permissions: executions share it and may outlast its place in the cache.
struct PreparedStatement {
  Bytes id;
  std::string keyspace;  // for names without one; empty where the text names it everywhere
  std::string text;
  SchemaVersion planned_at;
  // The id of the result's metadata when this node first planned the statement. If the columns have changed since,
  // answers carry them even to clients that asked for none: a client may have prepared before the change.
  Bytes first_result_id;
  std::variant<cql::SelectPlan, cql::ModifyPlan, PreparedBatch, cql::Statement> plan;  // Statement: all the others
  std::vector<ResultColumn> binds;
  std::vector<uint16_t> partition_key_binds;
  ResultMetadataRef result;  // never null; no columns where there are none, or they vary
  bool conditional = false;
  uint32_t replication_factor = 1;  // of its table's keyspace, in a batch the largest
  std::vector<std::string> warnings;
  size_t bytes = 0;              // of memory, by estimate: see plan_bytes()
  mutable AllowedRoles allowed;  // against the schema `planned_at`; on the executor of its shard
};
using PreparedRef = std::shared_ptr<const PreparedStatement>;

// `keyspace` counts only where the text does not name one everywhere.
Bytes prepared_id(std::string_view keyspace, std::string_view text);

// Estimates the memory that a plan holds, its text included. Seldom less than it really is, and seldom twice as much.
size_t plan_bytes(size_t text_bytes, size_t tokens, size_t markers, size_t result_columns);

// The node's texts. Whose texts take the most room loses one when there is none left, the one used longest ago: no role pushes out
// what others need. Everything on shard 0's executor.
class PreparedTexts {
 public:
  struct Text {
    std::string keyspace, text;
    Bytes first_result_id;        // see PreparedStatement
    RoleId of{};                  // who prepared it first
    SchemaVersion prepared_at{};  // the last time
    std::list<Bytes>::iterator age{};
  };
  explicit PreparedTexts(size_t bytes_max) : bytes_max_(bytes_max) {}
  size_t bytes_max() const { return bytes_max_; }
  // Errc::invalid: the text alone is over the bound. Gives back what is known under that id now.
  Result<const Text*> keep(const PreparedStatement& statement, RoleId role);
  const Text* find(const Bytes& id);  // good until the next keep()
  const std::map<Bytes, Text>& all() const { return texts_; }
  size_t bytes() const { return bytes_; }
  uint64_t evicted() const { return evicted_; }

 private:
  struct Share {  // of a role
    std::list<Bytes> by_use;
    size_t bytes = 0;
  };
  void forget_one();

  const size_t bytes_max_;
  std::map<Bytes, Text> texts_;
  std::map<RoleId, Share> shares_;  // none is empty
  size_t bytes_ = 0;
  uint64_t evicted_ = 0;
};

// One shard's plans. One that would take more than half of the room is not kept: it is planned again for each use.
class PlanCache {
 public:
  struct Entry {
    PreparedRef statement;
    std::shared_ptr<PointReads> point_read;  // where the plan names one row
    std::list<Bytes>::iterator age;
  };
  explicit PlanCache(size_t bytes_max) : bytes_max_(bytes_max) {}
  PreparedRef find(BytesView id);
  Entry* look(BytesView id);  // null: not here; good until the next put()
  void put(PreparedRef statement);
  size_t size() const { return plans_.size(); }
  size_t bytes() const { return bytes_; }

 private:
  using Plans = std::map<Bytes, Entry, std::less<>>;
  void forget(Plans::iterator at);

  const size_t bytes_max_;
  Plans plans_;
  Plans::value_type* newest_ = nullptr;  // the last one of by_use_, if known
  std::list<Bytes> by_use_;
  size_t bytes_ = 0;
};

}  // namespace ringlet
