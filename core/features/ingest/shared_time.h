// SharedTime: gives different series a row each where they have the same key and time. Pure.
//
// A table's key need not hold a whole series. One that an MQTT rule creates has only the topic, so a point's tags and text members are
// regular columns, and its measurement is not stored at all. A point of another series then adds the first free multiple of a million to
// its `nanos`. No point's own time has such a value, and the remainder is still the time that was sent.
//
// Always holds
//   - points with different times never share a row
//   - a point joins a row of its own series and time, so sending it again adds no row
//   - a row never gets values of two series that differ in a label, or in an origin that is still remembered
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/data/row.h"
#include "core/data/schema.h"

namespace ringlet::ingest {

// True for a column whose value, as a JSON member, says who sent a message or what it is about: text, or a name such as `device_id`.
bool is_label(const Column& column);
bool is_identifier(std::string_view name);  // the test of the name alone

struct PointValues {
  struct Value {
    BytesView bytes;
    bool is_label = false;  // it belongs to the series
  };
  std::map<ColumnId, Value> columns;
  uint64_t origin = 0;              // a hash of the series as it was sent, including the parts that no column stores
  bool names_all_labels = true;     // a row with a further column that is_label() belongs to another series
  bool changes_static_tag = false;  // so the stored rows may belong to the series with the former value
  bool follows_object = false;      // of its message with the same labels and time, whose row it must not take
};

// The origins of recently written rows, by a hash of their keys. A newer row may displace an older one.
class RecentOrigins {
 public:
  std::optional<uint64_t> find(uint64_t row) const;
  void remember(uint64_t row, uint64_t origin);

 private:
  struct Slot {
    uint64_t row = 0, origin = 0;
  };
  std::vector<Slot> slots_;
};

// The rows of one partition in one millisecond. The views that it is given outlive it.
class SharedTime {
 public:
  SharedTime(const Table& table, uint64_t key_hash, RecentOrigins& origins)
      : table_(table), key_hash_(key_hash), origins_(origins) {}

  void add_stored(int32_t nanos, BytesView row, const Deletion& of_partition);
  // The `nanos` of the point's row. nullopt: kSeriesAtOneTimeMax other series are in the way.
  std::optional<int32_t> place(int32_t nanos, const PointValues& point);
  bool has_replaced() const { return has_replaced_; }  // the last point that was placed changed a value of its row

 private:
  struct Row {
    std::map<ColumnId, BytesView> columns;
    std::optional<uint64_t> origin;
  };
  enum class Match : uint8_t { none, possible, certain };
  bool has_labels_of(const Row& row, const PointValues& point) const;
  Match match(const Row& row, const PointValues& point) const;
  std::optional<int32_t> choose(int32_t nanos, const PointValues& point) const;
  uint64_t hash_of(int32_t nanos) const;

  const Table& table_;
  const uint64_t key_hash_;
  RecentOrigins& origins_;
  std::map<int32_t, Row> rows_;
  bool has_replaced_ = false;
};

}  // namespace ringlet::ingest
