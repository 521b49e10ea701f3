// The JSON parser limits the depth of the recursion.
#include "core/features/ingest/mqtt/json_members.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/features/ingest/limits.h"

namespace ringlet::ingest {
namespace {

using Kind = JsonValue::Kind;

std::unexpected<Error> too_many_members() {
  return fail(Errc::invalid, "the object has more than " + std::to_string(kFieldsMax) + " members");
}

bool is_leaf(const std::string& name, const JsonValue& value, const Table* table) {
  if (value.kind != Kind::object && (value.kind != Kind::array || value.items.size() > kFlattenedElementsMax))
    return true;
  if (name.size() > kNameBytesMax) return true;  // no column can have it, and each of its leaves would copy it
  const Column* const column = table == nullptr ? nullptr : table->find(name);
  return column != nullptr && !column->type->parameters.empty();
}

Status add_leaves(const std::string& prefix, const JsonValue& parent, const Table* table,
                  std::vector<JsonMember>& leaves) {
  for (size_t i = 0; i < parent.items.size(); ++i) {
    const JsonValue& value = parent.items[i];
    if (value.kind == Kind::null) continue;
    std::string name = prefix + (parent.kind == Kind::object ? parent.names[i] : std::to_string(i));
    if (is_leaf(name, value, table))
      leaves.push_back({std::move(name), &value});
    else
      TRY_STATUS(add_leaves(name + "_", value, table, leaves));
    if (leaves.size() > kFieldsMax) return too_many_members();
  }
  return {};
}

JsonValue* find_array(JsonValue& object, std::string_view path) {
  for (size_t i = 0; i < object.names.size(); ++i) {
    if (!path.starts_with(object.names[i])) continue;
    JsonValue& value = object.items[i];
    const std::string_view rest = path.substr(object.names[i].size());
    if (rest.empty() && value.kind == Kind::array) return &value;
    if (JsonValue* const nested = rest.starts_with('_') ? find_array(value, rest.substr(1)) : nullptr) return nested;
  }
  return nullptr;
}

}  // namespace

Result<std::vector<JsonMember>> members_of(const JsonValue& object) {
  if (object.items.size() > kFieldsMax) return too_many_members();
  std::vector<JsonMember> members;
  members.reserve(object.items.size());
  for (size_t i = 0; i < object.items.size(); ++i)
    if (object.items[i].kind != Kind::null) members.push_back({object.names[i], &object.items[i]});
  return members;
}

Result<std::vector<JsonMember>> leaves_of(const JsonValue& object, const Table* table) {
  std::vector<JsonMember> leaves;
  TRY_STATUS(add_leaves("", object, table, leaves));
  std::set<std::string_view> names;
  for (JsonMember& leaf : leaves) leaf.is_collision = !names.insert(leaf.name).second;
  return leaves;
}

Status JsonPoints::find(JsonValue& json, std::string_view member, bool is_message) {
  whole_ = json.kind == Kind::array ? std::span(json.items) : std::span(&json, 1);
  uint64_t shared_bytes = 0;
  for (size_t i = 0; !member.empty() && i < whole_.size(); ++i) {
    JsonValue& outer = whole_[i];
    JsonValue* const array = find_array(outer, member);
    if (array == nullptr || array->items.empty()) objects_.push_back({&outer});
    if (array == nullptr) continue;
    for (const JsonValue& own : arrays_.emplace_back(std::exchange(*array, {}).items))
      objects_.push_back({&own, &outer});
    shared_bytes += uint64_t{arrays_.back().size()} * to_text(outer).size();
  }
  if (!is_message) return {};
  if (size() == 0 || size() > kArrayPointsMax)
    return fail(Errc::invalid, "an array must have 1 to " + std::to_string(kArrayPointsMax) + " objects");
  if (shared_bytes > kSharedMemberBytesMax)
    return fail(
        Errc::invalid,
        "the members beside the array are too large to repeat in each point: send them in a message of their own");
  return {};
}

Result<std::vector<JsonMember>> JsonPoints::members(size_t index, bool flatten, const Table* table) const {
  const Object object = (*this)[index];
  if (object.own->kind != Kind::object)
    return fail(Errc::invalid, "the payload is not a JSON object or an array of objects");
  TRY(std::vector<JsonMember> own, flatten ? leaves_of(*object.own, table) : members_of(*object.own));
  if (object.outer == nullptr) return own;
  TRY(std::vector<JsonMember> all, flatten ? leaves_of(*object.outer, table) : members_of(*object.outer));
  std::erase_if(all, [&](const JsonMember& shared) {
    return std::ranges::count(own, shared.name, &JsonMember::name) +
               std::ranges::count(object.own->names, shared.name) >
           0;
  });
  all.insert(all.end(), own.begin(), own.end());
  if (all.size() > kFieldsMax) return too_many_members();
  return all;
}

}  // namespace ringlet::ingest
