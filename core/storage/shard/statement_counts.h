// StatementCounts: the statements that clients sent to one shard, by kind: how many, how long they took, what became of those that
// failed. What metrics and charts show. On the shard's thread.
//
// Of statements that take the short way one in many is timed where there are many, and stands for those since the one before it: the
// others cost one increment. The rest are timed each.
#pragma once

#include <array>

#include "core/base/result.h"
#include "core/storage/shard/histogram.h"

namespace ringlet {

enum class StatementKind : uint8_t { select, insert, update, remove, batch, conditional, other };
inline constexpr size_t kStatementKinds = 7;
inline constexpr const char* kStatementKindNames[kStatementKinds] = {"select", "insert",      "update", "delete",
                                                                     "batch",  "conditional", "other"};

enum class FailureKind : uint8_t {
  timeout,  // nobody knows whether a write happened
  refused,  // the node had no room for it
  failed,   // the node could not do it: damage, the disk, too few other nodes
  invalid,  // the client's own mistake
};
inline constexpr size_t kFailureKinds = 4;
inline constexpr const char* kFailureKindNames[kFailureKinds] = {"timeout", "refused", "failed", "invalid"};
FailureKind failure_kind(Errc code);

struct StatementCounts {
  using Histogram = BasicHistogram<uint64_t>;
  struct OfKind {
    Histogram times;
    std::array<uint64_t, kFailureKinds> failures{};
    uint64_t untimed = 0;  // since the last one that was timed
    Duration last{};       // what that one took
  };
  std::array<OfKind, kStatementKinds> kinds;
  // Reads and writes of one partition that arrived at a node which is no replica of the partition, or else at a shard which is not the owner.
  uint64_t node_hops = 0, shard_hops = 0;

  OfKind& of(StatementKind kind) { return kinds[static_cast<size_t>(kind)]; }
  const OfKind& of(StatementKind kind) const { return kinds[static_cast<size_t>(kind)]; }
  void count(StatementKind kind) { ++of(kind).untimed; }
  void add_time(StatementKind kind, Duration took);  // of one that was counted
  uint32_t untimed_reads() const { return static_cast<uint32_t>(of(StatementKind::select).untimed); }
  void add_failure(StatementKind kind, Errc code) { ++of(kind).failures[static_cast<size_t>(failure_kind(code))]; }

  StatementCounts settled();  // a copy in which every statement has its time
  void merge(const StatementCounts& other);
  StatementCounts since(const StatementCounts& earlier) const;
  StatementCounts::Histogram times() const;  // of all kinds
  uint64_t failures(FailureKind kind) const;
};

}  // namespace ringlet
