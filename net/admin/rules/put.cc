// Logins are compared and copied as JSON, so this code needs no rule's type.
#include "net/admin/rules/put.h"

#include "core/base/utf8.h"

namespace ringlet::http {
namespace {

using enum FieldType::Mark;

// A member of an object is named by its path, such as "store.password".
void add_marked_names(std::span<const Field> fields, const std::string& prefix, SetupKind& kind) {
  for (const Field& field : fields) {
    const std::string path = prefix + std::string(field.name);
    for (const auto& [mark, names] : {std::pair{kKey, &kind.key},
                                      {kAction, &kind.actions},
                                      {kOnlyInFile, &kind.secrets},
                                      {kReferenced, &kind.sensitive},
                                      {kAddress, &kind.addresses}})
      if (field.type.is(mark)) names->push_back(path);
    if (field.type.shape != nullptr && !field.type.is(FieldType::kList))
      add_marked_names(field.type.shape->fields, path + '.', kind);
  }
}

}  // namespace

JsonBody without_masks(const std::vector<Field>& fields, JsonBody body) {
  for (const Field& field : fields)
    if (const std::string name(field.name); field.type.is(kMasked) && member_of(body, name.c_str()) == kSecretMask)
      body.erase(name);
  return body;
}

JsonBody empty_logins(const std::vector<Field>& fields) {
  JsonBody logins = JsonBody::object();
  for (const Field& field : fields)
    if (field.type.is(kSent)) logins[std::string(field.name)] = "";
  return logins;
}

// The stored logins that the request neither replaces nor removes, and that the changed rule still uses.
JsonBody kept_logins(const std::vector<Field>& fields, const JsonBody& body, const JsonBody& former,
                     const JsonBody& rule) {
  JsonBody kept = JsonBody::object();
  for (const Field& field : fields) {
    const std::string name(field.name);
    if (!field.type.is(kSent) || body.contains(name) || member_of(rule, name.c_str()) != "") continue;
    if (std::string stored = string_of(former, name.c_str()); !stored.empty()) kept[name] = std::move(stored);
  }
  return kept;
}

// With `notes`, a new server is announced there instead of being an error.
Status check_new_servers(const JsonBody& kept, const std::vector<std::string>& before, std::vector<std::string> after,
                         std::string_view advice, std::vector<std::string>* notes) {
  std::erase_if(after, [&before](const std::string& server) { return std::ranges::count(before, server) > 0; });
  if (after.empty()) return {};
  const std::string login = "the stored " + kept.begin().key();
  if (notes == nullptr)
    return invalid(login + " is for another server, and is not sent to another address: " + std::string(advice));
  std::string servers;
  for (const std::string& server : after) servers += (servers.empty() ? "" : ", ") + printable(server);
  notes->push_back(login + " now goes to " + servers +
                   ": if that address is wrong, correct it and change the password");
  return {};
}

Status check_all_used(const std::vector<Field>& fields, const JsonBody& body, const JsonBody& rule,
                      std::string_view problem) {
  for (const Field& field : fields) {
    const std::string name(field.name);
    const JsonBody& value = member_of(body, name.c_str());
    if (!field.type.is(kAction) && !rule.contains(name) && !value.empty() && value != "")
      return invalid('"' + name + "\" " + std::string(problem));
  }
  return {};
}

SetupKind declared_kind(SetupKind kind, const Describer& described) {
  kind.fields = described.fields;
  kind.flags = described.flags;
  add_marked_names(kind.fields, "", kind);
  MUST(!kind.key.empty() && !kind.noun.empty());
  return kind;
}

}  // namespace ringlet::http
