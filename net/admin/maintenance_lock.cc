// A lock that is taken is an ordinary response, so that a client can tell it from a node that does not respond.
#include "net/admin/maintenance_lock.h"

#include "core/base/json.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

constexpr size_t kHolderBytesMax = 64;

Task<Result<std::string>> change_lock(const Request& request, MaintenanceLock& lock, Instant now) {
  CO_TRY(const JsonBody body, parse_body(request.body));
  CO_TRY(const std::string holder, string_of(body, "holder"));
  CO_TRY(const std::optional<bool> releases, flag_of(body, "release"));
  if (holder.empty() || holder.size() > kHolderBytesMax)
    co_return fail(Errc::invalid, "'holder' must be a text of 1 to 64 bytes that no other client uses");
  if (releases == true) lock.release(holder);
  co_return dump(nlohmann::ordered_json{{"held", releases != true && lock.hold(holder, now)}});
}

Task<Response> answer_lock(const Request& request, MaintenanceLock& lock, Instant now) {
  co_return answer(co_await change_lock(request, lock, now));
}

}  // namespace

bool MaintenanceLock::hold(const std::string& holder, Instant now) {
  MUST(!holder.empty());
  if (is_held(now) && holder != holder_) return false;
  holder_ = holder;
  until_ = now + kLasts;
  return true;
}

void MaintenanceLock::release(const std::string& holder) {
  if (holder == holder_) until_ = Instant{INT64_MIN};
}

void add_maintenance_lock(Routes& routes, MaintenanceLock& lock, const Clock& clock) {
  routes.add(
      RouteSpec("POST", kMaintenanceLockPath, Need::administrator,
                "Takes or renews this node's lock for a rolling restart, which expires after 15 seconds. It keeps "
                "out other holders and `/api/v1/ring/finalize`, and can be relayed.")
          .field("holder", "string", "A random text that identifies the client. Required.")
          .field("release", "boolean", "Give the lock up instead.")
          .example(R"({"holder": "4f1c9a", "release": true})")
          .returns("`held`: whether this client now has the lock."),
      [&lock, &clock](const Request& request) { return answer_lock(request, lock, clock.now()); });
}

}  // namespace ringlet::http
