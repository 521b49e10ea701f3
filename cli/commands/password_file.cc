// A little more is read than a password may have: that tells one that is too long from one that just fits.
#include "cli/commands/password_file.h"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cstdio>

#include "cli/client/text_decoder.h"
#include "core/base/limits.h"

namespace ringlet::cli {

// A mounted secret belongs to root or is read-only, so the user of a container cannot change its mode.
static Status check_password_file_mode(int descriptor, const std::string& path) {
  struct stat about{};
  if (fstat(descriptor, &about) != 0 || !S_ISREG(about.st_mode) || (about.st_mode & 077) == 0) return {};
  struct statvfs mount{};
  const bool is_read_only = fstatvfs(descriptor, &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0;
  const bool is_public = (about.st_mode & 007) != 0;
  const bool is_from_root = about.st_uid == 0 && (about.st_mode & 022) == 0 && (!is_public || geteuid() != 0);
  if (!is_read_only && !is_from_root)
    return fail(Errc::config, path + ": the password file is accessible to other users; run chmod 600 " + path);
  if (is_public)
    std::fprintf(stderr, "warning: %s is readable by all users; give it mode 0440 and this user's group\n",
                 path.c_str());
  return {};
}

Result<std::string> read_password_file(const std::string& path) {
  std::FILE* file = std::fopen(path.c_str(), "re");
  if (file == nullptr) return fail(Errc::config, path + ": cannot read the password file");
  if (struct stat about{}; fstat(fileno(file), &about) == 0 && S_ISDIR(about.st_mode)) {
    std::fclose(file);
    return fail(Errc::config, path + " is a directory: name the file in it");
  }
  const Status is_private = check_password_file_mode(fileno(file), path);
  std::string password(2 * (kPasswordBytesMax + 4), '\0');  // UTF-16 has two bytes a letter
  password.resize(std::fread(password.data(), 1, password.size(), file));
  std::fclose(file);
  TRY_STATUS(is_private);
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
