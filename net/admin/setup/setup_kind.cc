// The routes that follow from a kind.
#include "net/admin/setup/setup_kind.h"

#include <algorithm>

namespace ringlet::http {

RouteSpec SetupKind::key_route(std::string_view method, std::string_view its_path, std::string_view verb,
                               std::string_view help) const {
  RouteSpec spec(method, its_path, Need::administrator, help);
  for (const Field& field : fields)
    if (field.type.is(FieldType::kKey)) spec.fields.push_back(field);
  spec.audit_words = std::string(verb) + ' ' + std::string(noun);
  return spec.example(key_example).responds(listing).returns("The same as GET.");
}

RouteSpec SetupKind::add_route(std::string_view help) const {
  constexpr const char* kRepeats[] = {"An existing one with other settings is an error.",
                                      "An existing one keeps its settings.", "An existing one gains what it lacks.",
                                      "An existing one is replaced."};
  RouteSpec spec = key_route("POST", path, std::ranges::count(actions, "replace") > 0 ? "set" : "add", help);
  spec.fields = fields;
  spec.help += std::string(" ") + kRepeats[static_cast<size_t>(repeat)];
  return spec.example(example);
}

RouteSpec SetupKind::change_route(std::string_view its_path, std::string_view help) const {
  RouteSpec spec = key_route("POST", its_path, "change", help);
  spec.fields = fields;
  for (Field& field : spec.fields)
    if (!field.type.is(FieldType::kKey)) field.type.traits &= ~FieldType::kRequired;
  return spec;
}

}  // namespace ringlet::http
