// CqlUplink: an UplinkTarget that is a real cluster, reached over CQL. It connects to one of the target's
// nodes after the other until one answers, and prepares each statement once a connection. To a target from which the same rows would come
// back it sends nothing: equal writes would go round for ever.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "core/features/uplink/records.h"
#include "core/features/uplink/target.h"
#include "net/client/cql_link.h"
#include "net/client/proxy.h"
#include "net/loop/loop_executor.h"
#include "net/transport/tls_client.h"

namespace ringlet::client {

class CqlUplink final : public UplinkTarget {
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
  CqlUplink(Means means, const UplinkSettings& settings) : means_(std::move(means)), settings_(settings) {}

  Task<Status> connect() override;
  Task<Status> check(TableRef table) override;
  Task<Status> create(TableRef table) override;
  Task<Result<std::vector<TargetColumn>>> columns(TableRef table) override;
  Task<Status> alter(std::string statement) override;
  Task<Status> send(std::vector<UplinkBatch>& batches, Instant deadline) override;
  Task<Result<Bytes>> call(CallKind kind, Bytes payload, Instant deadline) override;
  void stop() override;
  std::optional<Uuid> host_id() const override { return target_id_; }

 private:
  Task<Status> connect_to(const UplinkHost& host);
  void hang_up();
  Task<Result<CqlAnswer>> query(std::string text);               // an error is the connection's
  Task<Result<CqlAnswer>> ask(Bytes request, Instant deadline);  // likewise
  Task<Status> check_permission(const cassandra::Statement& insert);
  Task<Status> look_for_circle(Instant deadline);
  Task<Result<std::unique_ptr<Stream>>> dial(const UplinkHost& host, Instant deadline);
  using Refusals = std::map<std::string, Error>;  // by text of a statement
  Task<Status> prepare(const std::vector<UplinkBatch>& batches, Instant deadline, Refusals& refusals);
  Task<Status> send_prepared(std::vector<UplinkBatch>& batches, Instant deadline, const Refusals& refusals);
  const std::string* first_unprepared(const UplinkBatch& batch) const;

  const Means means_;
  const UplinkSettings settings_;
  size_t host_ = 0, dials_ = 0;  // of settings_.to; a host may have several addresses, and each has its turn
  std::optional<Uuid> target_id_;
  TlsScratch scratch_;
  std::unique_ptr<CqlLink> link_;          // null: there is none
  std::map<std::string, Bytes> prepared_;  // of this connection: ids by text
  bool stopped_ = false;
};

}  // namespace ringlet::client
