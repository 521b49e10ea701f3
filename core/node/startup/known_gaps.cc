// A hole in the log does not tell which records it held, so it opens a gap over every table, and over the state of Paxos.
#include "core/node/startup/known_gaps.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/fields.h"
#include "core/base/planted.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/own_telemetry.h"
#include "core/replication/paxos/paxos_acceptor.h"
#include "core/replication/rules/placement.h"

namespace ringlet {
namespace {

constexpr const char *kGapsSetting = "gaps", *kLogHolesSetting = "log-holes";

void gaps_fields(Fields& f, Gaps& gaps) {
  f.version(1);
  f.until_end(gaps, [&f](std::pair<TableId, Gap>& entry) {
    Gap& gap = entry.second;
    f(entry.first, gap.tokens.first, gap.tokens.last, gap.newest);
    f.flags({&gap.may_lack_tombstones, &gap.is_in_log});
    f(gap.replicas, gap.files);
  });
}

// The tables whose writes pass through the log, and that are not local to each node.
std::vector<TableRef> logged_tables(const Schema& schema) {
  std::vector<TableRef> tables;
  for (const auto& [name, keyspace] : schema.keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if (table->durable_writes && !is_change_log(table->id) && !is_data_set(table->id)) tables.push_back(table);
  return tables;
}

}  // namespace

Bytes encode_gaps(const Gaps& gaps) { return encode_record(gaps, gaps_fields); }
Result<Gaps> decode_gaps(BytesView bytes) {
  return decode_record<Gaps>(bytes, gaps_fields, "metadata.db: the list of gaps");
}

// A data set has a source of its own from which a scrub fetches its files.
uint32_t KnownGaps::count_replicas(const RingRef& ring, const TableId& table) const {
  const auto own = ring ? ring->find(self_) : std::nullopt;
  if (is_export_only_ || !own || ring->node(*own).is_witness() || is_change_log(table) || is_data_set(table)) return 1;
  const SchemaRef schema = catalog_.schema();
  const TableRef found = schema->table(table);
  uint32_t most = 1;
  for (const auto& [name, keyspace] : schema->keyspaces) {
    if (found ? name != found->keyspace : table != paxos_table()->id) continue;
    const Placement placement(ring, keyspace->replication);
    for (const Placement::Range& range : placement.ranges()) {
      // A node that is receiving a range can fetch it again, whatever the factor.
      const bool receives = std::ranges::count(placement.replicas_of(range).joining, *own) > 0;
      const uint32_t nodes = range.owners + range.joining;
      most = std::max(most, receives ? nodes : std::min(nodes, placement.factors().total));
    }
  }
  return most;
}

Task<bool> KnownGaps::has_other_replicas(TableId table) {
  co_return count_replicas(co_await catalog_.ring(), table) > 1;
}

void KnownGaps::include(const TableId& table, const Gap& gap) {
  const auto [entry, is_new] = entries_.try_emplace(table, gap);
  if (!is_new) entry->second.gap.include(gap);
  entry->second.revision = ++revisions_;
  entry->second.found = env_.clock.now();
}

Gaps KnownGaps::gaps() const {
  Gaps all;
  for (const auto& [table, entry] : entries_) all.emplace(table, entry.gap);
  return all;
}

Task<Status> KnownGaps::load(Shards& shards) {
  shards_ = &shards;
  ring_at_start_ = co_await catalog_.ring();
  CO_TRY(const auto stored, co_await local_.setting(kGapsSetting));
  if (!stored || PLANTED(gaps_forgotten_at_start)) co_return Status{};
  CO_TRY(stored_, decode_gaps(*stored));
  CO_TRY(const auto holes, co_await local_.setting(kLogHolesSetting));
  known_holes_ = holes.value_or(Bytes());
  for (const auto& [table, gap] : stored_) {
    include(table, gap);
    if (count_replicas(ring_at_start_, table) < 2) continue;
    for (uint16_t s = 0; s < shards.count(); ++s) shards[ShardId{s}].engine.set_gap(table, gap.tokens);
  }
  co_return Status{};
}

Task<void> KnownGaps::add_log_holes(const std::vector<std::string>& holes) {
  constexpr size_t kKnownHolesBytesMax = 32U << 10;
  Bytes added;
  for (const std::string& hole : holes) {
    Bytes hash;
    ByteWriter(hash).big(hash64(hole));
    if (!known_holes_.contains(hash)) added += hash;
  }
  std::map<TableId, uint32_t> replicas{{paxos_table()->id, count_replicas(ring_at_start_, paxos_table()->id)}};
  if (replicas.begin()->second < 2) co_return;
  covers_log_holes_ = true;
  for (const TableRef& table : logged_tables(*catalog_.schema())) {
    if (const uint32_t count = count_replicas(ring_at_start_, table->id); count > 1)
      replicas.emplace(table->id, count);
    else if (!is_telemetry_table(*table))
      covers_log_holes_ = false;
  }
  if (added.empty()) co_return;
  for (const auto& [table, count] : replicas) {
    include(table, {.is_in_log = true, .replicas = count});
    for (uint16_t s = 0; s < shards_->count(); ++s)
      (*shards_)[ShardId{s}].engine.set_gap(table, entries_.at(table).gap.tokens);
  }
  stored_ = gaps();
  is_stored_ = (co_await local_.set_setting(kGapsSetting, encode_gaps(stored_))).has_value();
  known_holes_ += added;
  known_holes_.erase(0, known_holes_.size() - std::min(known_holes_.size(), kKnownHolesBytesMax));
  if (is_stored_)
    std::ignore = co_await local_.set_setting(kLogHolesSetting, known_holes_);  // otherwise they count as new
}

// What is stored starts from the stored gaps, because the rows that have narrowed the present ones may not be synced yet.
Task<Status> KnownGaps::add(TableId table, Gap gap) {
  Executor& home = *Executor::current();
  co_await env_.shards.front()->hop();
  Status added;
  gap.replicas = count_replicas(co_await catalog_.ring(), table);
  if (gap.replicas > 1) {
    co_await turn_.acquire();
    Gaps next = stored_;
    if (const auto [entry, is_new] = next.try_emplace(table, gap); !is_new) entry->second.include(gap);
    added = co_await local_.set_setting(kGapsSetting, encode_gaps(next));
    if (added) {
      stored_ = std::move(next);
      include(table, gap);
      co_await publish(table);
      on_added_(table);
    }
    turn_.release();
  }
  co_await home.hop();
  co_return added;
}

Task<void> KnownGaps::publish(TableId table) {
  std::optional<TokenSpan> tokens;
  if (const auto entry = entries_.find(table); entry != entries_.end()) tokens = entry->second.gap.tokens;
  auto set = [&](Shard& shard) -> Task<void> {
    shard.engine.set_gap(table, tokens);
    co_return;
  };
  co_await shards_->visit_all(set);
}

Task<bool> KnownGaps::narrow(TableId table, uint64_t revision, std::optional<Token> next) {
  co_await turn_.acquire();
  const auto entry = entries_.find(table);
  const bool is_current = entry != entries_.end() && entry->second.revision == revision;
  if (is_current) {
    if (next)
      entry->second.gap.tokens.first = std::max(entry->second.gap.tokens.first, *next);
    else
      entries_.erase(entry);
    is_stored_ = false;
    co_await publish(table);
  }
  turn_.release();
  co_return is_current;
}

Task<Status> KnownGaps::store(CommitLog& log) {
  if (is_stored_) co_return Status{};
  co_await turn_.acquire();
  Gaps next = gaps();
  Status stored = co_await log.sync();
  if (stored) stored = co_await local_.set_setting(kGapsSetting, encode_gaps(next));
  if (stored) stored_ = std::move(next);
  is_stored_ = stored.has_value();
  turn_.release();
  co_return stored;
}

}  // namespace ringlet
