// A table as InfluxQL sees it.
#pragma once

#include "core/data/schema.h"
#include "core/influxql/syntax.h"
#include "core/series/scan.h"

namespace ringlet::influxql {

struct Key {  // of a tag or a field
  std::string name;
  ValueType type = ValueType::text;
  bool is_tag = false;
  bool is_hidden = false;  // wildcards and SHOW leave it out
  const Column* column = nullptr;
  const Column* fallback = nullptr;  // for the rows without a value in `column`
};

struct Measurement {
  const Key* find(std::string_view key_name, bool is_tag) const {
    for (const Key& key : keys)
      if (key.is_tag == is_tag && key.name == key_name) return &key;
    return nullptr;
  }

  std::string name;
  TableRef table;
  series::TimeAxis axis;
  const Column* time = nullptr;
  bool has_series_key =
      false;  // its partition key is the sorted tags, as line protocol writes it, perhaps after `site`
  std::vector<Key> keys;
};

class Measurements {
 public:
  virtual Result<std::vector<const Measurement*>> find(const From& from) = 0;  // they live as long as this

 protected:
  ~Measurements() = default;
};

}  // namespace ringlet::influxql
