// A JSON string or number is also one of TOML, so only statements, lists and objects need their own forms.
#include "net/admin/setup/setup_export.h"

#include <algorithm>
#include <cctype>
#include <cstdint>

#include "core/base/json.h"
#include "core/base/utf8.h"
#include "core/features/setup/schema_text.h"

namespace ringlet::http {
namespace {

constexpr size_t kExportedLineBytes = 100, kDerivedNameBytesMax = 100;

bool is_bare_key_char(unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '-'; }

std::string toml_scalar(const JsonBody& value) {
  if (value.is_number_unsigned()) return std::to_string(std::min<uint64_t>(value.get<uint64_t>(), INT64_MAX));
  const std::string json = value.dump(-1, ' ', false, JsonBody::error_handler_t::replace);
  std::string text;
  for (size_t i = 0; i < json.size(); ++i) {  // JSON leaves the control characters from U+007F to U+009F unescaped
    const bool is_c1 = json[i] == '\xC2' && static_cast<unsigned char>(json[i + 1]) < 0xA0;
    if (is_c1) ++i;
    text += is_c1 || json[i] == '\x7F' ? "\\u00" + to_hex(json.substr(i, 1)) : json.substr(i, 1);
  }
  return text;
}

std::string toml_setting(const JsonBody& value) {
  if (value.is_string()) {
    const auto& text = value.get_ref<const std::string&>();
    std::string flat = text;
    std::erase(flat, '\n');
    if (flat != text && printable(flat) == flat && !text.contains("'''")) return "'''\n" + text + "'''";
  }
  std::string text = toml_value(value);
  if (!value.is_array() || text.size() <= kExportedLineBytes) return text;
  text = "[\n";
  for (const JsonBody& one : value) text += "    " + toml_value(one) + ",\n";
  return text + ']';
}

void add_toml_section(std::string_view section, const JsonBody& settings, std::string& text) {
  text += "\n[[" + std::string(section) + "]]\n";
  for (const auto& member : settings.items()) text += member.key() + " = " + toml_setting(member.value()) + '\n';
}

bool names_only_server(std::string_view url) {
  if (url.ends_with('/')) url.remove_suffix(1);
  const size_t scheme = url.find("://");
  return scheme != std::string_view::npos && url.find_first_of("/?#@", scheme + 3) == std::string_view::npos;
}

JsonBody with_references(const SetupKind& kind, JsonBody settings, const setup::Record& record) {
  const std::string title = title_of(kind, settings);
  for (const std::string_view path : hidden_fields(kind)) {
    const JsonBody& value = member_at(settings, path);
    if (!value.is_string()) continue;
    const bool is_secret =
        std::ranges::count(kind.secrets, path) > 0 || record.secret_files.contains(fact_of({title, path}));
    if (!is_secret && names_only_server(value.get<std::string>())) continue;
    JsonBody& reference = place_at(settings, path) = JsonBody::object();
    reference["file"] = secret_file_name(record, title, path);
  }
  return settings;
}

}  // namespace

std::string toml_value(const JsonBody& value) {
  if (value.is_primitive()) return toml_scalar(value);
  std::string text;
  for (const auto& member : value.items()) {
    if (!text.empty()) text += ", ";
    if (const std::string& key = member.key(); value.is_object())
      text += (!key.empty() && std::ranges::all_of(key, is_bare_key_char) ? key : toml_scalar(key)) + " = ";
    text += toml_value(member.value());
  }
  return value.is_array() ? '[' + text + ']' : "{ " + text + " }";
}

std::string secret_file_name(const setup::Record& record, const std::string& title, std::string_view field) {
  if (const auto known = record.secret_files.find(fact_of({title, field})); known != record.secret_files.end())
    return known->second;
  std::string exact = title;
  if (const size_t space = exact.find(' '); space != std::string::npos) exact[space] = '-';
  // Names stay distinct on a file system that ignores case.
  std::string name = exact.substr(0, kDerivedNameBytesMax);
  for (char& c : name) c = is_bare_key_char(static_cast<unsigned char>(c)) ? static_cast<char>(std::tolower(c)) : '_';
  if (name != exact) name += '-' + std::to_string(static_cast<uint32_t>(fact_of({title})));
  return name + '.' + std::string(field.substr(field.rfind('.') + 1));
}

std::string export_setup(const CatalogState& state) {
  const setup::Record record = setup::record_in(*state.entries).value_or(setup::Record{});
  std::string text = "# A setup file for Ringlet: see `ringlet manual setup`.\n";
  if (record.file.revision != 0) text += "revision = " + std::to_string(record.file.revision) + '\n';
  for (const setup::Definition& definition : setup::definitions_of(*state.schema)) {
    JsonBody settings;
    settings["cql"] = definition.cql + (definition.cql.contains('\n') ? "\n" : "");
    if (!definition.names.database.empty()) settings["database"] = definition.names.database;
    if (!definition.names.measurement.empty()) settings["measurement"] = definition.names.measurement;
    add_toml_section(definition.section, settings, text);
  }
  for (const SetupKind& kind : setup_kinds())
    if (kind.list != nullptr)
      for (const JsonBody& rule : kind.list(state))
        add_toml_section(kind.section, with_references(kind, settings_of(kind, rule), record), text);
  return text;
}

}  // namespace ringlet::http
