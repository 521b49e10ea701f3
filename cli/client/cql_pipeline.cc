// A row's lane says which connection it goes over. What the node had no time for is sent again after a pause; other errors are
// the caller's. A connection that is lost, or a table that was changed meanwhile, ends all.
#include "cli/client/cql_pipeline.h"

#include <algorithm>
#include <thread>

#include "core/base/must.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {
namespace {

constexpr size_t kReceiveBytes = 64u << 10;
constexpr size_t kBytesInFlightMax = 2u << 20;  // of values; the last row may go beyond it
constexpr int kAttemptsMax = 20;
constexpr int kPauseMs = 100;

// Upserts with a timestamp of their own may be sent again without harm, whatever became of the first.
bool is_worth_another_try(const CqlError& error) {
  return error.code == kCqlOverloaded || error.code == kCqlWriteTimeout;
}

size_t value_bytes_of(const CqlPipeline::Row& row) {
  size_t bytes = 0;
  for (const auto& value : row.values) bytes += sizeof value + (value ? value->size() : 0);
  return bytes;
}

// Rows have left the processor's cache by the time that they are answered. Fetched together, their cache misses overlap.
void prefetch_values(const std::vector<std::optional<CqlPipeline::Row>>& rows) {
  constexpr size_t kValuesMax = 8;
  for (const auto& row : rows)
    for (size_t i = 0; row && i < std::min(row->values.size(), kValuesMax); ++i) __builtin_prefetch(&row->values[i]);
}

}  // namespace

Result<std::unique_ptr<CqlPipeline>> CqlPipeline::open(const CqlTarget& target, size_t connections, size_t window,
                                                       Done done) {
  std::unique_ptr<CqlPipeline> pipeline(new CqlPipeline(window, std::move(done)));
  TRY(const auto loop, AsioLoop::open(is_interrupting));
  for (size_t i = 0; i < connections; ++i) {
    TRY(CqlClient client, CqlClient::connect(target, 0, ClockOf::node, loop));
    Connection connection;
    connection.socket = client.take_socket();
    for (size_t stream = window; stream-- > 0;) connection.free_streams.push_back(static_cast<int16_t>(stream));
    connection.waiting.resize(window);
    pipeline->connections_.push_back(std::move(connection));
  }
  return pipeline;
}

bool CqlPipeline::has_room(uint64_t lane) const {
  return connections_[lane % connections_.size()].in_flight < window_ && bytes_in_flight_ < kBytesInFlightMax;
}

void CqlPipeline::push(Row row) {
  MUST(has_room(row.lane));
  ++in_flight_;
  bytes_in_flight_ += value_bytes_of(row);
  ++connections_[row.lane % connections_.size()].in_flight;
  send(std::move(row));
}

void CqlPipeline::send(Row row) {
  Connection& connection = connections_[row.lane % connections_.size()];
  MUST(!connection.free_streams.empty());
  const int16_t stream = connection.free_streams.back();
  connection.free_streams.pop_back();
  options_.timestamp = row.timestamp;
  options_.consistency = row.level = level_->code();
  append_execute(stream, ids_[row.statement], row.values, options_, connection.out);
  ++row.attempts;
  connection.waiting[static_cast<size_t>(stream)] = std::move(row);
}

Status CqlPipeline::turn(int wait_ms) {
  for (Connection& connection : connections_) TRY_STATUS(flush(connection));
  wait(again_.empty() ? wait_ms : std::min(wait_ms, kPauseMs));
  for (Connection& connection : connections_) TRY_STATUS(receive(connection));
  if (!again_.empty() && again_.size() == in_flight_)  // all the node said was "later"
    std::this_thread::sleep_for(std::chrono::milliseconds(kPauseMs));
  for (std::deque<Row> rows = std::exchange(again_, {}); !rows.empty(); rows.pop_front()) send(std::move(rows.front()));
  return {};
}

void CqlPipeline::wait(int wait_ms) {
  if (wait_ms == 0) return;
  std::vector<client::Connection::Interest> interests;
  for (Connection& connection : connections_)
    interests.push_back({&connection.socket, connection.sent < connection.out.size()});
  const SteadyTime deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(wait_ms);
  connections_.front().socket.loop()->run(client::Connection::wait_for_any(interests, deadline));
}

Status CqlPipeline::flush(Connection& connection) {
  while (connection.sent < connection.out.size()) {
    TRY(const size_t sent, connection.socket.try_send(BytesView(connection.out).substr(connection.sent)));
    if (sent == 0) break;
    connection.sent += sent;
  }
  if (connection.sent >= connection.out.size() / 2) connection.out.erase(0, std::exchange(connection.sent, 0));
  if (connection.out.empty() && connection.out.capacity() > kBytesInFlightMax / 2) Bytes().swap(connection.out);
  return {};
}

Status CqlPipeline::receive(Connection& connection) {
  bool ended = false;
  while (true) {
    const size_t before = connection.in.size();
    resize_for_overwrite(connection.in, before + kReceiveBytes);
    const auto got = connection.socket.try_receive({connection.in.data() + before, kReceiveBytes}, ended);
    connection.in.resize(before + got.value_or(0));
    if (!got) return fail(got.error());
    if (ended) return fail(Errc::io, "the node closed the connection");
    if (*got < kReceiveBytes) break;
  }
  if (connection.in.size() > window_) prefetch_values(connection.waiting);
  size_t taken = 0;
  while (true) {
    const BytesView left = BytesView(connection.in).substr(taken);
    TRY(const auto whole, message_bytes(left));
    if (!whole) break;
    TRY(const CqlAnswer answer, decode_answer(left.substr(0, *whole)));
    TRY_STATUS(handle(connection, answer));
    taken += *whole;
  }
  connection.in.erase(0, taken);
  return {};
}

Status CqlPipeline::handle(Connection& connection, const CqlAnswer& answer) {
  const auto stream = static_cast<uint16_t>(answer.stream);
  std::optional<Row> row = stream < window_ ? std::exchange(connection.waiting[stream], std::nullopt) : std::nullopt;
  if (!row) return fail(Errc::protocol, "the node sent a response that matches no request");
  connection.free_streams.push_back(answer.stream);
  const auto* error = std::get_if<CqlError>(&answer.body);
  if (error != nullptr && error->code == kCqlUnprepared)
    return fail(Errc::io, "the table's schema changed during the operation: " + error->message);
  const bool awaits_replicas = error != nullptr && error->code == kCqlUnavailable && level_->may_repeat(row->level);
  if (awaits_replicas) --row->attempts;
  if (awaits_replicas || (error != nullptr && is_worth_another_try(*error) && row->attempts < kAttemptsMax)) {
    again_.push_back(std::move(*row));
    return {};
  }
  --in_flight_;
  bytes_in_flight_ -= value_bytes_of(*row);
  --connection.in_flight;
  done_(*row, error);
  return {};
}

}  // namespace ringlet::cli
