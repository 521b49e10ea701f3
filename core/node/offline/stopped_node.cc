// metadata.db is closed on every path.
#include "core/node/offline/stopped_node.h"

#include "core/catalog/data_format.h"
#include "core/node/startup/host_id.h"
#include "core/node/startup/rebuild.h"

namespace ringlet {

Task<Status> with_stopped_node(Env& env, std::function<Task<Status>(LocalStore&, NodeId self)> work) {
  CO_TRY(const bool there, env.disk.exists(std::string(LocalStore::kFile)));
  if (!there) co_return fail(Errc::config, "this is not a node's data directory: it has no metadata.db");
  CO_TRY(const auto lock, env.disk.lock("LOCK"));
  CO_TRY_STATUS(check_data_format(env.disk, kNewestFormat));
  RebuildReport report;
  CO_TRY(const auto local, co_await open_or_rebuild(env, report));
  const auto self = co_await load_host_id(env, *local);
  Status done = self ? Status{} : fail(self.error());
  if (self) done = co_await work(*local, *self);
  const Status closed = co_await local->close();
  co_return done ? closed : done;
}

}  // namespace ringlet
