// A node reads only regular files, because a pipe would block one of its threads.
#include "cli/client/setup_files.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <utility>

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

Result<std::string> read_secret_text(const std::string& path) {
  TRY_STATUS(check_not_special(path));
  TRY(const std::string bytes, read_whole_file(path, http::kSecretFileBytesMax));
  TRY(std::string text, decode_text(bytes, path));
  if (!is_valid_utf8(text)) return invalid(path + " is not valid text: save it as UTF-8");
  std::erase(text, '\r');
  while (text.ends_with('\n')) text.pop_back();
  if (text.contains('\n')) text += '\n';  // PEM
  return text;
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
    std::string path = directory + '/' + name;
    if (is_absent_file(path)) path += ".txt";
    if (is_absent_file(path)) continue;
    TRY(secrets[name], read_secret_text(path));
  }
  return secrets;
}

std::string secrets_beside(const std::string& path) { return path.substr(0, path.rfind('/') + 1) + "secrets"; }

http::SetupSources setup_sources(const std::string& path, const std::string& secrets_directory) {
  const auto reader = [](std::string directory) {
    return [from = std::move(directory)](const http::SetupFile& file) { return read_setup_secrets(file, from); };
  };
  http::SetupSources sources{.name = path};
  if (!secrets_directory.empty()) sources.read_hub_secrets = reader(secrets_directory);
  if (path.empty()) return sources;
  sources.read_secrets = reader(secrets_directory.empty() ? secrets_beside(path) : secrets_directory);
  sources.read_file = [path]() -> Result<std::string> {
    TRY_STATUS(check_not_special(path));
    return read_setup_text(path);
  };
  return sources;
}

}  // namespace ringlet::cli
