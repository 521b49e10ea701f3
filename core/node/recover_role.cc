// Opens no more than the catalog, and changes it by an ordinary command.
#include "core/node/recover_role.h"

#include "core/access/logins.h"
#include "core/recovery/host_id.h"
#include "core/recovery/rebuild.h"

namespace ringlet {

static Task<Status> change(Env& env, LocalStore& local, std::string name, std::string password) {
  CO_TRY(const Uuid self, co_await load_host_id(env, local));
  CO_TRY(const auto catalog, co_await Catalog::open(env, local, self));
  catalog->on_change(
      [](CatalogState, CatalogState) -> Task<void> { co_return; });  // of roles: a node has nothing to carry out
  Logins logins(env, *catalog, false);
  const SchemaRef schema = catalog->schema();
  if (!schema->access) co_return co_await logins.make_administrator(std::move(name), std::move(password));
  const Role* known = schema->access->find(name);
  Role role = known != nullptr ? *known : Role{.id = schema->access->next_role, .name = name};
  CO_TRY(role.password, co_await logins.hash(std::move(password)));
  role.login = role.superuser = true;
  role.login_since = SchemaVersion{schema->version.raw + 1};
  CatalogCommand command{schema->version, {PutRole{std::move(role)}}};
  CO_TRY_STATUS(co_await catalog->propose(std::move(command)));
  env.log.warning("audit", "'" + name + "' was given a new password and made an administrator by ringlet role recover");
  co_return Status{};
}

Task<Status> recover_role(Env& env, std::string name, std::string password) {
  CO_TRY(const auto lock, env.disk.lock("LOCK"));
  CO_TRY(const bool there, env.disk.exists(std::string(LocalStore::kFile)));
  if (!there) co_return fail(Errc::config, "this is not a node's data directory: it has no metadata.db");
  RebuildReport report;
  CO_TRY(const auto local, co_await open_or_rebuild(env, report));
  const Status changed = co_await change(env, *local, std::move(name), std::move(password));
  const Status closed = co_await local->close();
  co_return changed ? closed : changed;
}

}  // namespace ringlet
