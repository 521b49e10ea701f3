// The parts of the archives that do not depend on a variable's type.
#include "net/admin/rules/archives.h"

namespace ringlet::http {

void Describer::add(const SettingFacts& setting, const FieldType& inferred) {
  Field field = setting.field;
  MUST(std::ranges::count(fields, field.name, &Field::name) == 0);
  if (view == View::listed) {  // a response has no choices or bounds, because a later release may add to them
    field.type = {.kind = inferred.kind, .traits = inferred.traits, .shape = inferred.shape};
    fields.push_back({field.name, setting.is_optional ? field.type : field.type.required()});
    return;
  }
  field.type.kind = inferred.kind;
  field.type.traits |= inferred.traits;
  field.type.shape = inferred.shape;
  field.type.max = std::min(field.type.max, inferred.max);
  fields.push_back(field);
  for (const Flag& flag : setting.flags) flags.emplace_back(flag).member = field;
}

void JsonWriter::add(const SettingFacts& setting, JsonBody value) {
  const FieldType& type = setting.field.type;
  if (view == View::listed && value != "") {
    if (type.is(FieldType::kMasked)) value = kSecretMask;
    if (type.is(FieldType::kUrl)) value = masked_url(value.get<std::string>());
  }
  json[std::string(setting.field.name)] = std::move(value);
}

const JsonBody* JsonReader::find(const SettingFacts& setting) const {
  const auto found = json.find(std::string(setting.field.name));
  const bool is_given = setting.in_request && found != json.end() && !found->is_null();
  return is_given && !(setting.ignores_empty && *found == "") ? &*found : nullptr;
}

std::string name_of_choice(const FieldType& type, const std::vector<int64_t>& values, int64_t value) {
  const std::vector<std::string> names = choices_of(type);
  const auto index = static_cast<size_t>(values.empty() ? value : std::ranges::find(values, value) - values.begin());
  return index < names.size() ? names[index] : "unknown";
}

int64_t value_of_choice(const FieldType& type, const std::vector<int64_t>& values, const JsonBody& name) {
  const std::vector<std::string> names = choices_of(type);
  MUST(values.empty() || values.size() == names.size());
  const auto found = std::ranges::find(names, name.get<std::string>());
  const int64_t index = found == names.end() ? 0 : found - names.begin();
  return values.empty() ? index : values[static_cast<size_t>(index)];
}

}  // namespace ringlet::http
