// The members of a JSON object under the names of their columns. Pure.
//
// Always holds
//   - null members are left out, and the others keep the order of the text
//   - flattening loses no leaf in silence: one whose name an earlier leaf has is returned as a collision
#pragma once

#include <string>
#include <vector>

#include "core/data/json.h"
#include "core/data/schema.h"

namespace ringlet::ingest {

struct JsonMember {
  std::string name;
  const JsonValue* value = nullptr;
  bool is_collision = false;
};

// Both return Errc::invalid for more than kFieldsMax members. REQUIRES: `object` is one, and outlives the result.
Result<std::vector<JsonMember>> members_of(const JsonValue& object);
// A leaf's name is its path, joined by `_`, in which the elements of an array count from 0. An array of more than kFlattenedElementsMax
// elements is a leaf, and so is a member for which `table` has a collection, tuple, vector or user type. `table` may be null.
Result<std::vector<JsonMember>> leaves_of(const JsonValue& object, const Table* table);

}  // namespace ringlet::ingest
