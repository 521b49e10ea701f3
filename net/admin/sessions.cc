// A map with a bound; what is over is dropped when it is met or when room is needed.
#include "net/admin/sessions.h"

#include <algorithm>

#include "core/catalog/logins/password_hash.h"
#include "net/http/limits.h"

namespace ringlet::http {

Bytes Sessions::digest(std::string_view name) const { return hmac_sha256(key_, name); }

bool Sessions::is_over(const Session& session, const Schema& schema) const {
  const Instant now = env_.clock.now();
  return now > session.begun + seconds(kSessionSecondsMax) || now > session.used + seconds(kSessionIdleSeconds) ||
         !is_current(session.identity, schema);
}

std::string Sessions::begin(Identity identity) {
  if (sessions_.size() >= kSessionsMax)
    sessions_.erase(std::ranges::min_element(sessions_, {}, [](const auto& named) { return named.second.used; }));
  const std::string name = to_hex(env_.rng.secret(32));
  const Instant now = env_.clock.now();
  sessions_[digest(name)] = {std::move(identity), to_hex(env_.rng.secret(16)), now, now};
  return name;
}

const Session* Sessions::find(std::string_view name, const Schema& schema) {
  const auto found = sessions_.find(digest(name));
  if (found == sessions_.end()) return nullptr;
  if (is_over(found->second, schema)) {
    sessions_.erase(found);
    return nullptr;
  }
  found->second.used = env_.clock.now();
  return &found->second;
}

void Sessions::end(std::string_view name) { sessions_.erase(digest(name)); }

}  // namespace ringlet::http
