// RowsUnderWay: what rows that have been sent, and not yet answered, write where. The last of several rows of a file that write one place
// has to win, and requests that are under way together may arrive in any order; so a row waits for another one that writes something
// else at the same place. Places and what is written are told by their hashes: where those of two are alike, one waits in vain.
#pragma once

#include <array>
#include <utility>
#include <vector>

#include "core/base/checksum.h"
#include "net/client/cql_codec.h"

namespace ringlet::cli {

using namespace client;  // the protocol's words

struct PlaceWritten {
  uint64_t place = 0, what = 0;
};

// A row writes its own place, that of its partition, or both.
class PlacesOfRow {
 public:
  void push_back(const PlaceWritten& place) { places_.at(count_++) = place; }
  const PlaceWritten* begin() const { return places_.data(); }
  const PlaceWritten* end() const { return places_.data() + count_; }
  const PlaceWritten& back() const { return places_.at(count_ - 1); }

 private:
  std::array<PlaceWritten, 2> places_;
  size_t count_ = 0;
};

// Of some of a row's values, in that order.
inline uint64_t hash_of(const CqlValues& values, const std::vector<size_t>& some) {
  uint64_t hash = some.size();
  for (const size_t value : some) hash = values[value] ? hash64(*values[value], hash) : hash64({}, ~hash);
  return hash;
}

// A table with open addressing, because an allocation for each row would be a tenth of an import.
class RowsUnderWay {
 public:
  bool must_wait(const PlaceWritten& written) const {
    const Place& found = places_[find(written.place)];
    return found.rows != 0 && found.written.what != written.what;
  }
  void add(const PlaceWritten& written) {
    if (4 * used_ >= places_.size())
      for (const Place& old : std::exchange(places_, std::vector<Place>(2 * places_.size())))
        if (old.rows != 0) places_[find(old.written.place)] = old;
    Place& place = places_[find(written.place)];
    place.written = written;
    if (place.rows++ == 0) ++used_;
  }
  void remove(const PlaceWritten& written) {
    size_t at = find(written.place);
    if (--places_[at].rows != 0) return;
    --used_;
    for (at = after(at); places_[at].rows != 0; at = after(at)) {  // a search might no longer reach these
      const Place moved = std::exchange(places_[at], {});
      places_[find(moved.written.place)] = moved;
    }
  }

 private:
  struct Place {
    PlaceWritten written;
    uint64_t rows = 0;  // 0: it is free
  };
  size_t after(size_t at) const { return (at + 1) & (places_.size() - 1); }
  size_t find(uint64_t place) const {
    size_t at = after(static_cast<size_t>(place));
    while (places_[at].rows != 0 && places_[at].written.place != place) at = after(at);
    return at;
  }

  std::vector<Place> places_ = std::vector<Place>(16);  // a power of two
  size_t used_ = 0;
};

}  // namespace ringlet::cli
