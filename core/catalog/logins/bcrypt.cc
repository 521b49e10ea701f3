// libxcrypt computes the hash.
#include "core/catalog/logins/bcrypt.h"

#include <crypt.h>

#include <cstddef>
#include <memory>
#include <string>

#include "core/catalog/logins/password_hash.h"

namespace ringlet {
namespace {

constexpr size_t kHashChars = 60, kPhraseBytesMax = 72;
constexpr std::string_view kAlphabet = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

}  // namespace

bool is_bcrypt_hash(std::string_view stored, int cost_most) {
  if (stored.size() != kHashChars || !stored.starts_with("$2") || stored[3] != '$' || stored[6] != '$') return false;
  if (stored[2] != 'a' && stored[2] != 'b' && stored[2] != 'y') return false;
  if (stored[4] < '0' || stored[4] > '9' || stored[5] < '0' || stored[5] > '9') return false;
  const int cost = (stored[4] - '0') * 10 + (stored[5] - '0');
  return cost >= 4 && cost <= cost_most && stored.find_first_not_of(kAlphabet, 7) == std::string_view::npos;
}

// All three forms are the same for phrases without a NUL, which no login has; $2b$ is the one that this function reads.
bool is_bcrypt_password(std::string_view password, std::string_view stored) {
  const std::string phrase(password.substr(0, kPhraseBytesMax));  // crypt_rn() rejects very long ones
  const std::string setting = "$2b" + std::string(stored.substr(3));
  const auto scratch = std::make_unique<crypt_data>();
  const char* const hash = crypt_rn(phrase.c_str(), setting.c_str(), scratch.get(), sizeof(crypt_data));
  return hash != nullptr && same_bytes(hash, setting);
}

}  // namespace ringlet
