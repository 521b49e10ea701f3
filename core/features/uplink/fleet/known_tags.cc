// A static value is an UPDATE whose markers are the timestamp, the TTL, the values and the partition key.
#include "core/features/uplink/fleet/known_tags.h"

#include <algorithm>

#include "core/base/checksum.h"

namespace ringlet {
namespace {

using cassandra::Statement;

constexpr size_t kKnownPartitionsMax = 4096, kKnownStatementsMax = 8, kFirstValue = 2;
constexpr Duration kKnownFor = seconds(3600);  // somebody may have deleted them at the target

bool is_lasting(const Statement& statement) { return statement.ttl == 1 && statement.expires == kNoExpiry; }
Timestamp written_at(const Statement& update) { return Timestamp{ByteReader(*update.values[0]).big<int64_t>()}; }
uint64_t partition_of(const UplinkRow& row) { return hash64(row.partition_key, hash64(row.table_id.bytes(), 0)); }

uint64_t hash_of_values(const Statement& update) {
  uint64_t hash = hash64(update.text, 0);
  for (const std::optional<Bytes>& value : std::span(update.values).subspan(kFirstValue))
    hash = value ? hash64(*value, hash) : hash + 1;
  return hash;
}

bool repeats_series_key(const UplinkRow& row) {
  const Statement& update = row.statements.front();
  if (row.statements.size() > 1 || !is_lasting(update)) return false;
  const Bytes key = update.values.back().value_or("") + ",";
  for (size_t i = kFirstValue; i + row.table->partition_key.size() < update.values.size(); ++i)
    if (!key.contains("=" + update.values[i].value_or("") + ",")) return false;
  return true;
}

}  // namespace

bool KnownTags::is_known(const UplinkRow& row) const {
  const auto known = row.kind == RowChange::Kind::static_row ? known_.find(partition_of(row)) : known_.end();
  return known != known_.end() && !row.is_copy && std::ranges::all_of(row.statements, [&known](const Statement& one) {
           return is_lasting(one) && std::ranges::count(known->second.hashes, hash_of_values(one)) > 0;
         });
}

std::vector<KnownTags::Change> KnownTags::omit(Outbox::Exchange& exchange, const std::vector<UplinkRow>& rows,
                                               Link link, Instant now) {
  if (std::exchange(link_, link) != link || now >= forget_at_) {
    known_.clear();
    forget_at_ = now + kKnownFor;
  }
  uses_.clear();
  std::vector<Change> changes;
  for (size_t batch = 0; batch < exchange.rows.size(); ++batch) {
    const UplinkRow* oldest = nullptr;
    for (const size_t i : exchange.rows[batch]) {
      const UplinkRow& row = rows[i];
      if (row.kind > RowChange::Kind::static_row || row.table->statics.empty() || is_known(row)) continue;
      if (known_.erase(partition_of(row)) == 0 && link.derives_tags && repeats_series_key(row)) continue;
      if (oldest == nullptr || row.times.oldest < oldest->times.oldest) oldest = &row;
    }
    if (oldest != nullptr) changes.push_back({batch, oldest});
  }
  for (size_t batch = 0; batch < exchange.rows.size() && !known_.empty(); ++batch) strip(batch, exchange, rows);
  return changes;
}

// Only beside a row, which keeps static values of any age from the target's retention.
void KnownTags::strip(size_t batch, Outbox::Exchange& exchange, const std::vector<UplinkRow>& rows) {
  const auto is_reading = [&rows](size_t i) {
    return rows[i].kind == RowChange::Kind::row && rows[i].times.has_values;
  };
  if (std::ranges::none_of(exchange.rows[batch], is_reading)) return;
  std::vector<Statement>& statements = exchange.batches[batch].statements;
  auto next = statements.begin();
  for (const size_t i : exchange.rows[batch]) {
    const auto first = std::exchange(next, next + std::ssize(rows[i].statements));
    if (!is_known(rows[i])) continue;
    next = statements.erase(first, next);
    exchange.batches[batch].bytes -= rows[i].bytes;
    const uint64_t partition = partition_of(rows[i]);
    uses_.push_back({batch, partition, {{}, known_.at(partition).written}});
  }
}

void KnownTags::add_current(const Change& change, std::vector<Statement> current, UplinkBatch& batch) {
  Values values;
  for (Statement& update : current) {
    if (!is_lasting(update) || written_at(update) < change.oldest->times.oldest) continue;
    values.hashes.push_back(hash_of_values(update));
    values.written = std::min(values.written, written_at(update));
    std::erase_if(batch.statements, [&update](const Statement& one) {
      return is_lasting(one) && one.text == update.text && written_at(one) <= written_at(update) &&
             std::equal(one.values.begin() + kFirstValue, one.values.end(), update.values.begin() + kFirstValue);
    });
    batch.statements.push_back(std::move(update));
  }
  // A restored table has forgotten later writes, which still win at the target over its copy.
  if (!link_.is_shared && !change.oldest->is_copy && !values.hashes.empty() &&
      values.hashes.size() <= kKnownStatementsMax)
    uses_.push_back({change.batch, partition_of(*change.oldest), std::move(values)});
}

void KnownTags::follow(std::vector<UplinkBatch>& batches) {
  // The target may have lost its table.
  const bool has_failed =
      std::ranges::any_of(batches, [](const UplinkBatch& one) { return one.answer && !*one.answer; });
  for (Use& use : std::exchange(uses_, {})) {
    UplinkBatch& batch = batches[use.batch];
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
