// SetupFile: the TOML of a setup file, checked against the declarations of its sections. Pure.
//
// Always holds
//   - an error begins with its line
//   - the name of a secret file has no slash and no leading dot, so it cannot leave its directory
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/features/setup/schema_text.h"
#include "net/admin/setup/setup_kind.h"
#include "net/admin/setup/setup_values.h"

namespace ringlet::http {

inline constexpr size_t kSecretFileBytesMax = size_t{16} << 10, kSecretNameBytesMax = 160, kSetupItemsMax = 4096;

using SetupSecrets = std::map<std::string, std::string>;  // the contents of secret files, by name

struct SetupItem {
  const SetupKind* kind = nullptr;
  std::shared_ptr<const JsonBody> body;             // with an empty text for each reference
  std::map<std::string, std::string> secret_files;  // by field
  uint32_t line = 0;
  std::map<std::string, uint32_t> lines;  // by field
  bool has_values = false;  // in a SetupTemplate, its body then has references to values and is not checked yet

  // Errc::invalid, with the line of the field that the message names in double quotes, or else the item's.
  std::unexpected<Error> error(const std::string& message) const;
};

struct SetupFile {
  uint64_t revision = 0;
  uint32_t revision_line = 1;
  bool prunes = false;
  std::vector<std::string> consents;
  std::vector<std::pair<std::string, uint16_t>> hub_addresses;
  std::vector<SetupItem> items;  // those of one section are in the file's order

  std::vector<const SetupItem*> section(std::string_view name) const;
  std::set<std::string> secret_files() const;
};

// A file before a site's values are put in. Its secret files are the same for all sites.
struct SetupTemplate {
  SetupFile file;
  std::optional<SetupValues> values;  // none: the file has no [values]
};

Result<SetupTemplate> read_setup_template(std::string_view utf8);
// Without a site, the defaults apply.
Result<SetupItem> item_for_site(const SetupItem& item, const SetupValues& values, std::string_view site);
Result<SetupFile> file_for_site(SetupTemplate read, std::string_view site);
Result<SetupFile> read_setup_file(std::string_view utf8, std::string_view site = {});
bool is_secret_file_name(std::string_view name);
setup::Definition definition_of(const SetupItem& item);  // REQUIRES: its section has the field `cql`

std::string hide_secrets(std::string message, const SetupSecrets& secrets);
std::string with_file_name(const std::string& message, const std::string& name);  // before its line, if it has one

// A member by its path, such as "store.password".
const JsonBody& member_at(const JsonBody& json, std::string_view path);  // null if it is absent
JsonBody& place_at(JsonBody& json, std::string_view path);

// The declared settings of a listed rule, in the order of their declaration and without empty ones.
JsonBody settings_of(const SetupKind& kind, const JsonBody& listed);
SetupKind::Names hidden_fields(const SetupKind& kind);              // its secrets and its sensitive fields
std::string title_of(const SetupKind& kind, const JsonBody& rule);  // the section and the key: "alert frost"

}  // namespace ringlet::http
