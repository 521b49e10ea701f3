// BatchCollisions: the points of a batch that may meet another point's row. Pure.
//
// A point is contested if another series could have its key. It is compared with the stored rows, and may get another `nanos`. Any other
// point that brings its own time is only watched, so that health can report the readings that it replaces.
//
// Always holds
//   - an object never replaces a value of another object of its message, if the table's key has a time
//   - a message that is sent again gets the same rows
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "core/features/ingest/batch_input.h"
#include "core/features/ingest/batch_rows.h"
#include "core/features/ingest/shared_time.h"
#include "core/replication/fragment_page.h"

namespace ringlet::ingest {

// For a table whose key ends with `nanos`.
BytesView millisecond_of(const Table& table, BytesView position);
std::optional<int32_t> nanos_of(const Table& table, BytesView position);

class BatchCollisions : BatchParts {
 public:
  enum class Labels : uint8_t {
    own_tags,  // the point's tags
    all_tags,  // the same, and a stored label that the point lacks is another series' tag
    members,   // the columns that is_label()
  };
  struct Contested {
    uint32_t row, partition;
    uint32_t tags;      // so many of the row's cells, which come first
    Cells static_tags;  // its tags and labels in static columns, which no row stores
    Labels labels;
    uint64_t origin;
    uint32_t ordinal = 0;  // see ObjectRow
    std::optional<Notice> if_replacing = {};
  };
  // The stored rows that one partition's contested points must be compared with.
  struct Lookup {
    uint32_t partition;
    TableId table;
    Token token;
    ReadRange range = {};
    // Hashes of the slices. Batches that share one must not read and write concurrently.
    std::vector<uint64_t> keys = {};
  };

  explicit BatchCollisions(BatchRows& store) : store_(store) {}

  void clear();
  void contest(const Contested& point);
  // For the point that was just added to that partition, with its own time. False: an earlier object of its message has its row.
  bool watch(uint32_t partition_index, const Destination& to, int64_t arrival_ns);
  void forget(const std::set<uint32_t>& rows);
  size_t contested() const { return contested_.size(); }
  std::optional<Labels> labels_if_contested(uint32_t row) const;  // for the point that was just added

  std::vector<Lookup> lookups() const;
  void separate(const Lookup& lookup, const FragmentPage& stored, RecentOrigins& origins);
  void reject_lookup(const Lookup& lookup, const Error& error);
  // For the points that no lookup compares with stored rows. `readings` keeps hashes of their values from batch to batch.
  void compare_with_recent(RecentOrigins& readings);

 private:
  struct Watched {
    uint32_t row, partition;
    Notice if_replacing;
  };

  bool keep_object_apart(const Partition& partition, ObjectRows& objects, Contested* contested);
  static uint64_t key_of(const Partition& partition, BytesView millisecond);
  PointValues values_of(const Contested& point, BytesView stored_statics) const;

  BatchRows& store_;
  std::vector<Contested> contested_;
  std::vector<Watched> watched_;
};

}  // namespace ringlet::ingest
