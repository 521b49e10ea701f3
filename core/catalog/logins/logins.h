// Logins: who is who. The one place that checks passwords, for CQL and for HTTP.
//
// Always holds
//   - a password is hashed on Env::hashing, never on a shard's thread; a bounded number waits for it, of each address a smaller one
//   - a crowd of logins waits its turn instead of being refused, but gets no more guesses than a few logins would
//   - a weak hash is renewed once, after the answer and while no login waits
//   - an unknown name, a role without a password and a wrong password take as long, and are answered alike
//   - wrong passwords are limited for a name from an address, and more generously for an address and for a name: who has logged in from
//     where he is before is bound by the first limit alone, so that nobody locks out a role that logs in from elsewhere. Who shares an
//     address with somebody that guesses (behind one router, or beside a service with an old password) gets in all the same: past a limit
//     logins take turns, in an order that is drawn, and the same wrong password again takes no turn
//   - after a success the same password is known again without being hashed; what is kept for that is keyed to this process
// Everything on the executor that it was made on; calls come from any and resume there.
#pragma once

#include <atomic>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "core/catalog/catalog.h"
#include "core/catalog/logins/hashing_turns.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/task_group.h"

namespace ringlet {

struct LoginRequest {
  std::string name, password;
  std::string address;                              // of the peer, without its port
  bool is_cql = false;                              // sites log in nowhere else
  const std::atomic<bool>* is_abandoned = nullptr;  // its connection is closed: the login stops waiting
};

// The logins that wait for a hash. Each is a stranger's connection, so there are as many as kStrangersMax. Beyond a limit: Overloaded.
inline constexpr size_t kQueuedLoginsMax = 1024, kQueuedLoginsOfAddressMax = 512;
inline constexpr int64_t kQueuedLoginSecondsMax = 300;
inline constexpr size_t kQueuedRenewalsMax = 256;  // the others are left to a later login

class SiteLogins;

class Logins {
 public:
  // `required`: the node can be reached by others, so that nobody is let in before it has an administrator.
  Logins(Env& env, Catalog& catalog, bool required);

  // On any executor. Where false, everybody is an anonymous superuser.
  bool wanted(const Schema& schema) const { return required_ || schema.access != nullptr; }
  // Errc::bad_credentials with the words for the client, or Errc::overloaded.
  Task<Result<Identity>> log_in(LoginRequest request);
  // Makes the first administrator, which switches passwords on. Errc::exists: there is one, and nothing was done.
  Task<Status> make_administrator(std::string name, std::string password);
  // The same for who has the claim code. On a node that nobody else can reach there is no code, and none is asked for.
  Task<Status> claim(std::string code, LoginRequest administrator);
  const std::string& claim_code() const { return claim_code_; }  // for the operator's eyes: printed, never stored

  // A witness holds only sealed hashes, so it has a data node check each password (core/membership/witness_secrets.h). Both are called on
  // the executor that this was made on. The data node's limits on wrong passwords apply too.
  using SealedCheck = std::function<Task<Result<bool>>(LoginRequest)>;
  void check_sealed_with(SealedCheck check) { check_sealed_ = std::move(check); }
  Task<Result<bool>> check_for_witness(const LoginRequest& request);

  SiteLogins& sites() { return *sites_; }  // on the executor that this was made on

  // On the executor that this was made on. Logins that wait for a hash fail, and renewals end. REQUIRES: both, after any login.
  void stop();
  Task<void> join() { return tasks_.join(); }

  // For a role that is made or changed.
  Task<Result<std::string>> hash(std::string password);

 private:
  struct Source {                    // of logins: one name from one address, an address, or a name from anywhere
    double wrong = 0;                // passwords, less what time has forgiven
    std::vector<Bytes> known_wrong;  // digests of the last ones
    Instant at;
    std::optional<Instant> told;  // the log, of a login that succeeded: drivers make many. None: there was none
    std::list<std::string>::iterator age;
    uint64_t refused = 0;  // logins
  };
  struct Hashing {  // one computation, for all that ask the same
    Event done;
    std::optional<Result<bool>> is_right;
  };
  struct Renewal {
    RoleId role;
    std::string stored, password;
  };

  Task<Result<Identity>> log_in_here(const LoginRequest& request);
  Task<Result<bool>> check_within_limits(const LoginRequest& request, const Role* role);
  std::optional<Result<Identity>> log_in_site(const LoginRequest& request);
  bool has_sealed_hashes() const;
  Bytes digest_of(const LoginRequest& request, const Role* role) const;
  Task<Result<bool>> check(const LoginRequest& request, const Role* role, Bytes digest);
  void note_result(const LoginRequest& request, RoleId role, Bytes digest, bool is_right);
  Task<Result<bool>> check_by_hashing(const LoginRequest& request, const Role* role, const Bytes& digest);
  Task<void> compute(LoginRequest request, RoleId role, std::string stored, Bytes digest);
  Task<uint32_t> rounds();
  void renew_later(const Role& role, const std::string& password);
  Task<void> renew_hashes();
  Task<void> renew(const Renewal& renewal);
  Source& source_of(const LoginRequest& request);
  Source& source(std::string key);
  bool may_try(Source& source, uint32_t wrong_most) const;
  bool may_try(const LoginRequest& request);
  std::string blamed_for(const LoginRequest& request);
  Task<bool> wait_for_turn(const LoginRequest& request);
  void note_wrong(const LoginRequest& request, Bytes digest);
  void tell_refused(const LoginRequest& request, const char* why);

  Env& env_;
  Catalog& catalog_;
  Executor& owner_;
  const bool required_;
  const Bytes key_;  // of the digests below
  const std::string claim_code_;
  std::map<std::string, Source> sources_;
  std::list<std::string> by_age_;
  std::map<RoleId, Bytes> known_;  // digest of stored hash, name and password of the last success
  std::map<Bytes, std::shared_ptr<Hashing>> in_flight_;
  std::map<std::string, size_t> hashing_of_;  // by address
  size_t hashing_ = 0, waiting_ = 0;
  HashingTurns turns_;
  const std::unique_ptr<Rng> dice_;
  const std::shared_ptr<SiteLogins> sites_;
  SealedCheck check_sealed_;
  uint32_t rounds_ = 0;
  std::deque<Renewal> renewals_;           // the first one is being made
  std::map<RoleId, std::string> renewed_;  // the stored hash whose renewal was last begun
  Event idle_;                             // no login waits for a hash, or stopping_
  bool stopping_ = false;
  TaskGroup tasks_;
  Semaphore one_change_{1};  // of a password: those who log in wait for one at most
};

}  // namespace ringlet
