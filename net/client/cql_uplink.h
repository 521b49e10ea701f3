// CqlUplink: an UplinkTarget that is a real cluster, reached over CQL. It connects to one of the target's
// nodes after the other until one answers, and prepares each statement once a connection. To a target from which the same rows would come
// back it sends nothing: equal writes would go round for ever.
//
// To a Ringlet that offers calls, batches travel as column blocks. A site declares a table's columns where others would run DDL, and again
// before it prepares a statement (core/features/fleet/intake). An idle connection is held through NAT by TCP's keep-alive probes.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "core/features/fleet/intake/column_list.h"
#include "core/features/fleet/intake/write_block.h"
#include "core/features/uplink/records.h"
#include "core/features/uplink/targets/cql_target.h"
#include "net/client/cql_link.h"
#include "net/client/proxy.h"
#include "net/loop/loop_executor.h"
#include "net/transport/tls_client.h"

namespace ringlet::client {

class CqlUplink final : public CqlTarget {
 public:
  struct Means {
    LoopExecutor& loop;
    Executor& names;       // may block for seconds: finds addresses
    Executor& handshakes;  // computes those of TLS
    Uuid host_id;          // of this node
    std::function<Result<std::vector<std::string>>(const std::string& host)> addresses;  // on `names`
    // Whom to trust: asked at each connection under TLS, on `names`.
    std::function<Result<std::shared_ptr<const TlsContext>>(const UplinkSettings& settings)> trust;
    Proxy proxy = {};
  };
  CqlUplink(Means means, const UplinkSettings& settings);

  Task<Status> connect() override;
  Task<Status> check(TableRef table) override;
  Task<Status> create(TableRef table) override;
  Task<Result<std::vector<TargetColumn>>> columns(TableRef table) override;
  Task<Status> alter(std::string statement) override;
  Task<Status> send(std::vector<UplinkBatch>& batches, Instant deadline) override;
  Task<Result<Bytes>> call(CallKind kind, Bytes payload, Instant deadline) override;
  uint64_t wire_bytes() const override { return past_bytes_ + (link_ ? link_->wire_bytes() : 0); }
  uint64_t connections() const override { return dials_; }
  bool takes_blocks() const override { return link_ && link_->offers_calls(); }
  bool takes_progress() const override { return link_ && link_->offers_progress() && is_site_uplink(settings_); }
  void stop() override;
  std::optional<Uuid> host_id() const override { return target_id_; }

 private:
  Task<Status> connect_to(const UplinkHost& host);
  void hang_up();
  void close_link();
  void forget_dead_link();
  Task<Result<HubTable>> declare(TableRef table);
  Task<Result<CqlAnswer>> query(std::string text);               // an error is the connection's
  Task<Result<CqlAnswer>> ask(Bytes request, Instant deadline);  // likewise
  Task<Status> check_permission(const UplinkBatch& probes);
  Task<Status> look_for_circle(Instant deadline);
  Task<Result<std::unique_ptr<Stream>>> dial(const UplinkHost& host, Instant deadline);
  using Prepared = std::map<std::string, Bytes>;                      // IDs by text
  using Refusals = std::map<std::pair<TableId, std::string>, Error>;  // by table and text
  Task<Status> prepare(const std::vector<UplinkBatch>& batches, Duration within, Refusals& refusals);
  Task<Status> send_prepared(std::vector<UplinkBatch>& batches, Instant deadline, const Refusals& refusals);
  struct Request {
    std::vector<UplinkBatch*> batches;
    bool is_block = false;
  };
  std::vector<Request> make_requests(std::vector<UplinkBatch>& batches, const Refusals& refusals, Bytes& out);
  void append_block(int16_t stream, const WriteBlockBuilder& block, std::span<UplinkBatch* const> batches,
                    Bytes& out) const;
  const std::string* first_unprepared(const UplinkBatch& batch);

  const Means means_;
  const UplinkSettings settings_;
  size_t host_ = 0, dials_ = 0;  // of settings_.to; a host may have several addresses, and each has its turn
  std::optional<Uuid> target_id_;
  TlsScratch scratch_;
  std::unique_ptr<CqlLink> link_;         // null: there is none
  std::map<TableId, Prepared> prepared_;  // of this connection, by the table here: its successor may have other types
  std::map<TableId, std::string> hub_names_;  // of the tables in prepared_
  Duration probe_after_;
  Instant dropped_at_{};     // when the network last dropped an idle connection
  uint64_t past_bytes_ = 0;  // of earlier connections
  std::string refusal_;      // why the hub lacked a column of the last list
  bool stopped_ = false;
};

}  // namespace ringlet::client
