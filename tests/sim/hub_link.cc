// Each request goes straight to the node's handlers.
#include "tests/sim/hub_link.h"

#include "core/features/fleet/intake/column_list.h"
#include "core/features/fleet/intake/write_block.h"
#include "core/features/uplink/targets/cql_target.h"
#include "tests/sim/sim_calls.h"

namespace ringlet::sim {
namespace {

class HubLink final : public CqlTarget {
 public:
  HubLink(HubDoor door, UplinkSettings settings) : door_(std::move(door)), settings_(std::move(settings)) {}

  Task<Status> connect() override {
    Node* const node = reach();
    if (node == nullptr) co_return cut();
    if (std::exchange(boot_, node->env().clock.boot()) != node->env().clock.boot()) client_.reset();
    if (client_) co_return Status{};
    takes_progress_ = node->calls().offers_progress() && is_site_uplink(settings_);
    door_.clients.enter();
    const auto client = co_await log_in_to(*node, settings_.user, settings_.password);
    door_.clients.leave();
    CO_TRY(client_, client);
    ++logins_;
    co_return Status{};
  }
  Task<Result<Bytes>> call(CallKind kind, Bytes payload, Instant) override {
    Node* const node = reach();
    if (node == nullptr || !client_) co_return cut();
    door_.clients.enter();
    const auto answer = co_await call_node(*node, *client_, kind, payload);
    door_.clients.leave();
    bytes_ += payload.size() + answer.value_or("").size();
    if (reach() == nullptr) co_return cut();
    if (!answer && answer.error().code == Errc::bad_credentials) client_.reset();
    co_return answer;
  }
  // Sends one block of history and one of other rows for each table. Each batch must fit into one.
  Task<Status> send(std::vector<UplinkBatch>& batches, Instant deadline) override {
    for (size_t first = 0, end = 0; first < batches.size(); first = end) {
      while (end < batches.size() && batches[end].table->name == batches[first].table->name &&
             batches[end].table->keyspace == batches[first].table->keyspace)
        ++end;
      for (const bool is_history : {true, false})
        CO_TRY_STATUS(co_await send_block(std::span(batches).subspan(first, end - first), is_history, deadline));
    }
    co_return Status{};
  }
  Task<Status> send_block(std::span<UplinkBatch> batches, bool is_history, Instant deadline) {
    WriteBlockBuilder block;
    std::vector<UplinkBatch*> sent;
    Ids known;
    for (UplinkBatch& batch : batches) {
      if (batch.is_history != is_history) continue;
      const auto ids = co_await prepare(batch, known);
      if (!client_) co_return cut();
      if (!ids) {
        batch.answer = fail(ids.error());
        continue;
      }
      if (!block.add(batch, *ids)) break;
      sent.push_back(&batch);
    }
    if (sent.empty()) co_return Status{};
    const Bytes mark = takes_progress_ ? mark_of(sent, settings_) : Bytes();
    CO_TRY(const Bytes response, co_await call(takes_progress_ ? CallKind::marked_blocks : CallKind::blocks,
                                               mark + block.finish(settings_.consistency, table_), deadline));
    co_return decode_block_answers(response, sent);
  }
  Task<Status> check(TableRef table) override {
    CO_TRY(const HubTable there, co_await declare_columns(*this, table, kNever));
    co_return there.refusal.empty() ? Status{} : fail(Errc::config, there.refusal);
  }
  Task<Status> create(TableRef table) override { return check(table); }
  Task<Result<std::vector<TargetColumn>>> columns(TableRef table) override {
    const auto there = co_await declare_columns(*this, table, kNever);
    if (there) co_return there->columns_of(*table);
    if (blame_for(there.error()) != Blame::table) co_return fail(there.error());
    co_return std::vector<TargetColumn>{};
  }
  uint64_t wire_bytes() const override { return bytes_; }
  uint64_t connections() const override { return logins_; }
  bool takes_blocks() const override { return true; }
  bool takes_progress() const override { return takes_progress_; }
  void stop() override { is_stopped_ = true; }

 private:
  using Ids = std::map<std::pair<TableId, std::string>, Bytes>;

  Task<Result<std::vector<BytesView>>> prepare(const UplinkBatch& batch, Ids& known) {
    std::vector<BytesView> ids;
    for (const cassandra::Statement& statement : batch.statements) {
      Bytes& id = known[{batch.table->id, statement.text}];
      if (id.empty()) {
        CO_TRY(const HubTable there, co_await declare_columns(*this, batch.table, kNever));
        table_.emplace(batch.table->keyspace, there.name);
        CO_TRY(const std::string text, there.translate(statement.text, *batch.table));
        Node* const node = reach();
        if (node == nullptr) co_return cut();
        Executor& home = *Executor::current();
        door_.clients.enter();
        co_await node->env().shards.front()->hop();
        const RequestContext context{node->env().clock};
        const auto prepared = co_await node->processor(ShardId{0}).prepare(text, std::nullopt, *client_, context);
        co_await home.hop();
        door_.clients.leave();
        if (!prepared) co_return fail(Errc::config, prepared.error().detail);
        id = std::get<PreparedResult>(prepared->body).id;
      }
      ids.emplace_back(id);
    }
    co_return ids;
  }
  Node* reach() const { return is_stopped_ ? nullptr : door_.node(); }
  std::unexpected<Error> cut() {
    client_.reset();
    return fail(Errc::io, "the link is cut");
  }

  const HubDoor door_;
  const UplinkSettings settings_;
  std::optional<ClientState> client_;
  BlockTable table_;
  uint64_t bytes_ = 0, logins_ = 0;
  uint64_t boot_ = 0;  // of the node, whose power cut ends the login
  bool is_stopped_ = false, takes_progress_ = false;
};

}  // namespace

UplinkDialer hub_dialer(HubDoor door) {
  return [door = std::move(door)](const UplinkSettings& settings, ShardId) {
    return std::make_unique<HubLink>(door, settings);
  };
}

}  // namespace ringlet::sim
