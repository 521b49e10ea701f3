// Adds up, and tells apart whose fault a failure is.
#include "core/storage/shard/statement_counts.h"

#include <utility>

namespace ringlet {

FailureKind failure_kind(Errc code) {
  switch (code) {
    case Errc::timeout:
      return FailureKind::timeout;
    case Errc::overloaded:
    case Errc::no_space:
      return FailureKind::refused;
    case Errc::unavailable:
    case Errc::corrupt:
    case Errc::io:
    case Errc::cancelled:
    case Errc::truncate_failed:
    case Errc::tombstones:
      return FailureKind::failed;
    default:
      return FailureKind::invalid;
  }
}

void StatementCounts::add_time(StatementKind kind, Duration took) {
  OfKind& counts = of(kind);
  counts.times.add(took, std::exchange(counts.untimed, 0));
  counts.last = took;
}

StatementCounts StatementCounts::settled() {
  for (OfKind& kind : kinds)
    if (kind.untimed > 0) kind.times.add(kind.last, std::exchange(kind.untimed, 0));
  return *this;
}

void StatementCounts::merge(const StatementCounts& other) {
  node_hops += other.node_hops;
  shard_hops += other.shard_hops;
  for (size_t k = 0; k < kStatementKinds; ++k) {
    kinds[k].times.merge(other.kinds[k].times);
    for (size_t f = 0; f < kFailureKinds; ++f) kinds[k].failures[f] += other.kinds[k].failures[f];
  }
}

StatementCounts StatementCounts::since(const StatementCounts& earlier) const {
  StatementCounts news = *this;
  news.node_hops -= earlier.node_hops;
  news.shard_hops -= earlier.shard_hops;
  for (size_t k = 0; k < kStatementKinds; ++k) {
    news.kinds[k].times = kinds[k].times.since(earlier.kinds[k].times);
    for (size_t f = 0; f < kFailureKinds; ++f) news.kinds[k].failures[f] -= earlier.kinds[k].failures[f];
  }
  return news;
}

StatementCounts::Histogram StatementCounts::times() const {
  Histogram all;
  for (const OfKind& kind : kinds) all.merge(kind.times);
  return all;
}

uint64_t StatementCounts::failures(FailureKind failure) const {
  uint64_t sum = 0;
  for (const OfKind& kind : kinds) sum += kind.failures[static_cast<size_t>(failure)];
  return sum;
}

}  // namespace ringlet
