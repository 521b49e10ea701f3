// Keeps one open batch for each lane and partition, and begins another at the bound on statements or bytes.
#include "core/uplink/batches.h"

#include <iterator>

#include "core/base/must.h"

namespace ringlet {

static size_t bytes_of(const cassandra::Statement& statement) {
  size_t sum = 32;  // its id, and what surrounds it
  for (const std::optional<Bytes>& value : statement.values) sum += 4 + (value ? value->size() : 0);
  return sum;
}

void BatchBuilder::add(size_t lane, const RouteTeller& teller, std::vector<cassandra::Statement> statements) {
  for (cassandra::Statement& statement : statements) {
    const size_t bytes = bytes_of(statement);
    UplinkBatch& batch = batch_for(lane, teller, bytes);
    batch.statements.push_back(std::move(statement));
    batch.bytes += bytes;
    bytes_ += bytes;
  }
}

UplinkBatch& BatchBuilder::batch_for(size_t lane, const RouteTeller& teller, size_t bytes) {
  const auto [at, is_new] = open_.try_emplace({lane, teller.partition_key()}, batches_.size());
  if (!is_new) {
    UplinkBatch& open = batches_[at->second];
    if (open.statements.size() < kUplinkBatchStatementsMax && open.bytes + bytes <= kUplinkBatchBytesMax) return open;
    at->second = batches_.size();
  }
  UplinkBatch& batch = batches_.emplace_back();
  batch.lane = lane;
  batch.table = teller.table_there();
  return batch;
}

std::vector<UplinkBatch> BatchBuilder::take() {
  open_.clear();
  bytes_ = 0;
  return std::exchange(batches_, {});
}

std::pair<UplinkBatch, UplinkBatch> halves(UplinkBatch batch) {
  MUST(batch.statements.size() > 1);
  UplinkBatch rest;
  rest.lane = batch.lane;
  rest.table = batch.table;
  const auto middle = batch.statements.begin() + static_cast<ptrdiff_t>(batch.statements.size() / 2);
  std::move(middle, batch.statements.end(), std::back_inserter(rest.statements));
  batch.statements.erase(middle, batch.statements.end());
  for (const cassandra::Statement& statement : rest.statements) rest.bytes += bytes_of(statement);
  batch.bytes -= rest.bytes;
  batch.answer.reset();
  return {std::move(batch), std::move(rest)};
}

}  // namespace ringlet
