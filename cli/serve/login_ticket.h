// LoginTicket: a random password with which a child process of the node acts for the user who started it.
//
// Always holds
//   - it exists only in memory, works only from loopback, and ends with revoke()
//   - it gives the user's own identity, so it also ends when that login would
// From any thread.
#pragma once

#include <mutex>
#include <optional>

#include "core/catalog/logins/logins.h"
#include "core/catalog/logins/password_hash.h"

namespace ringlet::cli {

class LoginTicket {
 public:
  std::string issue(Identity identity, RngSource& rng) {
    const std::lock_guard lock(mutex_);
    identity_ = std::move(identity);
    return secret_ = to_hex(rng.secret(kSecretBytes));
  }
  void revoke() {
    const std::lock_guard lock(mutex_);
    identity_.reset();
  }
  // The caller checks is_current().
  std::optional<Identity> holder(const LoginRequest& login) const {
    const std::string& from = login.address;
    if (!from.starts_with("127.") && from != "::1" && !from.starts_with("::ffff:127.")) return std::nullopt;
    const std::lock_guard lock(mutex_);
    return same_bytes(login.password, secret_) ? identity_ : std::nullopt;
  }

 private:
  static constexpr size_t kSecretBytes = 32;

  mutable std::mutex mutex_;
  std::string secret_;
  std::optional<Identity> identity_;
};

}  // namespace ringlet::cli
