// A table as InfluxQL sees it.
#pragma once

#include "core/data/schema.h"
#include "core/influxql/syntax.h"
#include "core/series/description.h"
#include "core/series/scan.h"

namespace ringlet::influxql {

struct Key {  // of a tag or a field
  std::string name;
  ValueType type = ValueType::text;
  bool is_tag = false;
  bool is_hidden = false;  // wildcards and SHOW leave it out
  const Column* column = nullptr;
  // Only for a field of several columns, whose type is real: its numeric and boolean columns as in series::Field, and one of text.
  series::Columns numbers = {};
  const Column* text = nullptr;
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
  series::Description description;
  std::vector<Key> keys;
};

class Measurements {
 public:
  virtual Result<std::vector<const Measurement*>> find(const From& from) = 0;  // they live as long as this

 protected:
  ~Measurements() = default;
};

}  // namespace ringlet::influxql
