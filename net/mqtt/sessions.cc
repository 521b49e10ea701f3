// At a limit, the oldest entry is dropped. That can only store a message twice.
#include "net/mqtt/sessions.h"

#include <algorithm>
#include <utility>

#include "core/base/must.h"
#include "net/mqtt/limits.h"

namespace ringlet::mqtt {

bool Session::receive(uint16_t id, uint32_t content_hash) {
  const auto known = std::ranges::find(received_, id, &Received::id);
  if (known != received_.end()) return std::exchange(known->content_hash, content_hash) != content_hash;
  if (received_.size() == kReceiveMaximum) received_.erase(received_.begin());
  received_.push_back({id, content_hash});
  return true;
}

void Session::release(uint16_t id) {
  std::erase_if(received_, [id](const Received& received) { return received.id == id; });
}

Session* Sessions::find(const std::string& key) {
  const auto found = sessions_.find(key);
  return found == sessions_.end() ? nullptr : &found->second;
}

Session& Sessions::open(const std::string& key, Connection& connection, bool is_clean) {
  const auto [entry, is_new] = sessions_.try_emplace(key);
  Session& session = entry->second;
  MUST(session.connection == nullptr);
  if (!is_new) idle_.erase(session.idle_at_);
  if (is_clean) session.received_.clear();
  session.connection = &connection;
  return session;
}

void Sessions::close(const std::string& key, bool keeps) {
  Session* const session = find(key);
  MUST(session != nullptr && session->connection != nullptr);
  if (!keeps) return void(sessions_.erase(key));
  session->connection = nullptr;
  session->received_.shrink_to_fit();
  session->idle_at_ = idle_.insert(idle_.end(), key);
  if (idle_.size() <= kIdleSessionsMax) return;
  sessions_.erase(idle_.front());
  idle_.pop_front();
}

}  // namespace ringlet::mqtt
