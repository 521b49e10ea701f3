// Encodes each write once, into one buffer that the log reads from. A buffer that one large batch has grown is
// freed.
#include "core/storage/write_group.h"

#include "core/base/limits.h"
#include "core/data/logged_mutation.h"
#include "core/storage/log/reading_codec.h"
#include "core/storage/table_store.h"

namespace ringlet {

// Replay makes room only between the log's groups, and a few bytes may stand for a large block.
constexpr size_t kGroupedBlockBytesMax = 4096;

const std::shared_ptr<TableStore>* WriteGroup::hold(const std::shared_ptr<TableStore>& store) {
  for (const auto& each : stores_)
    if (each == store) return &each;
  return &stores_.emplace_back(store);
}

void WriteGroup::add(const Mutation& mutation, const std::shared_ptr<TableStore>& store, WriteWaiter& waiter) {
  const size_t at = encoded_.size();
  ByteWriter out(encoded_);
  encode_mutation_body(mutation, out);
  writes_.push_back({at, encoded_.size() - at, mutation.token, hold(store), &waiter});
}

void WriteGroup::add(const ReadingBlock& block, BytesView encoded, ReadingCodec& codec,
                     const std::shared_ptr<TableStore>& store, WriteWaiter& waiter) {
  const size_t at = encoded_.size();
  encoded_ += encoded;
  if (encoded.empty()) codec.encode(block, encoded_);
  writes_.push_back({at, encoded_.size() - at, block.series.front().token, hold(store), &waiter, &block});
}

std::span<LogAppend> WriteGroup::records() {
  for (const Write& write : writes_) {
    const Table& table = *(*write.store)->table;
    const bool stands_alone = write.block != nullptr && write.block->bytes() > kGroupedBlockBytesMax;
    records_.push_back(
        {table.id, BytesView(encoded_).substr(write.at, write.bytes), table.durable_writes, {}, stands_alone});
  }
  return records_;
}

void WriteGroup::clear() {
  const bool had_large_writes = encoded_.size() / kLargeRequestBytes > writes_.size();
  writes_.clear();
  records_.clear();
  stores_.clear();
  encoded_.clear();
  if (had_large_writes || encoded_.capacity() > 2 * kLogBatchBytesMax) Bytes().swap(encoded_);
}

}  // namespace ringlet
