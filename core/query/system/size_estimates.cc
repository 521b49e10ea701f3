// Counts the live partitions at the start of this node's own ranges, and scales that to each range.
#include "core/query/system/size_estimates.h"

#include <algorithm>
#include <cmath>

#include "core/catalog/ring.h"
#include "core/data/change_log.h"
#include "core/data/keys.h"
#include "core/query/live_rows.h"
#include "core/query/system/system_views.h"
#include "core/replication/rules/consistency.h"

namespace ringlet {
namespace {

constexpr double kSampledPartitions = 1024;  // expected in a sample, for an error of about 3 %

uint32_t copies_of(const Schema& schema, const Table& table) {
  const KeyspaceRef keyspace = schema.keyspace(table.keyspace);
  return keyspace ? replication_factor(keyspace->replication) : 1;
}

struct TokenSpanShare {
  Token after, last;
  double share;  // of the ring
};

// Ranges that this node is the first owner of. The one that goes round the ring is cut in two.
std::vector<TokenSpanShare> primary_ranges(const NodeInfo& node, const Ring* ring) {
  std::vector<std::pair<Token, bool>> bounds;  // and whether the range that ends there is this node's
  for (const Token token : ring != nullptr ? std::vector<Token>() : node.tokens) bounds.emplace_back(token, true);
  if (ring != nullptr)
    for (const Ring::Position& position : ring->positions())
      bounds.emplace_back(position.token, ring->node(position.node).id == node.host_id);
  std::ranges::sort(bounds);
  std::vector<TokenSpanShare> found;
  Token after{INT64_MIN};
  const auto add = [&](Token last, bool is_own) {
    const uint64_t length = static_cast<uint64_t>(last.raw) - static_cast<uint64_t>(after.raw);
    if (is_own && length != 0) found.push_back({after, last, std::ldexp(static_cast<double>(length), -64)});
    after = last;
  };
  for (const auto& [last, is_own] : bounds) add(last, is_own);
  if (!bounds.empty()) add(Token{INT64_MIN}, bounds.front().second);
  return found;
}

// The first tokens of `ranges`, up to a share of the ring.
std::vector<TokenSpanShare> first_part(const std::vector<TokenSpanShare>& ranges, double share) {
  std::vector<TokenSpanShare> part;
  for (TokenSpanShare range : ranges) {
    if (share <= 0) break;
    if (range.share > share) {
      const auto length = static_cast<uint64_t>(std::ldexp(share, 64));
      range.last = Token{static_cast<int64_t>(static_cast<uint64_t>(range.after.raw) + length)};
      range.share = share;
    }
    share -= range.share;
    part.push_back(range);
  }
  return part;
}

Task<Result<uint64_t>> count_live(Shard& shard, TableId table, TokenSpanShare span, Seconds now,
                                  const RequestContext& context) {
  ReadRange range{.despite_gaps = true};
  append_token_prefix(span.after, range.first_prefix);
  if (span.last.raw != INT64_MIN) append_token_prefix(span.last, range.last_prefix);
  CO_TRY(const auto read, co_await shard.engine.read_in_turn(table, range, context));
  LiveRows live(read->stream(), now, false, UINT32_MAX);
  uint64_t count = 0;
  for (LiveItem item;;) {
    CO_TRY(const Step step, live.next(item));
    if (step == Step::end) co_return count;
    if (step == Step::blocked) {
      CO_TRY_STATUS(co_await read->stream().load(context));
    } else if (item.kind == LiveItem::Kind::row || item.kind == LiveItem::Kind::static_row) {
      ++count;
      live.skip_partition();
    }
  }
}

// Live partitions that the whole ring would have at the density of the sample.
Task<Result<double>> sampled_total(const SystemState& state, TableId table, std::vector<TokenSpanShare> spans,
                                   const RequestContext& context) {
  double share = 0;
  for (const TokenSpanShare& span : spans) share += span.share;
  const Seconds now = to_seconds(state.clock.wall());
  uint64_t count = 0;
  auto sample = [&](Shard& shard) -> Task<Status> {
    const RequestContext own{.clock = context.clock, .deadline = context.deadline, .priority = Priority::background};
    for (const TokenSpanShare& span : spans) {
      CO_TRY(const uint64_t found, co_await count_live(shard, table, span, now, own));
      count += found;
    }
    co_return Status{};
  };
  CO_TRY_STATUS(co_await state.shards.run_on_all(sample));
  co_return static_cast<double>(count) / share;
}

void add_table(SystemRows& rows, const Table& table, const std::vector<TokenSpanShare>& ranges, double total,
               double mean_bytes) {
  for (const TokenSpanShare& range : ranges) {
    SystemRows::Values values = {{"keyspace_name", table.keyspace},
                                 {"table_name", table.name},
                                 {"range_start", std::to_string(range.after.raw)},
                                 {"range_end", std::to_string(range.last.raw)},
                                 {"mean_partition_size", bigint_bytes(std::llround(mean_bytes))},
                                 {"partitions_count", bigint_bytes(std::llround(total * range.share))}};
    if (rows.table().name == "table_estimates") {
      values.emplace_back("range_type", "primary");
      rows.add(values);
      values.back().second = "local_primary";
    }
    rows.add(std::move(values));
  }
}

}  // namespace

Task<Status> add_size_estimates(SystemRows& rows, const Schema& schema, const SystemState& state,
                                const RequestContext& context) {
  NodeCounts counts;
  CO_TRY_STATUS(co_await gather_counts(state, counts));
  const auto ring = co_await state.catalog.ring();
  const std::vector<TokenSpanShare> ranges = primary_ranges(state.node, ring.get());
  const std::optional<Bytes> only_table = rows.only_first_clustering();
  for (const auto& [id, stored] : counts.tables) {
    const TableRef table = schema.table(id);
    if (!table || ranges.empty() || !rows.wants(table->keyspace) || only_table.value_or(table->name) != table->name)
      continue;
    double held = 0;  // the share of the ring that this node stores
    for (const TokenSpanShare& range : ranges) held += range.share * copies_of(schema, *table);
    held = std::min(1.0, held);
    double total = held > 0 ? static_cast<double>(stored.sstable_partitions + stored.memtable_partitions) / held : 0;
    if (total > 0 && !is_change_log(id)) {
      // If the sample cannot be read, for instance because of too many tombstones, the statistics are the estimate.
      const auto sampled = co_await sampled_total(state, id, first_part(ranges, kSampledPartitions / total), context);
      total = std::min(total, sampled.value_or(total));
    }
    const auto bytes = static_cast<double>(stored.sstable_bytes + stored.memtable_bytes);
    add_table(rows, *table, ranges, total, total > 0 ? bytes / std::max(1.0, total * held) : 0);
  }
  co_return Status{};
}

}  // namespace ringlet
