// An estimate of when the disk will be full, from how fast each table has grown and where its limits stop it. Pure.
#pragma once

#include <optional>
#include <span>

#include "core/data/schema.h"
#include "core/storage/engine_counts.h"

namespace ringlet {

struct TableGrowth {
  double bytes_per_day = 0;
  double bytes_left = 0;       // until its limits or its default TTL stop it; infinity if nothing does
  std::string shared_in = {};  // the keyspace whose max_bytes it shares, if any
  double bytes = 0, shared_max_bytes = 0;
};

// `week_bytes`: the part of `bytes` that was written in the seven days before `now`. `oldest`: when those writes began.
TableGrowth table_growth(const Table& table, uint64_t bytes, uint64_t week_bytes, Timestamp oldest, Timestamp now);
TableGrowth table_growth(const Table& table, const TableCounts& counts, Timestamp now);  // of all shards

// nullopt: the tables stop growing before the disk is full, or it takes more than a hundred years.
std::optional<double> days_until_full(std::span<const TableGrowth> tables, uint64_t free_bytes);

}  // namespace ringlet
