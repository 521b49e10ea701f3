// A CQL connection that asks one thing at a time and waits. For many executes in flight: CqlPipeline.
#pragma once

#include "net/client/connection.h"
#include "net/client/cql_codec.h"
#include "net/client/node_address.h"

namespace ringlet::cli {

using namespace client;  // the protocol's words

class CqlClient {
 public:
  // `silent_seconds_max`: as for connect_to_node(), like `loop`. After the greeting, 0 means no limit.
  static Result<CqlClient> connect(const CqlTarget& target, int silent_seconds_max = 0, ClockOf clock = ClockOf::client,
                                   std::shared_ptr<AsioLoop> loop = nullptr);

  // An error the node answers with is in the CqlAnswer; what is no answer at all is the Result's.
  Result<CqlAnswer> query(std::string_view text, const CqlOptions& options = {});
  Result<CqlPrepared> prepare(std::string_view text);
  Result<CqlAnswer> execute(BytesView id, const CqlValues& values, const CqlOptions& options = {});
  bool has_ended() const { return socket_.has_ended(); }  // while nothing is asked
  Connection take_socket() { return std::move(socket_); }

 private:
  Result<CqlAnswer> ask(const Bytes& request);
  Connection socket_;
  SocketWaits waits_;
  Bytes received_;
  size_t taken_ = 0;
};

// The node's error as one line: "<statement's trouble> (error 0x2200)".
Error as_error(const CqlError& error);
// The rows, or the node's error.
Result<CqlRows> rows_of(Result<CqlAnswer> answer);

}  // namespace ringlet::cli
