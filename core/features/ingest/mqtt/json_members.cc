// The JSON parser limits the depth of the recursion.
#include "core/features/ingest/mqtt/json_members.h"

#include <set>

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

}  // namespace ringlet::ingest
