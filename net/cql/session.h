// Session: one client's connection. Requests come in frames, run beside each other, and are answered as they finish.
//
// Always holds
//   - one reading coroutine; a request that does not have to wait is answered before the next one is looked at; a plain
//     write and a read of one row keep no coroutine of the session's; the others go on in a task of their
//     own, on a copy of their frame
//   - at most kConnectionRequestsMax requests in flight and kConnectionBytesMax bytes of answers not yet taken: at either
//     bound the socket is not read, so that the client feels it and memory does not
//   - the shard's memory for requests is shared: where it is short, a session with answers or requests of its own under way
//     is not read, and a large request waits, unread, until there is room for it; a quiet client is always served
//   - a request or an answer that is too large for the shard's memory holds all of the node's `large_memory`, from the
//     request's header until the answer has left
//   - every wait for the client has its time, but for the one between requests: until STARTUP and login, until a request that was begun
//     is here, until a byte of its answers is taken. Who lets it pass is closed, and all he held is free again. Who holds memory
//     that others wait for has kStalledSecondsMax from one byte to the next; who holds the node's turn, for each kRequestBytesPerSecond bytes
//   - answers of one turn leave in one write; the acknowledgement of a plain write waits up to kBurstWaitMax for those that came with it
//   - after stop() nothing more is read; what is in flight is answered, then the connection ends. After abandon() it ends as soon
//     as what is in flight has seen that nobody waits for it
// Everything on its shard's executor.
#pragma once

#include <list>
#include <memory>
#include <vector>

#include "core/env/byte_semaphore.h"
#include "core/env/event.h"
#include "core/env/task_group.h"
#include "core/membership/ring_event.h"
#include "core/query/processor.h"
#include "net/cql/error_reply.h"
#include "net/cql/frame_reader.h"
#include "net/cql/frame_writer.h"
#include "net/cql/metadata_cache.h"
#include "net/cql/request.h"
#include "net/cql/write_bursts.h"
#include "net/transport/peer_deadline.h"
#include "net/transport/tls_server.h"

namespace ringlet {
class Calls;
}  // namespace ringlet

namespace ringlet::wire {

constexpr size_t kOutputKeptBytesMax = 64u << 10;  // larger output buffers are freed once they are sent
constexpr size_t kIdleOutputBytesMax = 4u << 10;   // the same for a connection that is idle

// Without a byte of a large request or of its answers moved, while another client waits for the memory that they hold: closed.
constexpr int64_t kStalledSecondsMax = 5;

constexpr Duration kBurstWaitMax = millis(20);  // write_bursts.h

// Bytes that a request is charged to its shard's memory: for the message as sent, and for carrying it out.
constexpr size_t request_memory(size_t message_bytes) {
  return kRequestBytesCharged + (message_bytes > kRequestBytesCharged / 4 ? 2 * message_bytes : 0);
}

class Session;

// What an EXECUTE says about the metadata of its result.
struct MetadataWish {
  BytesView known_id;
  bool skip = false;
};

struct RequestInFlight {  // one request, with the bytes that its fields view
  EnvelopeHeader header;
  Bytes held;
  BytesView message;
  QueryRequest query;
  ExecuteRequest execute;
  PrepareRequest prepare;
  BatchRequest batch;
  ringlet::BatchRequest batch_request;
  size_t charged = 0;             // of the host's memory
  bool has_large_memory = false;  // gives the turn back when its answer has left
  std::unique_ptr<Trace> trace;   // where the client asked for one
};
struct DirectRequest final
    : DirectWaiter {  // a plain write, or a read of one row that waits for another shard, replicas or the disk
  void written(const Status& status) override;
  void fetched(std::optional<BytesView> found) override;
  void timed_out(Error error) override;
  Bytes metadata_id;
  MetadataWish metadata;  // views `metadata_id`
  Session* session = nullptr;
  EnvelopeHeader header;
  Consistency consistency = Consistency::one;
  WriteBursts::Id burst = 0;
  size_t charged = 0;  // of the host's memory
};

// What the sessions of one shard share.
struct SessionHost {
  Env& env;
  QueryProcessor& processor;
  const NodeInfo& node;
  MemoryBudget memory;  // what requests and answers of all sessions may hold: MemoryPlan::request_bytes
  MetadataCache metadata;
  size_t requests_in_flight = 0;                             // of all sessions: bounded by kShardRequestsMax
  Event room;                                                // a request ended, an answer left, or a session stops
  uint64_t requests = 0;                                     // served so far
  Bytes node_address;                                        // 4 or 16 bytes
  ExecuteRequest direct = {};                                // scratch, for the session that takes a request
  RowsResult rows = {};                                      // scratch for its result
  size_t strangers = 0;                                      // sessions that are not ready
  std::vector<std::unique_ptr<RequestInFlight>> spare = {};  // to be used again
  std::vector<std::unique_ptr<DirectRequest>> spare_direct = {};
  const TlsServer* tls = nullptr;         // who has to come over TLS; null: nobody
  size_t waiting_for_memory = 0;          // sessions with a large request that is not read yet
  ByteSemaphore* large_memory = nullptr;  // null: `memory` is enough for the largest request
  ShardId shard{0};
  std::function<bool()> is_cut_off = {};                 // from the ring's other nodes
  const std::atomic<bool>* has_stepped_aside = nullptr;  // core/node/upkeep/disk_failover.h
  std::function<std::optional<Identity>(const LoginRequest&)> ticket_holder = {};
  Calls* calls = nullptr;  // null: none are served
  bool is_strict = false;  // ClientState::is_strict
};

class Session {
 public:
  Session(SessionHost& host, std::unique_ptr<Stream> stream);
  Task<void> run();  // until the client or stop() ends it
  void stop();       // no more requests; run() returns once those in flight are answered
  void abandon();    // no more requests, and answers in flight are dropped
  // Ends the connection if it has no request in flight. Otherwise it goes on serving or, with `is_urgent`, takes no more requests.
  // The caller repeats this until run() returns.
  void wind_down(bool is_urgent);
  bool is_stranger() const { return stage_ != Stage::ready && !closing_; }
  void
  check_login();  // roles have changed: ends the session, once what is in flight is answered, where its login no longer holds
  bool is_spare() const;  // belongs to a site that has logged in again since
  void announce(const SchemaChange& change);
  void announce(const RingEvent& event);
  ConnectedClient describe() const;

 private:
  friend DirectRequest;
  enum class Stage : uint8_t { expects_startup, expects_login, ready };

  Task<Status> read_loop();
  void half_close();
  Task<void> linger();
  Result<std::optional<size_t>> receive();
  Task<Status> take_frames();
  void look_ahead();
  void take(const Frame& frame);
  void take_startup(const Frame& frame, BytesView message);
  bool has_certificate();
  void expect_login();
  void take_login(const Frame& frame, BytesView message);
  Task<void> log_in(EnvelopeHeader header, LoginRequest credentials);
  void refuse_login(const EnvelopeHeader& header, const Error& error);
  void be_ready();
  void refuse_plain(const EnvelopeHeader& header);
  void send_to_partner(const EnvelopeHeader& header);
  void take_register(const Frame& frame, BytesView message);
  bool take_directly(const EnvelopeHeader& header, BytesView message);
  void take_fetched(DirectRequest& read, std::optional<BytesView> fragments);
  void answer_failure(const DirectRequest& request, const Error& error);
  Task<void> continue_read(DirectRequest& read);
  Task<Status> wait_for_large_turn();
  RequestContext request_context();
  void end_fetch(DirectRequest& read);
  void answer_directly(const EnvelopeHeader& header, const MetadataWish& metadata);
  void answer_write(DirectRequest& write, const Status& status);
  void end_direct(DirectRequest& write);
  void send_soon();
  void send_with_burst(bool had_answers);  // other answers are in out_, and must not wait
  void end_burst_wait();
  ByteWriter* begin_event(bool wanted);  // null: this client is told nothing
  Task<void> serve(std::unique_ptr<RequestInFlight> request);
  void begin_trace(RequestInFlight& request);
  Status decode(RequestInFlight& request, ErrorContext& errors) const;
  Task<Result<QueryResult>> run_request(RequestInFlight& request);
  Task<Result<QueryResult>> run_call(BytesView message, const RequestContext& context);
  void answer(const RequestInFlight& request, QueryResult result);
  void answer_rows(const MetadataWish* wish, const RowsResult& rows, ByteWriter& out);
  void answer_error(const EnvelopeHeader& header, const Error& error, const ErrorContext& errors,
                    const Trace* trace = nullptr);
  void answer_bad_message(const EnvelopeHeader& header, const Error& error);
  void send_now();
  Task<void> send_rest();
  void all_sent();
  void drop_sent();
  void drop_answers();
  Task<void> send_the_last();
  size_t answer_bytes_max() const;
  bool must_not_read() const;
  Task<void> wait_for_room();
  Task<void> wait_for_memory();
  Task<bool> take_large_memory(Instant deadline);
  Task<void> end_large_request();
  void expect_arrival();
  void note_progress();
  Task<void> watch_for_stall();
  bool others_wait_for_memory() const;
  void refuse_late_request();
  void count_answers();
  void count_site_traffic();
  void note_room();
  std::unique_ptr<RequestInFlight> new_request();

  SessionHost& host_;
  std::unique_ptr<Stream> stream_;
  FrameReader reader_;
  MemoryShare reading_, answers_;
  PeerDeadline arrival_;    // of STARTUP, then of a request that was begun
  PeerDeadline taking_;     // of the next byte of its answers
  uint64_t arriving_ = 0;   // frames_ when it began
  size_t moved_bytes_ = 0;  // in either direction, since progress_at_
  Instant progress_at_;     // of the last byte that moved while memory was held for the client
  Event ended_;
  TaskGroup watching_;
  Bytes out_;
  size_t sent_ = 0;  // of out_
  FrameWriter writer_{out_};
  Stage stage_ = Stage::expects_startup;
  Version version_ = kNewestVersion;
  bool closing_ = false, stopping_ = false, sending_ = false, in_readers_turn_ = false, wants_schema_changes_ = false,
       wants_topology_changes_ = false, wants_status_changes_ = false;
  std::atomic<bool> gone_{false};  // tells requests in flight that nobody waits for them
  ClientState client_;
  std::map<std::string, std::string> options_;
  uint64_t requests_ = 0, frames_ = 0;
  uint32_t fetching_ = 0;    // reads that wait for another shard: answers that are ready leave with the next of them
  size_t frames_ahead_ = 0;  // that look_ahead() has seen, and take() has not
  WriteBursts bursts_;
  bool waits_for_burst_ = false;  // all of out_ is acknowledgements of bursts that are still open
  Event burst_ended_;
  uint64_t counted_traffic_ = 0;
  uint32_t logins_refused_ = 0;
  bool winding_down_ = false, half_closed_ = false;
  bool logging_in_ = false, waits_for_memory_ = false;
  ByteSemaphore::Permit large_memory_;  // for the request that is being read, or for one in flight
  bool reads_large_request_ = false;    // the former
  TaskGroup in_flight_;
};

}  // namespace ringlet::wire
