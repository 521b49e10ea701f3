// Three nodes as three processes would have them, on one machine: disks, threads, sockets and certificates are real.
#include <doctest/doctest.h>

#include <filesystem>

#include "cli/serve/machine.h"
#include "core/base/murmur3.h"
#include "core/features/features.h"
#include "core/membership/membership.h"
#include "core/node/node.h"
#include "core/node/node_options.h"
#include "core/os/run_and_wait.h"
#include "core/replication/replicas.h"
#include "tests/sim/data_model.h"
#include "tests/unit/transport/tls_pair.h"

namespace ringlet {
namespace {

constexpr uint32_t kCopies = 3;

class RealNode {
 public:
  explicit RealNode(const TlsAuthority& authority) {
    MUST(mkdtemp(folder_.data()) != nullptr);
    machine_ = cli::Machine::open(folder_, 2, {}).value();
    run(start(authority));
  }
  ~RealNode() {
    if (node_) stop();
    machine_.reset();
    std::filesystem::remove_all(folder_);
  }
  template <class T>
  T run(Task<T> task) {
    return run_and_wait(*machine_->loops().front(), std::move(task));
  }
  void stop() {
    run(end());
    node_.reset();
  }
  Node& node() { return *node_; }

  RingNode place(int64_t token) {
    RingNode place;
    place.id = node_->info().host_id;
    place.address = "127.0.0.1";
    place.peer_port = machine_->peers().port();
    place.data_center = node_->info().data_center;
    place.rack = node_->info().rack;
    place.tokens = {Token{token}};
    return place;
  }
  Task<void> join(RingRef ring) {
    machine_->peers().trust({.ring = ring}, outsiders_);
    CHECK(co_await node_->membership().take_part(std::move(ring)));
  }
  // As a start does before it serves clients.
  Task<void> contact_peers() {
    FailureDetector& detector = node_->coordinator(ShardId{0}).replicas()->detector();
    for (int round = 0; round == 0 || (round < 60 && !detector.health().silent().empty()); ++round)
      CHECK_FALSE(co_await detector.check_removed());
  }
  Task<Status> write(Mutation mutation) {
    RequestContext context{machine_->env().clock};
    context.deadline = machine_->env().clock.now() + seconds(20);
    co_return co_await node_->coordinator(ShardId{0}).write(std::move(mutation), kCopies, Consistency::quorum, context);
  }
  Task<size_t> rows(const Table& table) {
    RequestContext context{machine_->env().clock};
    context.deadline = machine_->env().clock.now() + seconds(20);
    const ReadRange all;
    auto read = co_await node_->coordinator(ShardId{0}).read(table, all, kCopies, Consistency::quorum, 100, context);
    REQUIRE(read);
    const auto found = co_await take_all((*read)->stream(), SIZE_MAX, context);
    co_await (*read)->close();
    REQUIRE(found);
    size_t rows = 0;
    PageReader reader(*found);
    for (Fragment fragment; !reader.at_end(); rows += fragment.kind == Fragment::Kind::row ? 1 : 0)
      reader.next(fragment);
    co_return rows;
  }

 private:
  Task<void> start(const TlsAuthority& authority) {
    NodeOptions options;
    options.memory_bytes = 64u << 20;
    CHECK(machine_->peers().listen("127.0.0.1", 0));
    options.info.peer_port = machine_->peers().port();
    node_ = (co_await start_node(machine_->env(), std::move(options))).value();
    const NodeId id = node_->info().host_id;
    const auto own = make_certificate(authority.own, {{kPeerName}, peer_identity(id), kNoEnd});
    CHECK(machine_->peers().use(own.value(), authority.own.certificate));
    CatalogCommand command;
    command.base = node_->catalog().schema()->version;
    command.changes.push_back(
        PutKeyspace{"ks", {{"class", "SimpleStrategy"}, {"replication_factor", std::to_string(kCopies)}}, true});
    command.changes.push_back(PutTable{std::make_shared<const Table>(sim::model_table(1, "ks", true))});
    CHECK(co_await node_->catalog().propose(std::move(command)));
  }
  Task<void> end() { CHECK(co_await node_->stop(machine_->env().clock.now() + seconds(20))); }

  struct Unanswered final : PeerService {
    Task<Bytes> answer(PeerRequest) override { co_return Bytes(); }
  };
  Unanswered outsiders_;
  std::string folder_ = (std::filesystem::temp_directory_path() / "ringlet-ring-XXXXXX").string();
  std::unique_ptr<cli::Machine> machine_;
  std::unique_ptr<Node> node_;
};

Mutation row_in(const Table& table, int number) {
  Mutation mutation;
  mutation.table = table.id;
  mutation.partition_key = "p" + std::to_string(number);
  mutation.token = token_of(mutation.partition_key);
  Bytes row;
  RowBuilder builder(row);
  builder.liveness({.at = Timestamp{number + 1}});
  builder.finish();
  mutation.rows.push_back({sim::row_position(table, number), row});
  return mutation;
}

}  // namespace

TEST_SUITE("ring_over_sockets") {
  TEST_CASE("three nodes write and read at QUORUM, and go on when one of them is gone") {
    const TlsAuthority authority;
    const Table table = sim::model_table(1, "ks", true);
    RealNode nodes[kCopies] = {RealNode(authority), RealNode(authority), RealNode(authority)};
    std::vector<RingNode> places;
    for (int64_t n = 0; n < kCopies; ++n) places.push_back(nodes[n].place(n * 1000));
    const RingRef ring = Ring::make(RingVersion{1}, std::move(places)).value();
    for (RealNode& node : nodes) node.run(node.join(ring));
    for (RealNode& node : nodes) node.run(node.contact_peers());

    for (int row = 0; row < 10; ++row) CHECK(nodes[row % 3].run(nodes[row % 3].write(row_in(table, row))));
    for (RealNode& node : nodes) CHECK_EQ(node.run(node.rows(table)), 10);
    nodes[2].stop();
    for (int row = 10; row < 20; ++row) CHECK(nodes[row % 2].run(nodes[row % 2].write(row_in(table, row))));
    for (int node = 0; node < 2; ++node) CHECK_EQ(nodes[node].run(nodes[node].rows(table)), 20);
  }
}

}  // namespace ringlet
