// The state of each loop, the bound on handshakes, and a line now and then about those that fail.
#include "net/transport/tls_server.h"

#include <algorithm>
#include <map>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "net/transport/tls_stream.h"

namespace ringlet {

TlsServer::TlsServer(const Clock& clock, Log& log, Executor& worker, const std::vector<Executor*>& loops)
    : clock_(clock), log_(log), worker_(worker) {
  for (Executor* loop : loops) {
    parts_.push_back(std::make_unique<Part>());
    parts_.back()->loop = loop;
  }
}

void TlsServer::use(std::shared_ptr<const TlsContext> context) {
  const std::lock_guard lock(mutex_);
  context_.swap(context);
}

std::shared_ptr<const TlsContext> TlsServer::context() const {
  const std::lock_guard lock(mutex_);
  return context_;
}

std::unique_ptr<Stream> TlsServer::guard(std::unique_ptr<Stream> accepted) {
  const auto part =
      std::ranges::find_if(parts_, [here = Executor::current()](const auto& p) { return p->loop == here; });
  MUST(part != parts_.end());
  return std::make_unique<TlsStream>(*this, **part, std::move(accepted));
}

bool TlsServer::refuses(const Stream& stream) const {
  return needed_ && stream.tls() == nullptr && plain_access(stream.peer(), devices_) != PlainAccess::full;
}

bool TlsServer::is_plain_device(const Stream& stream) const {
  return refuses(stream) && plain_access(stream.peer(), devices_) == PlainAccess::device_tokens;
}

static std::string_view host_of(const Stream& stream) {
  const std::string_view peer = stream.peer();
  return peer.substr(0, peer.rfind(':'));
}

size_t whom_to_let_go(std::span<const std::string_view> hosts) {
  std::map<std::string_view, size_t> of_host;
  size_t most = 0;
  for (const std::string_view host : hosts) most = std::max(most, ++of_host[host]);
  const auto oldest = std::ranges::find_if(hosts, [&](std::string_view host) { return of_host[host] == most; });
  return static_cast<size_t>(oldest - hosts.begin());
}

// The worker's queue stays short. Behind a long one, a slow node would begin every handshake of a crowd and finish none in time.
bool TlsServer::begin_handshake(Part& part, Stream& stream) {
  constexpr Duration kStalledAfter = seconds(3);
  constexpr ptrdiff_t kOnWorkerMax = 4;
  const Instant now = clock_.now();
  const auto is_on_worker = [now](const Handshake& one) { return one.begun > now; };  // see TlsStream::shake_hands()
  const bool is_busy = std::ranges::count_if(part.shaking, is_on_worker) >= kOnWorkerMax;
  const bool is_full = part.shaking.size() >= std::max<size_t>(kTlsHandshakesMax / parts_.size(), 1);
  if (is_busy || is_full) {
    std::vector<std::string_view> hosts;
    for (const Handshake& other : part.shaking) hosts.push_back(host_of(*other.stream));
    const auto victim = part.shaking.begin() + static_cast<ptrdiff_t>(whom_to_let_go(hosts));
    const bool is_over_share =
        std::ranges::count(hosts, host_of(*victim->stream)) > std::ranges::count(hosts, host_of(stream)) + 1;
    if (!is_over_share && (is_busy || now < victim->begun + kStalledAfter)) return false;
    if (is_full) {
      victim->stream->stop();
      part.shaking.erase(victim);
    }
  }
  part.shaking.push_back({&stream, now});
  return true;
}

void TlsServer::end_handshake(Part& part, const Stream& stream, const Status& status) {
  std::erase_if(part.shaking, [&stream](const Handshake& one) { return one.stream == &stream; });
  if (!part.waiting.empty()) part.waiting.back()->notify_all();
  if (status) {
    counts_.accepted.fetch_add(1, std::memory_order_relaxed);
    return;
  }
  counts_.refused.fetch_add(1, std::memory_order_relaxed);
  if (status.error().code != Errc::cancelled) tell(status.error());
}

void TlsServer::tell(const Error& error) {
  if (!tells_.may(clock_.now())) return;
  log_.warning("tls", error.detail + " (" + std::to_string(counts_.refused.load()) + " handshakes failed so far)");
}

}  // namespace ringlet
