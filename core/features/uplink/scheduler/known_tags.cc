// Compares static rows cell by cell.
#include "core/features/uplink/scheduler/known_tags.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/checksum.h"
#include "core/data/keys.h"

namespace ringlet {
namespace {

constexpr size_t kKnownPartitionsMax = 4096, kKnownCellsMax = 32;
constexpr Duration kKnownFor = seconds(3600);  // somebody may have deleted them at the target

uint64_t partition_of(const TargetRow& row) { return hash64(row.partition_key, hash64(row.source->id.bytes(), 0)); }

uint64_t hash_of_tag(const CellView& cell) {
  return hash64(cell.value, (uint64_t{cell.column.raw} << 8) + static_cast<uint8_t>(cell.kind));
}

// Whether it is a static row of single values without a TTL, which all pass the test.
bool all_tags(const TargetRow& row, const std::function<bool(const CellView&)>& test) {
  if (row.kind != RowChange::Kind::static_row) return false;
  RowReader reader(row.cells);
  if (!reader.deletion().none() || !reader.complex_deletions().empty()) return false;
  for (CellView cell; reader.next(cell);)
    if (row.table->find(cell.column) != nullptr && (cell.has_path || cell.kind == CellKind::expiring || !test(cell)))
      return false;
  return true;
}

bool repeats_series_key(const TargetRow& row) {
  const Bytes key = Bytes(split_partition_key(*row.source, row.source_key).back()) + ",";
  return row.writes == 1 &&
         all_tags(row, [&key](const CellView& cell) { return key.contains("=" + Bytes(cell.value) + ","); });
}

}  // namespace

bool KnownTags::is_known(const UplinkRow& row) const {
  const auto known = row.kind == RowChange::Kind::static_row ? known_.find(partition_of(row)) : known_.end();
  const auto has = [&known](const CellView& cell) {
    return std::ranges::count(known->second.hashes, hash_of_tag(cell)) > 0;
  };
  return known != known_.end() && !row.is_table_state() && all_tags(row, has);
}

KnownTags::Pending KnownTags::omit(UplinkScheduler::Exchange& exchange, const std::vector<UplinkRow>& rows, Link link,
                                   Instant now) {
  if (std::exchange(link_, link) != link || now >= forget_at_) {
    known_.clear();
    forget_at_ = now + kKnownFor;
  }
  Pending pending;
  for (size_t batch = 0; batch < exchange.rows.size(); ++batch) {
    const UplinkRow* oldest = nullptr;
    for (const size_t i : exchange.rows[batch]) {
      const UplinkRow& row = rows[i];
      if (row.kind > RowChange::Kind::static_row || row.table->statics.empty() || is_known(row)) continue;
      if (known_.erase(partition_of(row)) == 0 && link.derives_tags && repeats_series_key(row)) continue;
      if (oldest == nullptr || row.times.oldest < oldest->times.oldest) oldest = &row;
    }
    if (oldest != nullptr) pending.changes.push_back({batch, oldest});
  }
  for (size_t batch = 0; batch < exchange.rows.size() && !known_.empty(); ++batch)
    strip(batch, exchange, rows, pending);
  return pending;
}

// Only beside a row, which keeps static values of any age from the target's retention.
void KnownTags::strip(size_t batch, UplinkScheduler::Exchange& exchange, const std::vector<UplinkRow>& rows,
                      Pending& pending) const {
  const auto is_reading = [&rows](size_t i) {
    return rows[i].kind == RowChange::Kind::row && rows[i].times.has_values;
  };
  if (std::ranges::none_of(exchange.rows[batch], is_reading)) return;
  for (const size_t i : exchange.rows[batch]) {
    if (!is_known(rows[i])) continue;
    std::erase(exchange.batches[batch].rows, &rows[i]);
    const uint64_t partition = partition_of(rows[i]);
    pending.uses.push_back({batch, partition, {{}, known_.at(partition).written}});
  }
}

void KnownTags::add_current(const Change& change, TargetRow current, RowBatch& batch, Pending& pending) const {
  if (current.writes == 0) return;
  const Timestamp from = change.oldest->times.oldest;
  const Bytes cells = std::exchange(current.cells, {});
  RowReader reader(cells);
  RowBuilder newer(current.cells);
  for (const ComplexDeletion& emptied : reader.complex_deletions())
    if (emptied.deletion.at >= from) newer.complex_deletion(emptied.column, emptied.deletion);
  Values values;
  std::map<uint64_t, Timestamp> written;
  for (CellView cell; reader.next(cell);) {
    if (cell.kind == CellKind::expiring || cell.at < from || current.table->find(cell.column) == nullptr) continue;
    newer.cell(cell);
    if (cell.has_path) continue;
    written[values.hashes.emplace_back(hash_of_tag(cell))] = cell.at;
    values.written = std::min(values.written, cell.at);
  }
  newer.finish();
  if (current.cells.empty()) return;
  const auto is_repeated = [&written](const CellView& cell) {
    const auto found = written.find(hash_of_tag(cell));
    return found != written.end() && cell.at <= found->second;
  };
  std::erase_if(batch.rows, [&is_repeated](const TargetRow* row) { return all_tags(*row, is_repeated); });
  current.origin = change.oldest->origin;
  batch.rows.push_back(&pending.added.emplace_back(std::move(current)));
  // A restored table has forgotten later writes, which still win at the target over its copy.
  if (!link_.is_shared && !change.oldest->is_table_state() && !values.hashes.empty() &&
      values.hashes.size() <= kKnownCellsMax)
    pending.uses.push_back({change.batch, partition_of(*change.oldest), std::move(values)});
}

void KnownTags::follow(std::vector<RowBatch>& batches, Pending pending) {
  // The target may have lost its table.
  const bool has_failed = std::ranges::any_of(batches, [](const RowBatch& one) { return one.answer && !*one.answer; });
  for (Use& use : pending.uses) {
    RowBatch& batch = batches[use.batch];
    const bool is_omitted = use.values.hashes.empty();
    if (!batch.answer || use.values.written < batch.acceptance.horizon) {
      known_.erase(use.partition);
      if (is_omitted) batch.answer.reset();
    } else if (!is_omitted && known_.size() < kKnownPartitionsMax) {
      known_[use.partition] = std::move(use.values);
    }
  }
  if (has_failed) known_.clear();
}

}  // namespace ringlet
