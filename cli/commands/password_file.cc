// A little more is read than a password may have: that tells one that is too long from one that just fits.
#include "cli/commands/password_file.h"

#include <sys/stat.h>

#include <cstdio>

#include "cli/client/text_decoder.h"
#include "core/base/limits.h"

namespace ringlet::cli {

Result<std::string> read_password_file(const std::string& path) {
  std::FILE* file = std::fopen(path.c_str(), "re");
  if (file == nullptr) return fail(Errc::config, path + ": cannot read the password file");
  struct stat about{};
  const bool open_to_others = fstat(fileno(file), &about) == 0 && S_ISREG(about.st_mode) && (about.st_mode & 077) != 0;
  std::string password(2 * (kPasswordBytesMax + 4), '\0');  // UTF-16 has two bytes a letter
  password.resize(std::fread(password.data(), 1, password.size(), file));
  std::fclose(file);
  if (open_to_others)
    return fail(Errc::config, path + ": the password file is accessible to other users; run chmod 600 " + path);
  auto text = decode_text(password, path);
  if (!text) return fail(Errc::config, text.error().detail);
  return password_in(*std::move(text), path);
}

Result<std::string> password_in(std::string password, const std::string& path) {
  while (password.ends_with('\n') || password.ends_with('\r')) password.pop_back();
  if (password.empty()) return fail(Errc::config, path + ": the password file is empty");
  if (password.size() > kPasswordBytesMax || password.find_first_of(std::string_view("\n\0", 2)) != std::string::npos)
    return fail(Errc::config,
                path + ": the password must be one line of at most " + std::to_string(kPasswordBytesMax) + " bytes");
  return password;
}

}  // namespace ringlet::cli
