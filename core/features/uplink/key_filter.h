// KeyFilter: which partitions of a table an uplink takes: `site = 'x' AND sensor IN (1, 2)`, by columns of the partition key alone: a
// deletion that comes later has no other values to judge by. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/data/schema.h"

namespace ringlet {

class KeyFilter {
 public:
  KeyFilter() = default;  // takes all
  // `where`: what stands behind WHERE; empty: all. Errc::invalid says what is wrong with it.
  // `key_names`: what the partition key's columns were called when `where` was written; empty if that is unknown.
  static Result<KeyFilter> make(const Table& table, const std::string& where,
                                const std::vector<std::string>& key_names = {});
  bool takes(const Table& table, BytesView partition_key) const;

 private:
  struct Test {
    size_t component = 0;
    std::vector<Bytes> values;  // one of these
  };
  std::vector<Test> tests_;
};

}  // namespace ringlet
