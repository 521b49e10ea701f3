// No existing file is overwritten, except an earlier signed setup.
#include "cli/commands/setup_signing.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "cli/client/setup_files.h"
#include "core/base/utf8.h"
#include "core/features/fleet/updates/update_file.h"
#include "core/os/os_rng.h"
#include "net/admin/setup/setup_file.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

Status create_synced_file(const std::string& path, BytesView bytes, mode_t mode) {
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (file < 0) return fail(Errc::io, "cannot create " + path + ": " + std::strerror(errno) + "; choose another name");
  errno = ENOSPC;  // a short write sets none
  const bool is_written = std::cmp_equal(write(file, bytes.data(), bytes.size()), bytes.size()) && fsync(file) == 0;
  const std::string why = std::strerror(errno);
  close(file);
  if (is_written) return {};
  unlink(path.c_str());
  return fail(Errc::io, "cannot write " + path + ": " + why);
}

}  // namespace

Result<std::string> ensure_signing_key(const std::string& path) {
  OsRng rng;
  if (access(path.c_str(), F_OK) != 0) {
    TRY(const std::string made, make_signing_key(rng));
    TRY_STATUS(create_synced_file(path, made, 0600));
    std::fprintf(stderr, "created the private key %s; back it up, and keep it off the hub\n", printable(path).c_str());
  }
  TRY(const std::string key, read_whole_file(path));
  return public_key_line(key);
}

Result<uint64_t> sign_setup_file(const SetupSigning& signing) {
  TRY(const std::string text, read_setup_text(signing.file));
  const auto file = http::read_setup_file(text);
  if (!file) return fail(Errc::invalid, signing.file + ", " + file.error().detail);
  const uint64_t revision = signing.revision != 0 ? signing.revision : file->revision;
  if (revision == 0) return invalid("the setup has no revision: begin the file with `revision = 1`, or add --revision");
  TRY(const std::string key, read_whole_file(signing.key_file));
  TRY(const Bytes signed_file, sign_setup(text, revision, signing.sites, key));
  if (struct stat old{}; lstat(signing.out.c_str(), &old) == 0 && S_ISREG(old.st_mode) &&
                         kind_of_update(read_whole_file(signing.out).value_or("")) == UpdateKind::setup)
    unlink(signing.out.c_str());
  TRY_STATUS(create_synced_file(signing.out, signed_file, 0666));
  return revision;
}

}  // namespace ringlet::cli
