// SeriesCache: what the text of a series means, so that it is parsed once and not in every batch. Pure.
//
// Always holds
//   - it serves one batch at a time, while that is being filled
//   - its entries follow from the schema alone. It knows nothing of roles, so each batch still checks its writer's permissions
//   - it is emptied when the schema changes and when it is full
#pragma once

#include "core/data/schema.h"
#include "core/features/ingest/hash_index.h"

namespace ringlet::ingest {

class SeriesCache {
 public:
  static constexpr size_t kEntryBytesMax = 4096;  // of text and name

  struct Target {  // a table, as points name it
    std::string keyspace, measurement;
    uint32_t batch = 0, use = 0;  // its index among the tables of that batch
  };
  // A name is the partition key, the first byte of each position, and the static cells, as a ReadingBlock has them.
  struct Entry {
    uint64_t hash;
    Token token = {};
    uint32_t at = 0;
    uint32_t batch = 0, partition = 0;  // its index among the partitions of that batch
    uint16_t target = 0, text_bytes = 0, name_bytes = 0;
    uint16_t key_bytes = 0;  // 0: the series is not plain (batch_plain.cc)
    bool is_in_key = false;  // a key column holds all its tags
  };

  explicit SeriesCache(size_t bytes_max) : bytes_max_(bytes_max) {}

  void begin_batch(const SchemaRef& schema);
  uint32_t batch() const { return batch_; }

  // Entries are valid until the next insert().
  Entry* find(uint64_t hash, std::string_view keyspace, BytesView text) {
    const uint32_t found = index_.slot(entries_, hash, [&](const Entry& entry) {
      return BytesView(bytes_.data() + entry.at, entry.text_bytes) == text && target(entry).keyspace == keyspace;
    });
    return found == HashIndex::kNone ? nullptr : &entries_[found];
  }
  Entry& insert(Entry entry, std::string_view keyspace, std::string_view measurement, BytesView text, BytesView name);
  Target& target(const Entry& entry) { return targets_[entry.target]; }
  BytesView name(const Entry& entry) const { return {bytes_.data() + entry.at + entry.text_bytes, entry.name_bytes}; }

 private:
  void clear();

  size_t bytes_max_, used_bytes_ = 0;
  std::weak_ptr<const Schema> schema_;
  uint32_t batch_ = 0;
  std::vector<Target> targets_;
  std::vector<Entry> entries_;
  HashIndex index_;
  Bytes bytes_;
};

}  // namespace ringlet::ingest
