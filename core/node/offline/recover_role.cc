// Both ways change the catalog by the same ordinary command.
#include "core/node/offline/recover_role.h"

#include "core/catalog/catalog_retry.h"
#include "core/catalog/logins/logins.h"
#include "core/catalog/logins/waiting_password.h"
#include "core/env/periodic_task.h"
#include "core/membership/fence.h"
#include "core/node/offline/stopped_node.h"

namespace ringlet {
namespace {

constexpr const char* kWaitingPasswordSetting = "recovered-role";

Task<Result<WaitingPassword>> load_waiting_password(LocalStore& local) {
  CO_TRY(const auto stored, co_await local.setting(kWaitingPasswordSetting));
  co_return decode_waiting_password(stored.value_or(Bytes()));
}

Task<Status> set_password(Env& env, Catalog& catalog, std::string name, std::string hash) {
  CommandPlan plan = [&](const Schema& schema) -> Result<CatalogCommand> {
    const Access none;
    const Access& access = schema.access ? *schema.access : none;
    const Role* known = access.find(name);
    Role role = known != nullptr ? *known : Role{.id = access.next_role, .name = name};
    role.password = hash;
    role.login = role.superuser = true;
    role.only = {};
    std::erase_if(role.member_of, [&access](RoleId held) { return access.limit_of(held).is_set(); });
    role.login_since = SchemaVersion{schema.version.raw + 1};
    return CatalogCommand{schema.version, {PutRole{std::move(role)}}};
  };
  CO_TRY_STATUS(co_await propose_with_retry(catalog, std::move(plan)));
  env.log.warning("audit", "'" + name + "' was given a new password and made an administrator by ringlet role recover");
  co_return Status{};
}

class RoleRecovery final : public PeriodicService {
 public:
  RoleRecovery(Env& env, LocalStore& local, Catalog& catalog)
      : PeriodicService(env.clock, PeriodicTask::kOnDemand, PeriodicTask::FirstRun::after_pause),
        env_(env),
        local_(local),
        catalog_(catalog) {}

  Task<Status> start() override {
    CO_TRY(waiting_, co_await load_waiting_password(local_));
    if (waiting_.name.empty()) co_return Status{};
    co_await run();
    if (!is_applied_)
      env_.log.warning("audit", "the password that ringlet role recover set for '" + waiting_.name +
                                    "' takes effect when the ring has a majority");
    co_return co_await PeriodicService::start();
  }

 private:
  Task<void> run() override {
    if (!is_applied_) is_applied_ = (co_await set_password(env_, catalog_, waiting_.name, waiting_.hash)).has_value();
    if (!is_applied_ || !co_await local_.set_setting(kWaitingPasswordSetting, {}))
      task().run_by(env_.clock.now() + seconds(1));
  }

  Env& env_;
  LocalStore& local_;
  Catalog& catalog_;
  WaitingPassword waiting_;
  bool is_applied_ = false;
};

}  // namespace

Task<Result<RoleRecovered>> recover_role(Env& env, std::string name, std::string password) {
  if (name.empty() || name.size() > kRoleNameBytesMax || password.empty())
    co_return fail(Errc::invalid, "an administrator needs a name and a password");
  RoleRecovered when = RoleRecovered::now;
  const auto change = [&](LocalStore& local, NodeId self) -> Task<Status> {
    CO_TRY_STATUS(co_await check_not_removed(local));
    CO_TRY(const auto catalog, co_await Catalog::open(env, local, self));
    catalog->on_change([](CatalogState, CatalogState) -> Task<void> { co_return; });  // roles need no work on shards
    Logins logins(env, *catalog, false);
    CO_TRY(std::string hash, co_await logins.hash(std::move(password)));
    const RingRef ring = co_await catalog->ring();
    if (!ring) co_return co_await set_password(env, *catalog, name, std::move(hash));
    if (ring->has_left(self) || ring->find(self) == ring->witness())
      co_return fail(
          Errc::invalid,
          "this node is a witness or has left its ring: recover the password on one of the ring's data nodes");
    if (const auto earlier = co_await load_waiting_password(local);
        earlier && !earlier->name.empty() && earlier->name != name)
      co_return fail(Errc::invalid, "the new password of '" + earlier->name +
                                        "' has not been applied yet, and only one can wait. Start the node, log in as "
                                        "that role and use ALTER ROLE");
    when = RoleRecovered::at_next_start;
    co_return co_await local.set_setting(kWaitingPasswordSetting, encode_waiting_password({name, hash}));
  };
  CO_TRY_STATUS(co_await with_stopped_node(env, change));
  co_return when;
}

std::unique_ptr<Service> make_role_recovery(Env& env, LocalStore& local, Catalog& catalog) {
  return std::make_unique<RoleRecovery>(env, local, catalog);
}

}  // namespace ringlet
