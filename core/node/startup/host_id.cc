// Drawn once and stored before anybody is told of it. Bytes of another length count as none.
#include "core/node/startup/host_id.h"

namespace ringlet {

Task<Result<Uuid>> load_host_id(Env& env, LocalStore& local) {
  CO_TRY(const auto stored, co_await local.setting("host-id"));
  if (stored && stored->size() == 16) co_return uuid_from_bytes(*stored);
  const auto dice = env.rng.stream("host-id");
  const uint64_t high = dice->next(), low = dice->next();
  const Uuid made = random_uuid(high, low);
  CO_TRY_STATUS(co_await local.set_setting("host-id", Bytes(made.bytes())));
  co_return made;
}

}  // namespace ringlet
