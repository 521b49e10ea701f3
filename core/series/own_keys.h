// OwnKeys: decides which partitions of a table a TagLimit allows. Pure.
//
// Always holds: only the partition key decides. A static cell can be changed or expire, so it never moves a series to another login.
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/data/tag_limit.h"
#include "core/series/tag_filter.h"

namespace ringlet::series {

class OwnKeys {
 public:
  // Errc::unauthorized: the partition key cannot hold one of the tags. Both arguments must outlive the result.
  static Result<OwnKeys> bind(const Table& table, const TagLimit& limit);

  bool has_key(std::span<const BytesView> partition_key) const;
  bool has_prefix(BytesView prefix) const;  // false if it is not one of the table's
  TagFilter index_filter() const;           // every own partition passes it

 private:
  struct Test {
    const Column* column =
        nullptr;       // of the partition key, or a static one for a tag in its tag set. Null: in the tag set alone
    std::string name;  // in the tag set
    const std::set<std::string>* values = nullptr;
  };
  explicit OwnKeys(const Table& table) : table_(&table), tag_set_(tag_set_in_key(table)) {}

  const Table* table_;
  const Column* tag_set_;
  std::vector<Test> tests_;
};

}  // namespace ringlet::series
