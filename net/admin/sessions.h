// Sessions: who is logged in at the console, known by a cookie. They live in memory: after a restart everybody logs in again.
//
// Always holds
//   - a session's name is a secret of 32 bytes, made anew at each login, and found in a time that tells nothing about others
//   - it ends when its role's login does, after kSessionIdleSeconds without a request, and kSessionSecondsMax in any case
//   - there are at most kSessionsMax: the one that has been idle longest makes room
//   - what changes something has to carry the session's token, which another page cannot read
// On shard 0's executor.
#pragma once

#include <map>
#include <string>

#include "core/catalog/access.h"
#include "core/env/env.h"

namespace ringlet::http {

struct Session {
  Identity identity;
  std::string token;
  Instant begun, used;
};

class Sessions {
 public:
  explicit Sessions(Env& env) : env_(env), key_(env.rng.secret(32)) {}

  std::string begin(Identity identity);  // returns its name, for the cookie
  // Notes that it is in use. Null: there is none, or its time is over.
  const Session* find(std::string_view name, const Schema& schema);
  void end(std::string_view name);

 private:
  bool is_over(const Session& session, const Schema& schema) const;
  Bytes digest(std::string_view name) const;

  Env& env_;
  const Bytes key_;
  std::map<Bytes, Session> sessions_;  // by a keyed digest of the name
};

}  // namespace ringlet::http
