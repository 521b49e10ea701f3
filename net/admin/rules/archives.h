// Our archives for cereal, which run a declaration (setting.h): one describes its members, one writes an object as JSON, and one reads
// a checked request into it. cereal's own archives are not used, because they throw on bad input. Pure.
//
// Always holds
//   - the listed form of an object has no value that is marked as a secret
//   - the reader only gets JSON that has passed check_input() with the described fields, or that the writer has made
#pragma once

#include <algorithm>
#include <cereal/cereal.hpp>
#include <concepts>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "core/base/json.h"
#include "core/base/must.h"
#include "core/features/spec/remote_url.h"
#include "net/admin/json_body.h"
#include "net/admin/rules/setting.h"

namespace ringlet::http {

// `Any` lets a declaration hold JSON without including the library.
struct AnyValues {
  using Any = JsonBody;
};

struct Describer : cereal::OutputArchive<Describer>, AnyValues {
  explicit Describer(View its_view) : OutputArchive(this), view(its_view) {}
  void add(const SettingFacts& setting, const FieldType& inferred);

  const View view;
  std::vector<Field> fields;
  std::vector<Flag> flags;
};

struct JsonWriter : cereal::OutputArchive<JsonWriter>, AnyValues {
  explicit JsonWriter(View its_view) : OutputArchive(this), view(its_view) {}
  void add(const SettingFacts& setting, JsonBody value);

  const View view;
  JsonBody json = JsonBody::object();
};

struct JsonReader : cereal::InputArchive<JsonReader>, AnyValues {
  explicit JsonReader(const JsonBody& checked) : InputArchive(this), json(checked) {}
  const JsonBody* find(const SettingFacts& setting) const;  // null: the variable keeps its value

  const JsonBody& json;
};

}  // namespace ringlet::http

CEREAL_SETUP_ARCHIVE_TRAITS(ringlet::http::JsonReader, ringlet::http::JsonWriter)

namespace ringlet::http {

// The conversion of one type: `type` for descriptions, `write` and `read`. This general one is for objects with a declaration.
template <class Value>
struct Codec {
  static FieldType type(const SettingFacts& setting, View view);
  static JsonBody write(Value object, const SettingFacts& /*setting*/, View view) {
    JsonWriter writer(view);
    writer(object);
    return std::move(writer.json);
  }
  static void read(const JsonBody& json, const SettingFacts& /*setting*/, Value& object) { JsonReader{json}(object); }
};

template <class Object>
JsonBody json_of(const Object& object, View view = View::listed) {
  return Codec<Object>::write(object, {}, view);
}

template <class Object>
void read_into(Object& object, const JsonBody& checked) {
  Codec<Object>::read(checked, {}, object);
}

// The fields and flags of a request, or the members of a response. They live until the process ends.
template <class Object, View kView>
const Describer& description() {
  static const struct Described : Describer {
    Described() : Describer(kView) { (*this)(Object{}); }
  } described;
  return described;
}

template <class Object, View kView = View::listed>
FieldType object_type(std::string_view name) {
  static const Shape shape{name, description<Object, kView>().fields};
  MUST(!name.empty() && shape.name == name);
  return field::object(shape);
}

template <class Value>
FieldType Codec<Value>::type(const SettingFacts& setting, View view) {
  return view == View::listed ? object_type<Value, View::listed>(setting.listed_shape)
                              : object_type<Value, View::request>(setting.request_shape);
}

template <class Value>
  requires std::is_arithmetic_v<Value> || std::same_as<Value, std::string> || std::same_as<Value, JsonBody>
struct Codec<Value> {
  static FieldType type(const SettingFacts& /*setting*/, View /*view*/) {
    if (std::same_as<Value, bool>) return field::boolean;
    if (std::same_as<Value, std::string>) return field::string;
    return std::integral<Value> ? field::integer : std::floating_point<Value> ? field::number : field::any;
  }
  static JsonBody write(const Value& value, const SettingFacts& /*setting*/, View /*view*/) { return value; }
  static void read(const JsonBody& json, const SettingFacts& /*setting*/, Value& value) { value = json.get<Value>(); }
};

template <>
struct Codec<const char*> : Codec<std::string> {  // only as a computed value
  static JsonBody write(const char* text, const SettingFacts& /*setting*/, View /*view*/) { return text; }
};

template <class Value>
struct Codec<std::optional<Value>> {
  static FieldType type(const SettingFacts& setting, View view) { return Codec<Value>::type(setting, view).or_null(); }
  static JsonBody write(const std::optional<Value>& value, const SettingFacts& setting, View view) {
    return value ? Codec<Value>::write(*value, setting, view) : JsonBody();
  }
  static void read(const JsonBody& json, const SettingFacts& setting, std::optional<Value>& value) {
    Codec<Value>::read(json, setting, value.emplace());
  }
};

template <class Item>
struct Codec<std::vector<Item>> {
  static FieldType type(const SettingFacts& setting, View view) { return Codec<Item>::type(setting, view).list(); }
  static JsonBody write(const std::vector<Item>& items, const SettingFacts& setting, View view) {
    JsonBody json = JsonBody::array();
    for (const Item& item : items) json.push_back(Codec<Item>::write(item, setting, view));
    return json;
  }
  static void read(const JsonBody& json, const SettingFacts& setting, std::vector<Item>& items) {
    items.clear();
    for (const JsonBody& item : json) Codec<Item>::read(item, setting, items.emplace_back());
  }
};

template <class Item>
struct Codec<std::map<std::string, Item>> {
  static FieldType type(const SettingFacts& setting, View view) { return Codec<Item>::type(setting, view).map(); }
  static JsonBody write(const std::map<std::string, Item>& items, const SettingFacts& setting, View view) {
    JsonBody json = JsonBody::object();
    for (const auto& [name, item] : items) json[name] = Codec<Item>::write(item, setting, view);
    return json;
  }
  static void read(const JsonBody& json, const SettingFacts& setting, std::map<std::string, Item>& items) {
    items.clear();
    for (const auto& item : json.items()) Codec<Item>::read(item.value(), setting, items[item.key()]);
  }
};

template <>
struct Codec<InSeconds> {
  static constexpr uint64_t kSecondsMax = uint64_t{3650} * 86400;
  static FieldType type(const SettingFacts& /*setting*/, View /*view*/) {
    return field::integer.between(0, kSecondsMax);
  }
  static JsonBody write(InSeconds span, const SettingFacts& /*setting*/, View /*view*/) { return span.ms / 1000; }
  static void read(const JsonBody& json, const SettingFacts& /*setting*/, InSeconds span) {
    span.ms = json.get<int64_t>() * 1000;
  }
};

std::string name_of_choice(const FieldType& type, const std::vector<int64_t>& values, int64_t value);
int64_t value_of_choice(const FieldType& type, const std::vector<int64_t>& values,
                        const JsonBody& name);  // "": the first

template <class Variable>
struct Codec<Choice<Variable>> {
  static FieldType type(const SettingFacts& /*setting*/, View /*view*/) { return field::string; }
  static JsonBody write(const Choice<Variable>& choice, const SettingFacts& setting, View /*view*/) {
    return name_of_choice(setting.field.type, choice.values, static_cast<int64_t>(choice.variable));
  }
  static void read(const JsonBody& json, const SettingFacts& setting, const Choice<Variable>& choice) {
    choice.variable = static_cast<Variable>(value_of_choice(setting.field.type, choice.values, json));
  }
};

template <class Value>
constexpr bool kIsVariable = std::is_lvalue_reference_v<Value> && !std::is_const_v<std::remove_reference_t<Value>>;
template <>
inline constexpr bool kIsVariable<InSeconds> = true;
template <class Variable>
constexpr bool kIsVariable<Choice<Variable>> = true;

template <class Value>
void save(Describer& archive, const Setting<Value>& setting) {
  if (setting.is_in(archive.view)) archive.add(setting, Codec<std::decay_t<Value>>::type(setting, archive.view));
}

template <class Value>
void save(JsonWriter& archive, const Setting<Value>& setting) {
  if (setting.is_in(archive.view) && (archive.view == View::stored ? setting.is_stored_now : setting.is_listed_now))
    archive.add(setting, Codec<std::decay_t<Value>>::write(setting.value, setting, archive.view));
}

template <class Value>
void load(JsonReader& archive, Setting<Value>& setting) {
  if constexpr (kIsVariable<Value>)
    if (const JsonBody* given = archive.find(setting)) Codec<std::decay_t<Value>>::read(*given, setting, setting.value);
}

}  // namespace ringlet::http
