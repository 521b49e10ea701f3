// A witness votes on passwords and secrets, and passes them on, without being able to read them.
#include <doctest/doctest.h>

#include "core/catalog/logins/logins.h"
#include "core/membership/version_gate.h"
#include "tests/sim/site_scene.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

constexpr const char *kSecretEntry = "other/secret", *kAdminPassword = "the password of admin";

bool folder_holds(const DiskState& state, InodeId folder, BytesView text) {
  return std::ranges::any_of(state.inodes.at(folder).names, [&](const auto& name) {
    const Inode& inode = state.inodes.at(name.second);
    return inode.folder ? folder_holds(state, name.second, text) : inode.cache.text().contains(text);
  });
}

bool disk_holds(SimCluster& cluster, size_t machine, BytesView text) {
  return folder_holds(cluster.world(machine).disk.state(), kRootFolder, text);
}

std::string hash_on(SimCluster& cluster, size_t machine) {
  return cluster.node(machine).node().catalog().schema()->access->find("admin")->password;
}

std::string secret_on(SimCluster& cluster, size_t machine) {
  return cluster.node(machine).node().catalog().entries()->at(kSecretEntry);
}

Task<void> store_secret(SimCluster& cluster, size_t machine, std::string secret) {
  const auto store = [&secret](Node& node) -> Task<Status> {
    Result<SchemaRef> done = fail(Errc::schema_conflict, "");
    while (!done && done.error().code == Errc::schema_conflict) {
      const CatalogCommand command{node.catalog().schema()->version, {SetEntry{kSecretEntry, secret}}};
      done = co_await node.catalog().propose(command);
    }
    co_return done ? Status{} : fail(done.error());
  };
  require_ok(co_await cluster.ask(machine, store));
}

Task<void> store_password_and_secret(SimCluster& cluster, size_t machine) {
  const auto claim = [](Node& node) { return node.logins().make_administrator("admin", kAdminPassword); };
  require_ok(co_await cluster.ask(machine, claim));
  co_await store_secret(cluster, machine, "first secret");
}

Task<Status> log_in_on_witness(SimCluster& cluster, std::string name, std::string password) {
  const auto log_in = [&](Node& node) -> Task<Status> {
    const LoginRequest request{name, password, "10.0.0.9"};
    CO_TRY_STATUS(co_await node.logins().log_in(request));
    co_return Status{};
  };
  co_return co_await cluster.ask(kWitnessMachine, log_in);
}

void check_witness_has_no_secret(SimCluster& cluster, size_t data_node) {
  for (const std::string& secret : {hash_on(cluster, data_node), secret_on(cluster, data_node)}) {
    CHECK(disk_holds(cluster, data_node, secret));
    CHECK_FALSE(disk_holds(cluster, kWitnessMachine, secret));
  }
  CHECK_FALSE(disk_holds(cluster, kWitnessMachine, "first secret"));
}

void with_three_machines(uint64_t seed, const std::function<Task<void>(StatementScene&)>& play) {
  run_cluster(seed, {.machines = 3, .factor = 2}, [&play](SimCluster& cluster) -> Task<void> {
    StatementScene scene{cluster};
    co_await play(scene);
  });
}

Task<void> found_pair_with_table(SimCluster& cluster) {
  return found_pair(cluster, {table_of(1, "t", native_type(TypeKind::int_))});
}

}  // namespace

TEST_CASE("sim: a witness that joins a ring with secrets never stores one, and has the data nodes check passwords") {
  for (const uint64_t seed : seeds(3))
    with_three_machines(seed, [](StatementScene& scene) -> Task<void> {
      SimCluster& cluster = scene.cluster;
      const std::vector<Table> tables{table_of(1, "t", native_type(TypeKind::int_))};
      co_await cluster.found(tables);
      co_await store_password_and_secret(cluster, 0);
      const std::string hash = hash_on(cluster, 0);
      bool has_stored = false;
      cluster.world(kWitnessMachine).disk.on_operation = [&](DiskOp op) {
        if (op == DiskOp::sync && disk_holds(cluster, kWitnessMachine, hash)) has_stored = true;
      };
      cluster.node(kWitnessMachine).options().info.is_witness = true;
      co_await cluster.join(1);
      co_await cluster.join(kWitnessMachine);
      co_await settle(cluster, 3);
      cluster.world(kWitnessMachine).disk.on_operation = nullptr;
      CHECK_FALSE(has_stored);
      check_witness_has_no_secret(cluster, 1);

      co_await cluster.crash(0);
      CHECK_EQ((co_await log_in_on_witness(cluster, "admin", "wrong")).error().code, Errc::bad_credentials);
      CHECK_EQ((co_await log_in_on_witness(cluster, "nobody", kAdminPassword)).error().code, Errc::bad_credentials);
      require_ok(co_await log_in_on_witness(cluster, "admin", kAdminPassword));
      co_await cluster.crash(1);
      CHECK((co_await log_in_on_witness(cluster, "admin", "other")).error().detail.contains("API token"));
      require_ok(co_await log_in_on_witness(cluster, "admin", kAdminPassword));
    });
}

TEST_CASE("sim: a secret that only a dead data node and the witness have stored reaches the other data node") {
  for (const uint64_t seed : seeds(4))
    with_three_machines(seed, [seed](StatementScene& scene) -> Task<void> {
      SimCluster& cluster = scene.cluster;
      const size_t away = seed % 2, other = 1 - away;
      co_await found_pair_with_table(cluster);
      co_await scene.pass(seconds(3));
      co_await cluster.crash(away);
      co_await scene.pass(seconds(5));
      co_await store_password_and_secret(cluster, other);
      const int changes = seed % 4 < 2 ? 1 : 70;  // the second takes a snapshot
      for (int i = 0; i < changes; ++i) co_await store_secret(cluster, other, "later secret " + std::to_string(i));
      const std::string hash = hash_on(cluster, other), secret = secret_on(cluster, other);
      co_await cluster.crash(other);
      co_await cluster.wake(away, 0);
      co_await scene.pass(seconds(15));
      CHECK_EQ(hash_on(cluster, away), hash);
      CHECK_EQ(secret_on(cluster, away), secret);
      check_witness_has_no_secret(cluster, away);
    });
}

TEST_CASE("sim: finalizing an upgrade removes the secrets from a witness's files, whoever loses power meanwhile") {
  for (const uint64_t seed : seeds(9))
    with_three_machines(seed, [seed](StatementScene& scene) -> Task<void> {
      SimCluster& cluster = scene.cluster;
      for (size_t m = 0; m < 3; ++m) cluster.node(m).options().versions.supported = FormatVersion{2};
      co_await found_pair_with_table(cluster);
      co_await store_password_and_secret(cluster, 0);
      co_await store_secret(cluster, 1, "second secret");
      CHECK(disk_holds(cluster, kWitnessMachine, hash_on(cluster, 0)));
      for (size_t m = 0; m < 3; ++m) co_await cluster.shut_down(m);
      for (size_t m = 0; m < 3; ++m) cluster.node(m).options().versions.supported = kNewestFormat;
      co_await cluster.heal();
      co_await scene.pass(seconds(10));
      const auto finalize = [](Node& node) -> Task<Status> {
        CO_TRY_STATUS(co_await node.version_gate().finalize());
        co_return Status{};
      };
      require_ok(co_await cluster.ask(0, finalize));
      co_await scene.pass(millis(static_cast<int64_t>(seed % 9) * 25));
      co_await cluster.crash(seed % 3);
      co_await cluster.wake(seed % 3, seed);
      co_await scene.pass(seconds(30));
      CHECK_EQ(secret_on(cluster, 1), "second secret");
      check_witness_has_no_secret(cluster, 1);
      require_ok(co_await log_in_on_witness(cluster, "admin", kAdminPassword));
    });
}

}  // namespace ringlet::sim
