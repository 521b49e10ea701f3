// No existing file is overwritten, except an earlier signed setup.
#include "cli/commands/setup_signing.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <optional>
#include <utility>

#include "cli/client/setup_files.h"
#include "core/base/utf8.h"
#include "core/env/seeded_rng.h"
#include "core/features/fleet/updates/signing_keys.h"
#include "core/features/fleet/updates/update_file.h"
#include "core/os/os_clock.h"
#include "core/os/os_rng.h"
#include "core/query/ddl/schema_statements.h"
#include "net/admin/setup/setup_file.h"
#include "net/admin/setup/setup_variants.h"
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

// A key or an endorsement, which a shell or an editor may have given another encoding or line breaks.
Result<std::string> read_one_word(const std::string& path) {
  TRY(std::string text, read_setup_text(path));
  std::erase_if(text, [](unsigned char c) { return c <= ' '; });
  return text;
}

Result<http::CheckedVariants> check_all_variants(const http::SetupTemplate& read,
                                                 const std::vector<std::string>& sites) {
  const OsClock clock;
  Stamps stamps(clock, ShardId{0}, 1);
  SeededRng rng(1);  // for the IDs of tables that are never created
  const SchemaPlanning planning{"", {{"datacenter1", 1}}, stamps, rng};
  return http::check_variants(read, sites, {planning, clock.wall()});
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

Result<SignedSetup> sign_setup_file(const SetupSigning& signing) {
  TRY(const std::string text, read_setup_text(signing.file));
  TRY_STATUS(check_site_patterns(signing.sites));
  const auto read = http::read_setup_template(text);
  if (!read) return invalid(signing.file + ", " + read.error().detail);
  auto variants = check_all_variants(*read, signing.sites);
  if (!variants) return invalid(signing.file + ", " + variants.error().detail);
  const uint64_t revision = signing.revision != 0 ? signing.revision : read->file.revision;
  if (revision == 0) return invalid("the setup has no revision: begin the file with `revision = 1`, or add --revision");
  TRY(const std::string key, read_whole_file(signing.key_file));
  std::optional<Endorsement> endorsement;
  if (!signing.endorsement_file.empty()) {
    TRY(const std::string word, read_one_word(signing.endorsement_file));
    TRY(endorsement, parse_endorsement(word));
  }
  TRY(const Bytes signed_file, sign_setup(text, revision, signing.sites, key, read->values.has_value(), endorsement));
  if (struct stat old{}; lstat(signing.out.c_str(), &old) == 0 && S_ISREG(old.st_mode) &&
                         kind_of_update(read_whole_file(signing.out).value_or("")) == UpdateKind::setup)
    unlink(signing.out.c_str());
  TRY_STATUS(create_synced_file(signing.out, signed_file, 0666));
  if (read->values)
    variants->notes.emplace_back("the hub and every site can read all values, so keep secrets in files");
  return SignedSetup{revision, variants->count, std::move(variants->notes)};
}

Result<std::string> endorse_key_file(const SetupSigning& signing) {
  TRY(const std::string key, read_one_word(signing.file));
  TRY(const std::string offline_key, read_whole_file(signing.key_file));
  TRY(const Endorsement endorsement, endorse_key(key, signing.revision, signing.sites, offline_key));
  TRY_STATUS(create_synced_file(signing.out, endorsement_text(endorsement) + '\n', 0666));
  return key_fingerprint(endorsement.key);
}

}  // namespace ringlet::cli
