// A node reads only regular files, because a pipe would block one of its threads.
#include "cli/client/setup_files.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "cli/client/backup_key.h"
#include "cli/client/text_decoder.h"
#include "core/base/utf8.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

bool is_absent_file(const std::string& path) {
  struct stat about{};
  return stat(path.c_str(), &about) != 0 && errno == ENOENT;
}

Status check_not_special(const std::string& path) {
  struct stat about{};
  if (stat(path.c_str(), &about) != 0 || S_ISREG(about.st_mode)) return {};
  return invalid(path + " is not a regular file: replace it with one");
}

Result<bool> holds_backup_key(const http::SetupFile& file, const std::string& name) {
  bool is_key = false, is_text = false;
  for (const http::SetupItem& item : file.items)
    for (const auto& [field, its_name] : item.secret_files)
      if (its_name == name) (field == "store.key" ? is_key : is_text) = true;
  if (is_key && is_text) return invalid(name + " is both a backup's key and another secret: give the key its own file");
  return is_key;
}

Result<std::string> read_secret(const http::SetupFile& file, const std::string& name, const std::string& path) {
  TRY_STATUS(check_not_special(path));
  TRY(const std::string bytes, read_whole_file(path, http::kSecretFileBytesMax));
  TRY(const bool is_key, holds_backup_key(file, name));
  if (is_key) return backup_key_of(bytes, path, Errc::invalid);
  TRY(std::string text, decode_text(bytes, path));
  if (!is_valid_utf8(text)) return invalid(path + " is not valid text: save it as UTF-8");
  std::erase(text, '\r');
  while (text.ends_with('\n')) text.pop_back();
  if (text.contains('\n')) text += '\n';  // PEM
  return text;
}

std::string secret_path(const std::string& directory, const std::string& name) {
  const std::string path = directory + '/' + name;
  return is_absent_file(path) ? path + ".txt" : path;
}

// Links within the directory are fine: Kubernetes mounts secrets that way.
Result<http::SetupSecrets> read_confined_secrets(const http::SetupFile& file, const std::string& directory) {
  http::SetupSecrets secrets;
  for (const std::string& name : file.secret_files()) {
    const std::string path = secret_path(directory, name);
    if (is_absent_file(path)) continue;
    TRY(const std::string root, whole_path(directory));
    TRY(const std::string target, whole_path(path));
    if (!target.starts_with(root + '/'))
      return invalid(path + " is a link out of the directory of secrets: put the file itself there");
    TRY(secrets[name], read_secret(file, name, target));
  }
  return secrets;
}

}  // namespace

Result<std::string> decode_setup_text(BytesView bytes, const std::string& name) {
  TRY(std::string text, decode_text(bytes, name));
  const auto is_ascii = [](unsigned char c) { return c < 0x80; };
  if (const size_t valid = valid_utf8_prefix(text);
      valid < text.size() && std::ranges::all_of(BytesView(text).substr(0, valid), is_ascii)) {
    TRY(text, TextDecoder(name, Encoding::windows_1252).decode(bytes, true));
  }
  std::erase(text, '\r');
  if (text.ends_with('\x1A')) text.pop_back();  // DOS's end of file
  return text;
}

Result<std::string> read_setup_text(const std::string& path) {
  TRY(const std::string bytes, read_whole_file(path, 4 * setup::kFileBytesMax));
  return decode_setup_text(bytes, path);
}

Result<http::SetupSecrets> read_setup_secrets(const http::SetupFile& file, const std::string& directory) {
  http::SetupSecrets secrets;
  for (const std::string& name : file.secret_files()) {
    const std::string path = secret_path(directory, name);
    if (is_absent_file(path)) continue;
    TRY(secrets[name], read_secret(file, name, path));
  }
  return secrets;
}

std::string secrets_beside(const std::string& path) { return path.substr(0, path.rfind('/') + 1) + "secrets"; }

http::SetupSources setup_sources(const std::string& path, const std::string& secrets_directory, bool is_hub_admin) {
  http::SetupSources sources{.name = path, .is_hub_admin = is_hub_admin};
  sources.read_hub_secrets = [secrets_directory](const http::SetupFile& file) -> Result<http::SetupSecrets> {
    if (secrets_directory.empty()) return {};
    auto secrets = read_confined_secrets(file, secrets_directory);
    if (!secrets) secrets.error().code = Errc::invalid;  // or an unreadable file would hold up the rollout
    return secrets;
  };
  if (path.empty()) return sources;
  const std::string own = secrets_directory.empty() ? secrets_beside(path) : secrets_directory;
  sources.read_secrets = [own](const http::SetupFile& file) { return read_setup_secrets(file, own); };
  sources.read_file = [path]() -> Result<std::string> {
    TRY_STATUS(check_not_special(path));
    return read_setup_text(path);
  };
  return sources;
}

}  // namespace ringlet::cli
