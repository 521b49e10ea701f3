// A cut between the two copies leaves the new spare, from which the next start finishes the change.
#include "cli/gateway/stored_settings.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>

#include "cli/gateway/device.h"
#include "core/catalog/logins/sha256.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr const char *kInUse = "/data/", *kSpare = "/data/spare/";
constexpr size_t kHashDigits = 64;

std::string with_hash(const std::string& text) {
  Sha256 hash;
  hash.add(text);
  return hash.finish_as_hex() + text;
}

Status write_synced(const std::string& path, const std::string& text) {
  TRY_STATUS(replace_file(path, text));
  sync();
  return {};
}

Status write_spare(const std::string& name, const std::string& text) {
  mkdir(kSpare, 0700);
  return write_synced(kSpare + name, with_hash(text));
}

Status mend_setting(const std::string& name) {
  const auto in_use = read_whole_file(kInUse + name);
  const std::string spare = read_whole_file(kSpare + name).value_or("");
  const std::string text = spare.size() < kHashDigits ? "" : spare.substr(kHashDigits);
  if (with_hash(text) != spare) return in_use ? write_spare(name, *in_use) : Status{};
  if (in_use && *in_use == text) return {};
  std::fprintf(stderr, "Ringlet: %s is corrupt; restoring it from its backup copy\n", name.c_str());
  return write_synced(kInUse + name, text);
}

}  // namespace

Status store_setting(const std::string& name, const std::string& text) {
  TRY_STATUS(write_spare(name, text));
  return write_synced(kInUse + name, text);
}

Status mend_settings() {
  Status first;
  for (const char* name :
       {"network.txt", "authority.pem", "certificate.pem", "ring-secret.txt", "ringlet.toml", "setup.toml"})
    if (const Status mended = mend_setting(name); first) first = mended;
  return first;
}

}  // namespace ringlet::cli
