// WriteAdmission: the one place that decides whether a client's write may be made, for CQL, its fast path, line protocol and MQTT.
//
// admit() checks the permission, the timestamp, the disk guardrail and the retention horizon, in that order. It changes nothing that a
// client can observe, so the fast path may call it and then leave the write to the slow path.
// Two checks come earlier, with what author() and check_may_write() return: a statement is authorized before its values are bound, and
// the guardrails on sizes apply while its mutation is built.
// There is one for each shard, and it is used on that shard's executor.
#pragma once

#include <array>
#include <span>

#include "core/catalog/access.h"
#include "core/query/disk_usage.h"
#include "core/replication/coordinator.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {

// Errc::unauthorized without the permission to write to the table.
Status check_may_write(const Schema& schema, const Identity& who, const Table& table);

class WriteAdmission {
 public:
  struct Author {
    const Schema& schema;
    const Identity& who;
    const Guardrails* guardrails;  // null: none apply
  };
  struct Write {
    const Table& table;
    Timestamp at;
    std::span<const Token> partitions;
    bool is_deletion = false;         // which a full disk accepts
    bool is_stamped_by_node = false;  // a timestamp in the future is then not the author's fault
    BytesView key = {};               // of the one partition; a site's write is refused without it
  };
  // What the author should be warned of.
  struct Admitted {
    bool is_disk_filling = false, is_below_horizon = false;
    bool may_predate_eviction = false;  // of a row that would have overridden the write
    bool is_plain() const { return !is_disk_filling && !is_below_horizon && !may_predate_eviction; }
  };

  WriteAdmission(Env& env, const NodeInfo& node, Shard& shard, Coordinator& coordinator)
      : env_(env), node_(node), shard_(shard), coordinator_(coordinator) {}

  Author author(const Schema& schema, const Identity& who) const;  // both outlive the result
  // If the first is true, await the second before admit().
  bool must_measure_disk(const Author& author) const;
  Task<void> measure_disk() { return disk_usage_.look(env_); }
  // A write waits briefly while a horizon in the future is lowered. Otherwise it would take that horizon as its timestamp.
  bool must_await_horizon(const TableId& table) const;
  Task<void> await_horizon(Instant request_deadline);

  // Errc::unauthorized, Errc::invalid for the timestamp or a disk, or Errc::overloaded if a site has to wait.
  Result<Admitted> admit(const Author& author, const Write& write);
  // Counts Mutation::bytes() against a site's limit, once all writes of its request are admitted. Other authors have no limit.
  void charge(const Identity& who, size_t bytes) const;

 private:
  // A permission holds for one version of the schema, because roles are a part of it.
  struct Permit {
    SchemaVersion version{};
    RoleId role{};
    std::optional<TableId> table{};
  };
  Status check_permission(const Author& author, const Table& table);
  Status check_site(const Author& author, const Write& write) const;
  Status check_timestamp(const Write& write) const;
  DiskLevel fullest_disk(const Guardrails& guardrails, const Write& write) const;

  Env& env_;
  const NodeInfo& node_;
  Shard& shard_;
  Coordinator& coordinator_;
  DiskUsage disk_usage_;
  std::array<Permit, 64> permits_;  // by a hash of role and table
};

}  // namespace ringlet
