// Nodes that talk over real sockets, each with two loops, under certificates of one authority.
#include "net/peer/peer_net.h"

#include <doctest/doctest.h>

#include <thread>

#include "core/base/ring_limits.h"
#include "core/os/os_clock.h"
#include "core/os/os_log.h"
#include "core/os/run_and_wait.h"
#include "core/os/worker_executor.h"
#include "tests/unit/transport/tls_pair.h"

namespace ringlet {
namespace {

NodeId id_of(uint8_t number) {
  NodeId id;
  id.raw[0] = number;
  return id;
}

KeyAndCertificate certificate_of(const NodeId& node, const TlsAuthority& authority) {
  return make_certificate(authority.own, {{kPeerName}, peer_identity(node), kNoEnd}).value();
}

KeyList ring_of(std::initializer_list<uint8_t> numbers) {
  std::vector<RingNode> nodes;
  for (const uint8_t number : numbers) nodes.push_back({.id = id_of(number)});
  return {.ring = Ring::make(RingVersion{1}, std::move(nodes)).value()};
}

struct Rejections final : PeerService {
  Task<Bytes> answer(PeerRequest) override { co_return "not in the ring"; }
};

class Node final : public PeerService {
 public:
  Node(uint8_t number, const TlsAuthority& authority) : id(id_of(number)) {
    const KeyAndCertificate own = certificate_of(id, authority);
    key = read_certificate(own.certificate)->key_fingerprint;
    CHECK(net.use(own, authority.own.certificate));
    trust(ring_of({1, 2}));
    run([this]() -> Task<void> {
      CHECK(net.listen("127.0.0.1", 0));
      net.serve(id, *this);
      co_return;
    });
  }
  ~Node() {
    run([this]() -> Task<void> {
      co_await net.stop();
      co_await memory.join();
    });
    for (LoopExecutor* loop : {&first, &second}) loop->stop();
    for (std::thread& thread : threads) thread.join();
    worker.stop();
  }
  template <class Work>
  void run(Work work) {
    run_and_wait(first, work());
  }
  Bytes ask(const Node& other, Bytes what, Duration patience = seconds(10), Traffic traffic = Traffic::data) {
    Bytes answer;
    run([&]() -> Task<void> {
      const auto answered = co_await net.call(other.id, traffic, what, clock.now() + patience);
      answer = answered ? *answered : answered.error().detail;
    });
    return answer;
  }
  void trust(const KeyList& keys) { net.trust(keys, rejections); }
  PeerAddress address() const { return {id, "127.0.0.1:" + std::to_string(net.port())}; }

  // What it is asked, or, to "wait", nothing before the question after it.
  Task<Bytes> answer(PeerRequest request) override {
    CHECK_EQ(request.from.raw[0], 3 - id.raw[0]);
    most_at_once = std::max(most_at_once.load(), ++at_once);
    if (request.bytes.starts_with("slowly")) co_await Executor::current()->sleep_until(clock.now() + millis(5));
    --at_once;
    co_return "heard " + std::to_string(request.bytes.size()) + " bytes";
  }
  ByteSemaphore* large_messages() override { return &memory; }

  const NodeId id;
  std::string key;
  Rejections rejections;
  OsClock clock;
  OsLog log;
  WorkerExecutor worker{clock, "handshakes"};
  LoopExecutor first{clock}, second{clock};
  std::vector<std::thread> threads = make_threads();
  PeerNet net{clock, log, worker, {&first, &second}};
  ByteSemaphore memory{first, 1u << 20};
  std::atomic<int> at_once{0}, most_at_once{0};

 private:
  std::vector<std::thread> make_threads() {
    std::vector<std::thread> made;
    for (LoopExecutor* loop : {&first, &second}) made.emplace_back([loop] { loop->run(); });
    return made;
  }
};

void introduce(Node& one, Node& two) {
  const std::vector<PeerAddress> all{one.address(), two.address()};
  one.net.set_peers(all);
  two.net.set_peers(all);
}

}  // namespace

TEST_SUITE("peer_net") {
  TEST_CASE("nodes of one ring answer each other, the largest message too") {
    const TlsAuthority authority;
    Node one(1, authority), two(2, authority);
    introduce(one, two);
    CHECK_EQ(one.ask(two, "hello"), "heard 5 bytes");
    CHECK_EQ(two.ask(one, "hi"), "heard 2 bytes");
    CHECK_EQ(one.ask(two, Bytes(kPeerMessageBytesMax, 'x')),
             "heard " + std::to_string(kPeerMessageBytesMax) + " bytes");
  }

  TEST_CASE("large requests on any connection are read only as far as the service has memory for them") {
    const TlsAuthority authority;
    Node one(1, authority), two(2, authority);
    introduce(one, two);
    const Bytes large = "slowly" + Bytes(700'000, 'x');
    int answered = 0;
    one.run([&]() -> Task<void> {
      const auto ask = [&](Traffic traffic) -> Task<void> {
        answered += (co_await one.net.call(two.id, traffic, large, one.clock.now() + seconds(60))).has_value() ? 1 : 0;
      };
      TaskGroup calls;
      for (int i = 0; i < 12; ++i) calls.spawn(ask(i % 2 == 0 ? Traffic::data : Traffic::bulk));
      co_await calls.join();
    });
    CHECK_EQ(answered, 12);
    CHECK_EQ(two.most_at_once.load(), 1);
  }

  TEST_CASE("a peer responds to probes while a large request waits for its memory, and other calls keep their order") {
    const TlsAuthority authority;
    Node one(1, authority), two(2, authority);
    introduce(one, two);
    CHECK_EQ(one.ask(two, "hello"), "heard 5 bytes");
    ByteSemaphore::Permit all_memory;
    two.run([&]() -> Task<void> { all_memory = co_await two.memory.acquire({two.memory.capacity()}, kNever); });

    std::vector<Bytes> responses;
    TaskGroup calls;
    const auto ask = [&](size_t bytes) -> Task<void> {
      const Instant deadline = one.clock.now() + seconds(60);
      responses.push_back((co_await one.net.call(two.id, Traffic::data, Bytes(bytes, 'x'), deadline)).value_or(""));
    };
    const auto probe = [&]() -> Task<void> {
      responses.push_back((co_await one.net.probe(two.id, "alive?", one.clock.now() + seconds(10))).value_or(""));
    };
    one.run([&]() -> Task<void> {
      calls.spawn(ask(70'000));
      calls.spawn(ask(1));
      co_await probe();
    });
    two.run([&]() -> Task<void> {
      all_memory.release();
      co_return;
    });
    one.run([&] { return calls.join(); });
    CHECK_EQ(responses, std::vector<Bytes>{"heard 6 bytes", "heard 70000 bytes", "heard 1 bytes"});
  }

  TEST_CASE("who has a certificate of another authority is not heard, and who is no peer has no say in the ring") {
    const TlsAuthority authority, other;
    Node one(1, authority), stranger(2, other), alone(2, authority);
    introduce(one, stranger);
    CHECK(one.ask(stranger, "hello").contains("TLS"));
    CHECK_FALSE(stranger.ask(one, "hello").contains("heard"));
    alone.net.set_peers({one.address()});
    one.trust(ring_of({1}));
    CHECK_EQ(alone.ask(one, "hello", seconds(10), Traffic::control), "not in the ring");
    CHECK_EQ(alone.ask(one, "hello"), "not in the ring");
  }

  TEST_CASE("only listed keys are accepted, under any CA, and a change of the list applies to open connections") {
    const TlsAuthority authority, other;
    Node one(1, authority), two(2, other), impostor(2, authority);
    introduce(one, impostor);
    CHECK_EQ(impostor.ask(one, "hello"), "heard 5 bytes");
    CHECK_EQ(one.ask(impostor, "hello"), "heard 5 bytes");
    KeyList keys = ring_of({1, 2});
    for (const Node* node : {&one, &two}) keys.nodes[node->id].key = node->key;
    for (Node* node : {&one, &two}) node->trust(keys);
    CHECK_EQ(impostor.ask(one, "hello"), "");
    CHECK(impostor.ask(one, "hello", seconds(10), Traffic::bulk).contains("closed"));
    CHECK(one.ask(impostor, "hello").contains("does not belong to this ring"));

    introduce(one, two);
    CHECK_EQ(two.ask(one, "hello"), "heard 5 bytes");
    CHECK_EQ(one.ask(two, "hello", seconds(10), Traffic::bulk), "heard 5 bytes");
    keys.ring = ring_of({1}).ring;
    one.trust(keys);
    CHECK_EQ(two.ask(one, "hello"), "not in the ring");
    CHECK_EQ(two.ask(one, "hello", seconds(10), Traffic::control), "not in the ring");
    CHECK(one.ask(two, "hello", seconds(10), Traffic::bulk).contains("does not list"));
  }

  TEST_CASE("a new certificate is shown without a restart, and no call is lost over it") {
    const TlsAuthority authority, other;
    Node one(1, authority), two(2, authority);
    introduce(one, two);
    CHECK_EQ(one.ask(two, "hello"), "heard 5 bytes");
    CHECK(one.net.use(certificate_of(one.id, authority), authority.own.certificate));
    CHECK_EQ(one.ask(two, "hello"), "heard 5 bytes");
    CHECK(one.net.use(certificate_of(one.id, other), other.own.certificate));
    CHECK(one.ask(two, "hello").contains("TLS"));  // so it was another connection
  }

  TEST_CASE("the first call to a node that is back and has connected succeeds, right after a call that failed") {
    const TlsAuthority authority;
    Node one(1, authority), two(2, authority);
    one.net.set_peers({{two.id, one.address().address}});  // nobody answers there under that ID
    CHECK(one.ask(two, "hello").contains("different node"));
    introduce(one, two);
    CHECK_EQ(two.ask(one, "back"), "heard 4 bytes");
    CHECK_EQ(one.ask(two, "hello"), "heard 5 bytes");
  }

  TEST_CASE("a node that was away is reached again") {
    const TlsAuthority authority;
    Node one(1, authority);
    {
      Node two(2, authority);
      introduce(one, two);
      CHECK_EQ(one.ask(two, "hello"), "heard 5 bytes");
    }
    Node again(2, authority);
    CHECK_FALSE(one.ask(again, "hello").contains("heard"));
    introduce(one, again);
    Bytes answer;
    const Instant end = one.clock.now() + seconds(30);  // connections are made again ten times a second at most
    while (answer != "heard 5 bytes" && one.clock.now() < end) answer = one.ask(again, "hello");
    CHECK_EQ(answer, "heard 5 bytes");
  }
}

}  // namespace ringlet
