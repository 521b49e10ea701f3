// Each request goes straight to the node's handlers.
#include "tests/sim/hub_link.h"

#include "tests/sim/sim_calls.h"

namespace ringlet::sim {
namespace {

class HubLink final : public UplinkTarget {
 public:
  HubLink(HubDoor door, UplinkSettings settings) : door_(std::move(door)), settings_(std::move(settings)) {}

  Task<Status> connect() override {
    Node* const node = reach();
    if (node == nullptr) co_return cut();
    if (client_) co_return Status{};
    door_.clients.enter();
    const auto client = co_await log_in_to(*node, settings_.user, settings_.password);
    door_.clients.leave();
    CO_TRY(client_, client);
    co_return Status{};
  }
  Task<Result<Bytes>> call(CallKind kind, Bytes payload, Instant) override {
    MUST(client_.has_value());
    Node* const node = reach();
    if (node == nullptr) co_return cut();
    door_.clients.enter();
    const auto answer = co_await call_node(*node, *client_, kind, payload);
    door_.clients.leave();
    bytes_ += payload.size() + answer.value_or("").size();
    if (reach() == nullptr) co_return cut();
    if (!answer && answer.error().code == Errc::bad_credentials) client_.reset();
    co_return answer;
  }
  Task<Status> send(std::vector<UplinkBatch>&, Instant) override { co_return cut(); }
  Task<Status> check(TableRef) override { co_return cut(); }
  Task<Status> create(TableRef) override { co_return cut(); }
  uint64_t wire_bytes() const override { return bytes_; }
  void stop() override { is_stopped_ = true; }

 private:
  Node* reach() const { return is_stopped_ ? nullptr : door_.node(); }
  std::unexpected<Error> cut() {
    client_.reset();
    return fail(Errc::io, "the link is cut");
  }

  const HubDoor door_;
  const UplinkSettings settings_;
  std::optional<ClientState> client_;
  uint64_t bytes_ = 0;
  bool is_stopped_ = false;
};

}  // namespace

UplinkDialer hub_dialer(HubDoor door) {
  return [door = std::move(door)](const UplinkSettings& settings, ShardId) {
    return std::make_unique<HubLink>(door, settings);
  };
}

}  // namespace ringlet::sim
