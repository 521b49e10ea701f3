// Tally: which source rows and values went into a roll-up's row. It is stored in that row's column `rollup_tally`, and tells a later
// computation whether all of them are still there. Pure.
//
// Version 1: u8 version, the entry of the rows, vint n, n x (sized name of a source column, its entry).
// An entry: u8 mask, then a vint for each field of Counted whose bit is set. The other fields are as in the entry of the rows, where they are 0.
// Version 2, from format version 3 on, has the same layout and may also have `span` and `expires`.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/types.h"

namespace ringlet {

// The rows of a window, or those that have a value in one column.
struct Counted {
  uint64_t count = 0;
  uint64_t weight = 0;   // raw samples that they stand for: more than `count` if the source is itself a roll-up
  uint64_t digest = 0;   // XOR of the hashes of their keys
  uint64_t witness = 0;  // 32 bits of the hash of the one that goes first: by expiry, then by write timestamp
  uint64_t newest = 0;   // the highest write timestamp, as two's complement
  uint64_t span = 0;     // 1 + how much lower the lowest write timestamp is; 0: not recorded
  uint64_t expires = 0;  // the second in which the first one expires; 0: none does, or not recorded
  int64_t oldest() const { return static_cast<int64_t>(newest - span + 1); }  // REQUIRES: span != 0
  friend bool operator==(const Counted&, const Counted&) = default;
};

struct Tally {
  Counted rows;
  std::map<std::string, Counted> columns;  // may leave out those that equal `rows`
  const Counted& of(const std::string& column) const;
};
Bytes encode_tally(const Tally& tally);
Result<Tally> decode_tally(BytesView bytes);

// Rows or values that were deleted one by one and are absent now. They need not have been counted.
struct DeletedItems {
  uint64_t count = 0;
  std::vector<uint64_t> key_hashes;
  bool has_unknown_keys = false;
};

// Counts rows or values, and compares them with what was counted before.
class Recount {
 public:
  struct Item {
    uint64_t key_hash = 0, weight = 1;
    std::optional<int64_t> written;  // none: a row without values
    int32_t ttl = INT32_MAX;         // seconds left
  };
  // Without the present time, `span` and `expires` are not recorded.
  explicit Recount(const Counted& before, std::optional<Seconds> time = {}) : before_(before), time_(time) {}
  void add(const Item& item);

  const Counted& counted() const { return now_; }
  bool has_newer() const { return has_newer_; }  // something was written after the earlier count
  // Something that was counted before has expired or was deleted. An overwritten value is still there. Among many newer items that
  // cannot be proven, and then it counts as lost if its TTL or the source's retention horizon has reached it.
  bool has_lost(Timestamp horizon = kNoTimestamp) const;
  bool has_lost_more_than(const DeletedItems& deleted, Timestamp horizon) const;
  bool may_have_been_removed(Timestamp horizon) const;  // a TTL or retention has reached an earlier item

 private:
  void note_limits(const Item& item);

  Counted before_, now_;
  std::optional<Seconds> time_;
  int64_t oldest_ = INT64_MAX;
  std::pair<int32_t, int64_t> witness_rank_;
  bool has_witness_ = false, has_newer_ = false;
  uint64_t unchanged_ = 0, unchanged_digest_ = 0;
  std::vector<uint64_t> changed_;  // a basis of the XORs of the other items' hashes: at most 64
};

}  // namespace ringlet
