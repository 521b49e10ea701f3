// The members of a JSON object under the names of their columns. Pure.
//
// Always holds
//   - null members are left out, and the others keep the order of the text
//   - flattening loses no leaf in silence: one whose name an earlier leaf has is returned as a collision
#pragma once

#include <span>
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

// The objects of a payload that become points.
class JsonPoints {
 public:
  struct Object {
    const JsonValue* own = nullptr;
    const JsonValue* outer = nullptr;  // the object around its array, whose other members it shares
  };

  // Moves the arrays named `member` out of `json`, which outlives this. An object without such an array is a point itself. Errc::invalid.
  // Only a message has limits on its points; a file has none.
  Status find(JsonValue& json, std::string_view member, bool is_message = true);
  size_t size() const { return arrays_.empty() ? whole_.size() : objects_.size(); }
  Object operator[](size_t index) const { return arrays_.empty() ? Object{&whole_[index]} : objects_[index]; }
  bool has_member() const { return !arrays_.empty(); }
  // An object's own member wins over a shared one.
  Result<std::vector<JsonMember>> members(size_t index, bool flatten, const Table* table) const;

 private:
  std::span<JsonValue> whole_;
  std::vector<std::vector<JsonValue>> arrays_;
  std::vector<Object> objects_;
};

}  // namespace ringlet::ingest
