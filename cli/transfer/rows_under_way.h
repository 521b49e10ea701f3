// RowsUnderWay: what rows that have been sent, and not yet answered, write where. The last of several rows of a file that write one place
// has to win, and requests that are under way together may arrive in any order; so a row waits for another one that writes something
// else at the same place. Places and what is written are told by their hashes: where those of two are alike, one waits in vain.
#pragma once

#include <unordered_map>
#include <vector>

#include "core/base/checksum.h"
#include "net/client/cql_codec.h"

namespace ringlet::cli {

using namespace client;  // the protocol's words

struct PlaceWritten {
  uint64_t place = 0, what = 0;
};

// Of some of a row's values, in that order.
inline uint64_t hash_of(const CqlValues& values, const std::vector<size_t>& some) {
  uint64_t hash = some.size();
  for (const size_t value : some) hash = values[value] ? hash64(*values[value], hash) : hash64({}, ~hash);
  return hash;
}

class RowsUnderWay {
 public:
  bool must_wait(const PlaceWritten& written) const {
    const auto found = places_.find(written.place);
    return found != places_.end() && found->second.what != written.what;
  }
  void add(const PlaceWritten& written) {
    Place& place = places_[written.place];
    place.what = written.what;
    ++place.rows;
  }
  void remove(const PlaceWritten& written) {
    const auto found = places_.find(written.place);
    if (--found->second.rows == 0) places_.erase(found);
  }

 private:
  struct Place {
    uint64_t what = 0, rows = 0;
  };
  std::unordered_map<uint64_t, Place> places_;
};

}  // namespace ringlet::cli
