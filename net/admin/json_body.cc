// The checker copies each declared member into a new object, so nothing undeclared reaches a handler.
#include "net/admin/json_body.h"

#include <algorithm>
#include <charconv>
#include <ranges>

#include "core/base/json.h"
#include "core/base/must.h"
#include "core/base/nearest.h"
#include "net/admin/answers.h"

namespace ringlet::http {
namespace {

using Kind = FieldType::Kind;
using enum FieldType::Trait;

constexpr size_t kUnknownNameBytesMax = 20;

std::string expected_value(const FieldType& type) {
  if (type.kind == Kind::boolean) return "true or false";
  if (type.kind == Kind::number) return "a number";
  if (type.kind == Kind::object) return "an object";
  if (type.kind == Kind::integer)
    return type.max == UINT64_MAX ? "a non-negative integer"
                                  : "from " + std::to_string(type.min) + " to " + std::to_string(type.max);
  const std::vector<std::string> choices = choices_of(type);
  std::string words;
  for (const std::string& choice : choices)
    words += (words.empty() ? "" : &choice == &choices.back() ? " or " : ", ") + choice;
  return words.empty() ? "a string" : words;
}

bool fits(const FieldType& type, const JsonBody& value) {
  if (type.kind == Kind::any) return true;
  if (type.kind == Kind::boolean) return value.is_boolean();
  if (type.kind == Kind::number) return value.is_number();
  if (type.kind == Kind::object) return value.is_object();
  if (type.kind == Kind::integer)
    return value.is_number_unsigned() && value.get<uint64_t>() >= type.min && value.get<uint64_t>() <= type.max;
  if (!value.is_string()) return false;
  const auto& text = value.get_ref<const std::string&>();
  return type.choices.empty() || (text.empty() && !type.is(kRequired)) ||
         std::ranges::count(choices_of(type), text) > 0;
}

std::unexpected<Error> must_be(const std::string& path, const std::string& what) {
  return fail(Errc::invalid, '"' + path + "\" must be " + what);
}

bool prefers_strict(const Request& request) {
  return request.header("prefer").value_or("").contains("handling=strict");
}

// Its recursion follows the declaration, so a request cannot deepen it.
class InputChecker {
 public:
  InputChecker(bool is_strict, std::vector<std::string>& warnings) : is_strict_(is_strict), warnings_(warnings) {}

  Result<JsonBody> object(std::span<const Field> fields, const JsonBody& given, const std::string& prefix) {
    for (const auto& item : given.items())
      if (std::ranges::count(fields, std::string_view(item.key()), &Field::name) == 0)
        TRY_STATUS(unknown(fields, prefix, item.key()));
    JsonBody checked = JsonBody::object();
    for (const Field& field : fields) TRY_STATUS(copy_member(field, given, prefix, checked));
    return checked;
  }

  Status unknown(std::span<const Field> fields, const std::string& prefix, std::string_view name) {
    if (!is_strict_ && warnings_.size() >= kWarningsMax) return {};
    std::vector<std::string> names;
    for (const Field& field : fields) names.emplace_back(field.name);
    const std::string meant = nearest(name, names);
    const std::string problem = "the member \"" + prefix + shown_name(name) + "\" is unknown";
    const std::string advice =
        meant.empty() ? ": `ringlet manual http-api` lists the members" : ": did you mean \"" + meant + "\"?";
    if (is_strict_) return fail(Errc::invalid, problem + advice);
    warnings_.push_back(problem + " and was ignored" + advice);
    return {};
  }

 private:
  Status copy_member(const Field& field, const JsonBody& given, const std::string& prefix, JsonBody& checked) {
    const FieldType& type = field.type;
    const std::string name(field.name);
    const auto found = given.find(name);
    if (found == given.end())
      return type.is(kRequired) ? fail(Errc::invalid, '"' + prefix + name + "\" is required") : Status{};
    Result<JsonBody> value = member(type, *found, prefix + name);
    if (value) checked[name] = *std::move(value);
    if (value || (type.is(kNullable) && (found->empty() || *found == ""))) return {};
    const bool is_used = type.condition == nullptr || type.condition->holds(given);
    if (is_used && !type.is(kLenient)) return fail(value.error());
    if (warnings_.size() < kWarningsMax) warnings_.push_back(value.error().detail + ", so it was ignored");
    return {};
  }

  Result<JsonBody> member(const FieldType& type, const JsonBody& given, const std::string& path) {
    if (type.is(kMap)) {
      MUST(type.kind != Kind::object);
      if (given.is_object() && std::ranges::all_of(given, [&](const JsonBody& one) { return fits(type, one); }))
        return given;
      return must_be(path, "an object in which each value is " + expected_value(type));
    }
    if (!type.is(kList))
      return given.is_null() && type.kind == Kind::string && !type.is(kRequired) ? JsonBody("")
                                                                                 : one(type, given, path);
    if (!given.is_array() && !type.is(kSingle)) return must_be(path, "a list");
    JsonBody list = JsonBody::array();
    for (const JsonBody& item : given) {
      TRY(JsonBody value, one(type, item, path + '[' + std::to_string(list.size()) + ']'));
      list.push_back(std::move(value));
    }
    return list;
  }

  Result<JsonBody> one(const FieldType& type, const JsonBody& given, const std::string& path) {
    if (!fits(type, given)) return must_be(path, expected_value(type));
    if (type.kind == Kind::object) return object(type.shape->fields, given, path + '.');
    return given;
  }

  const bool is_strict_;
  std::vector<std::string>& warnings_;
};

// Text that is no value of the type stays text, which the checker then rejects.
JsonBody parameter_value(Kind kind, const std::string& text) {
  if (kind == Kind::boolean && (text == "true" || text == "false")) return text == "true";
  uint64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  return kind == Kind::integer && read.ec == std::errc{} && read.ptr == end ? JsonBody(number) : JsonBody(text);
}

}  // namespace

Result<std::vector<std::string>> check_input(const RouteSpec& spec, const Request& request, JsonBody& body,
                                             JsonBody& query) {
  std::vector<std::string> warnings;
  body = query = JsonBody::object();
  if (spec.has_own_parser) return warnings;
  for (const Field& parameter : spec.parameters)
    if (const auto text = request.parameter(parameter.name))
      query[std::string(parameter.name)] = parameter_value(parameter.type.kind, *text);
  TRY(query, InputChecker(false, warnings).object(spec.parameters, query, ""));
  // A route without fields parses no body for a caller who may be anonymous.
  if (!spec.body_type.empty() || (spec.fields.empty() && !is_administrative(spec.need))) return warnings;

  JsonBody given = request.body.empty() ? JsonBody::object() : parse_json(request.body);
  if (!given.is_object()) {
    if (!spec.fields.empty() && !spec.takes_any_body)
      return fail(Errc::invalid, "the body must be a JSON object, such as " + std::string(spec.example_body));
    warnings.emplace_back("the body is not a JSON object, so it was ignored");
    given = JsonBody::object();
  }
  const bool is_strict = prefers_strict(request) || (spec.strict_if != nullptr && spec.strict_if->holds(given));
  // A member that is sent in the URL would otherwise be lost just like a misspelled one.
  for (const auto part : std::views::split(request.query, '&')) {
    const std::string_view pair(part), name = pair.substr(0, pair.find('='));
    if (spec.fields.empty() || name.empty() || std::ranges::count(spec.parameters, name, &Field::name) > 0) continue;
    const std::string problem =
        "this route takes no \"" + shown_name(name) + "\" in the URL: send its members as a JSON body";
    if (is_strict) return fail(Errc::invalid, problem);
    if (warnings.size() < kWarningsMax) warnings.push_back(problem);
  }
  TRY(body, InputChecker(is_strict, warnings).object(spec.fields, given, ""));
  return warnings;
}

Status note_unknown_member(const RouteSpec& spec, const Request& request, std::string_view name,
                           std::vector<std::string>& warnings) {
  return InputChecker(prefers_strict(request), warnings).unknown(spec.fields, "", name);
}

std::optional<JsonBody> checked_value(const Field& field, const JsonBody& value) {
  std::vector<std::string> warnings;
  const std::string name(field.name);
  JsonBody given = JsonBody::object();
  given[name] = value;
  const Result<JsonBody> checked = InputChecker(false, warnings).object({&field, 1}, given, "");
  if (!checked || !checked->contains(name)) return std::nullopt;
  return std::optional<JsonBody>(std::in_place, (*checked)[name]);
}

std::string shown_name(std::string_view name) {
  std::string shown(name.substr(0, kUnknownNameBytesMax));
  std::ranges::replace_if(shown, [](char c) { return c < ' ' || c > '~'; }, '?');
  return shown;
}

std::vector<std::string> choices_of(const FieldType& type) {
  std::vector<std::string> choices;
  for (const auto choice : std::views::split(type.choices, '|')) choices.emplace_back(std::string_view(choice));
  return choices;
}

const JsonBody& member_of(const JsonBody& json, const char* name) {
  static const JsonBody kAbsent;
  const auto found = json.find(name);
  return found == json.end() ? kAbsent : *found;
}

bool is_set(const JsonBody& json, const char* name) { return member_of(json, name) == true; }

std::string string_of(const JsonBody& json, const char* name) {
  const JsonBody& value = member_of(json, name);
  return value.is_null() ? "" : value.get<std::string>();
}

std::vector<std::string> strings_of(const JsonBody& json, const char* name) {
  std::vector<std::string> strings;
  for (const JsonBody& item : member_of(json, name)) strings.push_back(item.get<std::string>());
  return strings;
}

std::optional<bool> flag_of(const JsonBody& json, const char* name) {
  const JsonBody& value = member_of(json, name);
  return value.is_null() ? std::nullopt : std::optional(value.get<bool>());
}

std::optional<uint64_t> count_of(const JsonBody& json, const char* name) {
  const JsonBody& value = member_of(json, name);
  return value.is_null() ? std::nullopt : std::optional(value.get<uint64_t>());
}

}  // namespace ringlet::http
