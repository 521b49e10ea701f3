// Each table of the file becomes JSON, which passes the same check as the body of a request.
#include "net/admin/setup/setup_file.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <utility>

#include "core/base/error_payload.h"
#include "core/base/json.h"
#include "core/base/nearest.h"
#include "core/base/utf8.h"
#include "core/features/setup/applier.h"
#include "core/features/setup/schema_match.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/setup/toml.h"
#include "net/client/node_address.h"

namespace ringlet::http {
namespace {

constexpr int kSetupDepthMax = 8;
constexpr size_t kSetupHubAddressesMax = 16, kHiddenSecretBytesMin = 6;

constexpr Field kSetupHubMembers[] = {{"addresses", field::string.list().required()}};
constexpr Shape kSetupHubShape{"SetupHub", kSetupHubMembers};
constexpr Field kSetupHeadMembers[] = {
    {"revision", field::integer},
    {"prune", field::boolean},
    {"allow", field::string.one_of("shorter-retention|lower-replication|discard-backlog").list()},
    {"hub", field::object(kSetupHubShape)}};

std::unexpected<Error> error_in_line(uint64_t line, const std::string& message) {
  return invalid("line " + std::to_string(line) + ": " + printable(message));
}

uint64_t line_at(std::string_view text, size_t offset) {
  return 1 + static_cast<uint64_t>(std::ranges::count(text.substr(0, offset), '\n'));
}

// The offset of the last quote of the string that begins at `at`.
size_t end_of_toml_string(std::string_view text, size_t at) {
  const char quote = text[at];
  const std::string closing(text.substr(at, 3) == std::string(3, quote) ? 3 : 1, quote);
  for (at += closing.size(); at < text.size() && !text.substr(at).starts_with(closing); ++at)
    if (quote == '"' && text[at] == '\\') ++at;
  return closing.size() == 1 ? at : std::min(text.size(), text.find_first_not_of(quote, at)) - 1;
}

// The TOML library follows the parts of a dotted key with its stack.
Status check_key_depth(std::string_view text) {
  int dots = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"' || c == '\'') at = end_of_toml_string(text, at);
    if (c == '#') at = std::min(text.size(), text.find('\n', at)) - 1;
    if (c == '\n' || c == ',' || c == '=') dots = 0;
    if (c == '.' && ++dots > kSetupDepthMax)
      return error_in_line(line_at(text, at), "this line has too many dots: put a text in quotes");
  }
  return {};
}

Result<JsonBody> json_of_toml(const toml::node& node, const std::string& path, SetupItem& item, int depth) {
  const uint32_t line = item.lines[path] = node.source().begin.line;
  if (depth > kSetupDepthMax) return error_in_line(line, "the value is nested too deeply");
  if (const auto* text = node.as_string()) return JsonBody(text->get());
  if (const auto* flag = node.as_boolean()) return JsonBody(flag->get());
  if (const auto* whole = node.as_integer())
    return whole->get() < 0 ? JsonBody(whole->get()) : JsonBody(static_cast<uint64_t>(whole->get()));
  if (const auto* real = node.as_floating_point(); real != nullptr && std::isfinite(real->get()))
    return JsonBody(real->get());
  JsonBody json = node.is_array() ? JsonBody::array() : JsonBody::object();
  if (const auto* list = node.as_array()) {
    for (const toml::node& one : *list) {
      TRY(JsonBody value, json_of_toml(one, path + '[' + std::to_string(json.size()) + ']', item, depth + 1));
      json.push_back(std::move(value));
    }
  } else if (const auto* table = node.as_table()) {
    if (table->size() > kSetupItemsMax) return error_in_line(line, "this table has too many keys");
    for (const auto& [key, one] : *table) {
      const std::string name(key.str());
      TRY(JsonBody value, json_of_toml(one, path.empty() ? name : path + '.' + name, item, depth + 1));
      json[name] = std::move(value);
    }
  } else {
    return error_in_line(line, "no setting takes a date, a time, inf or nan: put a text in quotes");
  }
  return json;
}

Result<JsonBody> checked_settings(std::vector<Field> fields, const JsonBody& given, const SetupItem& item) {
  RouteSpec spec("POST", {}, Need::administrator, {});
  spec.strict().fields = std::move(fields);
  for (Field& one : spec.fields) one.type.condition = nullptr;
  JsonBody body, query;
  const auto warnings = check_input(spec, {.body = dump(given)}, body, query);
  if (!warnings) return item.error(warnings.error().detail);
  if (!warnings->empty()) return item.error(warnings->front().substr(0, warnings->front().rfind(',')));
  return body;
}

// With `has_values`, a field that may be written out may also refer to a value.
Status take_references(JsonBody& given, SetupItem& item) {
  for (const std::string_view path : hidden_fields(*item.kind)) {
    const JsonBody& value = member_at(given, path);
    const std::string name(path);
    const bool is_written_out = value.is_string() || (item.has_values && value_reference(value) != nullptr);
    if (value.is_null() || item.secret_files.contains(name) ||
        (is_written_out && std::ranges::count(item.kind->secrets, path) == 0))
      continue;
    if (value.size() != 1 || !member_of(value, "file").is_string())
      return item.error('"' + name + R"(" is a secret: put it into a file, and write { file = "NAME" })");
    item.secret_files[name] = string_of(value, "file");
    if (!is_secret_file_name(item.secret_files[name]))
      return item.error("the file of \"" + name +
                        "\" must have a plain name of letters, digits, dots, hyphens and underscores: put it into the "
                        "directory of secrets");
    place_at(given, path) = "";
  }
  return {};
}

// A syntax error counts its lines from the beginning of the statement.
Status check_statement(const toml::node& node, const SetupItem& item) {
  const setup::Definition definition = definition_of(item);
  const auto subject = setup::subject_of(definition);
  if (subject) return {};
  std::string message = subject.error().detail;
  int64_t line = node.source().begin.line;
  if (const auto* position = subject.error().payload.get<SyntaxPosition>()) {
    const auto within = static_cast<int64_t>(position->line);
    message.erase(0, message.find(' ', message.find(':')) + 1);
    line = std::max<int64_t>(line,
                             int64_t{node.source().end.line} - std::ranges::count(definition.cql, '\n') + within - 1);
  }
  return error_in_line(static_cast<uint64_t>(line), message);
}

Status check_body(SetupItem& item, const JsonBody& given) {
  const SetupKind& kind = *item.kind;
  std::vector<Field> fields = kind.fields;
  std::erase_if(fields, [&kind](const Field& one) { return std::ranges::count(kind.actions, one.name) > 0; });
  TRY(JsonBody body, checked_settings(std::move(fields), given, item));
  item.body = std::make_shared<const JsonBody>(std::move(body));
  return {};
}

// Without [values], { value = "x" } is a map with one key, as it was before files had values.
Status find_value_references(const JsonBody& given, SetupItem& item, SetupValues& values) {
  for (const auto& member : given.items()) {
    std::set<std::string> names;
    add_value_references(member.value(), names);
    if (names.empty()) continue;
    if (member.key() == "cql" || member.key() == "grants")
      return item.error('"' + member.key() + "\" is CQL, which cannot take a value: sign a file for each variant");
    item.has_values = true;
    values.used.merge(names);
  }
  return {};
}

Result<SetupItem> read_setup_item(const SetupKind& kind, const toml::table& table, std::optional<SetupValues>& values) {
  SetupItem item{.kind = &kind, .line = table.source().begin.line};
  TRY(JsonBody given, json_of_toml(table, "", item, 0));
  for (const Field& head : kSetupHeadMembers)
    if (given.contains(std::string(head.name)) && std::ranges::count(kind.fields, head.name, &Field::name) == 0)
      return item.error('"' + std::string(head.name) + "\" applies to the whole file: move it above the first section");
  if (values) TRY_STATUS(find_value_references(given, item, *values));
  TRY_STATUS(take_references(given, item));
  if (item.has_values)
    item.body = std::make_shared<const JsonBody>(std::move(given));
  else
    TRY_STATUS(check_body(item, given));
  if (const toml::node* statement = table.get("cql"); statement != nullptr && statement->is_string())
    TRY_STATUS(check_statement(*statement, item));
  return item;
}

Status read_value(std::string_view name, const toml::node& node, SetupValues::Table& table) {
  SetupItem scratch;
  TRY(JsonBody json, json_of_toml(node, "", scratch, 1));
  table.values[std::string(name)] = {std::make_shared<const JsonBody>(std::move(json)), node.source().begin.line};
  return {};
}

// A table under [values] belongs to a site, unless a field refers to its name.
Status read_values(const toml::node& node, SetupValues& values) {
  const toml::table* const all = node.as_table();
  if (all == nullptr) return error_in_line(node.source().begin.line, "begin the values with the line [values]");
  for (const auto& [key, one] : *all) {
    const std::string name(key.str());
    if (!one.is_table() || values.used.contains(name)) {
      TRY_STATUS(read_value(name, one, values.defaults));
      continue;
    }
    SetupValues::Table& table = (name.ends_with('*') ? values.patterns : values.sites)[name];
    table.line = one.source().begin.line;
    for (const auto& [value_name, value] : *one.as_table()) TRY_STATUS(read_value(value_name.str(), value, table));
  }
  return check_setup_values(values);
}

Status read_setup_section(const std::string& name, const toml::node& node, SetupTemplate& read) {
  SetupFile& file = read.file;
  const uint32_t line = node.source().begin.line;
  const auto kind = std::ranges::find(setup_kinds(), std::string_view(name), &SetupKind::section);
  if (kind == setup_kinds().end()) {
    std::vector<std::string> known{"values"};
    for (const SetupKind& one : setup_kinds()) known.emplace_back(one.section);
    for (const Field& one : kSetupHeadMembers) known.emplace_back(one.name);
    const std::string shown = name.substr(0, 40), meant = nearest(shown, known);
    return error_in_line(
        line, "a setup file has no \"" + shown +
                  "\": " + (meant.empty() ? "see `ringlet manual setup sections`" : "did you mean \"" + meant + "\"?"));
  }
  if (!node.is_array_of_tables()) return error_in_line(line, "begin each " + name + " with the line [[" + name + "]]");
  for (const toml::node& one : *node.as_array()) {
    TRY(SetupItem item, read_setup_item(*kind, *one.as_table(), read.values));
    if (file.items.size() == kSetupItemsMax) return item.error("the file has too many sections: split it");
    file.items.push_back(std::move(item));
  }
  return {};
}

JsonBody declared_members(std::span<const Field> fields, const JsonBody& listed) {
  JsonBody kept = JsonBody::object();
  for (const Field& one : fields) {
    JsonBody value = member_at(listed, one.name);
    if (one.type.shape != nullptr && value.is_object()) value = declared_members(one.type.shape->fields, value);
    if (one.type.shape != nullptr && value.is_array())
      for (JsonBody& part : value) part = declared_members(one.type.shape->fields, part);
    const bool is_empty = value.empty() || value == "";
    if (!is_empty || (one.type.is(FieldType::kRequired) && !value.is_null()))
      kept[std::string(one.name)] = std::move(value);
  }
  return kept;
}

}  // namespace

std::unexpected<Error> SetupItem::error(const std::string& message) const {
  const size_t start = message.find('"') + 1;
  const auto named = lines.find(message.substr(start, message.find('"', start) - start));
  return error_in_line(named == lines.end() ? line : named->second, message);
}

std::vector<const SetupItem*> SetupFile::section(std::string_view name) const {
  std::vector<const SetupItem*> found;
  for (const SetupItem& item : items)
    if (item.kind->section == name) found.push_back(&item);
  return found;
}

std::set<std::string> SetupFile::secret_files() const {
  std::set<std::string> names;
  for (const SetupItem& item : items)
    for (const auto& [path, name] : item.secret_files) names.insert(name);
  return names;
}

Result<SetupTemplate> read_setup_template(std::string_view utf8) {
  if (utf8.size() > setup::kFileBytesMax) return error_in_line(1, "a setup file can have at most 512 KiB: split it");
  if (const size_t valid = valid_utf8_prefix(utf8); valid < utf8.size())
    return error_in_line(line_at(utf8, valid), "this is not valid text: save the file as UTF-8");
  TRY_STATUS(check_key_depth(utf8));
  const toml::parse_result parsed = toml::parse(utf8);
  if (parsed.failed())
    return error_in_line(parsed.error().source().begin.line,
                         "this is not valid TOML, which needs straight quotes and ordinary spaces. " +
                             std::string(parsed.error().description()));
  SetupTemplate read;
  SetupFile& file = read.file;
  const toml::node* const values = parsed.table().get("values");
  if (values != nullptr) read.values.emplace();
  SetupItem head{.line = 1};
  JsonBody given = JsonBody::object();
  for (const auto& [key, node] : parsed.table()) {
    const std::string name(key.str());
    if (name == "values") continue;
    if (std::ranges::count(kSetupHeadMembers, key.str(), &Field::name) == 0) {
      TRY_STATUS(read_setup_section(name, node, read));
      continue;
    }
    TRY(given[name], json_of_toml(node, name, head, 0));
    if (name == "hub") head.line = head.lines[name];
    if (name == "revision") file.revision_line = head.lines[name];
  }
  TRY(const JsonBody body, checked_settings({std::begin(kSetupHeadMembers), std::end(kSetupHeadMembers)}, given, head));
  file.revision = count_of(body, "revision").value_or(0);
  file.prunes = is_set(body, "prune");
  file.consents = strings_of(body, "allow");
  for (const std::string& text : strings_of(member_of(body, "hub"), "addresses")) {
    const auto address = cli::parse_host_port(text);
    if (!address) return head.error("\"hub.addresses\": " + address.error().detail);
    file.hub_addresses.emplace_back(address->host, address->port.value_or(cli::CqlTarget{}.port));
  }
  if (file.hub_addresses.size() > kSetupHubAddressesMax)
    return head.error("\"hub.addresses\" can have at most 16 addresses: remove some");
  if (read.values) TRY_STATUS(read_values(*values, *read.values));
  return read;
}

Result<SetupItem> item_for_site(const SetupItem& item, const SetupValues& values, std::string_view site) {
  const std::string whose = site.empty() ? "" : " for the site " + std::string(site);
  SetupItem own = item;
  own.has_values = false;
  JsonBody given = *item.body;
  for (const auto& member : given.items()) {
    std::set<std::string> names;
    add_value_references(member.value(), names);
    for (const std::string& name : names)
      if (values.find(name, site) == nullptr)
        return item.error(
            '"' + member.key() + "\" needs the value " + name + ", which [values] lacks" + whose +
            (site.empty() ? ": give it a default, or name a site with --site" : ": add it, or a default"));
    put_values(member.value(), member.key(), values, site, own.lines);
  }
  Status checked = take_references(given, own);
  if (checked) checked = check_body(own, given);
  if (!checked) return invalid(checked.error().detail + (site.empty() ? "" : " (with the values" + whose + ")"));
  return own;
}

Result<SetupFile> file_for_site(SetupTemplate read, std::string_view site) {
  for (SetupItem& item : read.file.items) {
    if (!item.has_values || !read.values) continue;
    TRY(item, item_for_site(item, *read.values, site));
  }
  return std::move(read.file);
}

Result<SetupFile> read_setup_file(std::string_view utf8, std::string_view site) {
  TRY(SetupTemplate read, read_setup_template(utf8));
  return file_for_site(std::move(read), site);
}

bool is_secret_file_name(std::string_view name) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_'; };
  return !name.empty() && name.size() <= kSecretNameBytesMax && !name.starts_with('.') &&
         std::ranges::all_of(name, is_plain);
}

setup::Definition definition_of(const SetupItem& item) {
  const JsonBody& body = *item.body;
  return {item.kind->section, string_of(body, "cql"), {string_of(body, "database"), string_of(body, "measurement")}};
}

std::string hide_secrets(std::string message, const SetupSecrets& secrets) {
  for (const auto& [name, secret] : secrets) {
    if (secret.size() < kHiddenSecretBytesMin) continue;  // hiding a common word would show what the secret is
    for (size_t at = message.find(secret); at != std::string::npos; at = message.find(secret, at + 1))
      message.replace(at, secret.size(), "***");
  }
  return message;
}

std::string with_file_name(const std::string& message, const std::string& name) {
  return message.starts_with("line ") ? name + ", " + message : message;
}

const JsonBody& member_at(const JsonBody& json, std::string_view path) {
  const JsonBody* value = &json;
  for (const auto name : std::views::split(path, '.'))
    value = &member_of(*value, std::string(std::string_view(name)).c_str());
  return *value;
}

JsonBody& place_at(JsonBody& json, std::string_view path) {
  JsonBody* value = &json;
  for (const auto name : std::views::split(path, '.')) value = &(*value)[std::string(std::string_view(name))];
  return *value;
}

JsonBody settings_of(const SetupKind& kind, const JsonBody& listed) {
  JsonBody settings = declared_members(kind.fields, listed);
  for (const std::string& action : kind.actions) settings.erase(action);
  return settings;
}

SetupKind::Names hidden_fields(const SetupKind& kind) {
  SetupKind::Names names = kind.secrets;
  names.insert(names.end(), kind.sensitive.begin(), kind.sensitive.end());
  return names;
}

std::string title_of(const SetupKind& kind, const JsonBody& rule) {
  std::string title(kind.section);
  for (const std::string_view name : kind.key) {
    const JsonBody& value = member_at(rule, name);
    title += ' ' + (value.is_string() ? value.get<std::string>() : value.dump());
  }
  return title;
}

}  // namespace ringlet::http
