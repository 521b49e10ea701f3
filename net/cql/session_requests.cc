// What a session does with a frame: the short way, a task of its own, or a refusal.
#include <algorithm>

#include "core/base/answer_too_large.h"
#include "core/node/calls.h"
#include "net/cql/response.h"
#include "net/cql/session.h"

namespace ringlet::wire {
namespace {

constexpr Duration kRequestTimeout = seconds(10);
constexpr size_t kBatchValuesFree = 1000, kBatchValueBytes = 4 * sizeof(BoundValue);
constexpr size_t kSpareRequestsMax = 64, kSpareBytesMax = 16u << 10, kSpareKeyBytesMax = 512;

ringlet::BatchRequest::Kind kind_of(BatchRequest::Kind kind) { return static_cast<ringlet::BatchRequest::Kind>(kind); }

}  // namespace

void Session::look_ahead() {
  constexpr size_t kFramesAhead = 16, kHintBytesMax = 1024;
  BytesView executions[kFramesAhead];
  frames_ahead_ = reader_.peek(executions);
  BytesView useless;  // how the executions of a statement begin that needs no hints
  ExecuteRequest& request = host_.direct;
  for (const BytesView body : std::span(executions, frames_ahead_)) {
    if (body.empty() || body.size() > kHintBytesMax || (!useless.empty() && body.starts_with(useless))) continue;
    if (decode_execute(version_, body, request) && !host_.processor.expect(request.id, request.options.values))
      useless = body.substr(0, sizeof(uint16_t) + request.id.size());
  }
}

void Session::take(const Frame& frame) {
  ++requests_;
  ++host_.requests;
  const auto message = message_of(frame);
  if (!message) return answer_bad_message(frame.header, message.error());
  const size_t message_bytes = message->size();
  const Opcode opcode = frame.header.opcode();
  if (stage_ == Stage::expects_login) return take_login(frame, *message);
  if (opcode == Opcode::options) {
    reader_.note_good_message();
    ByteWriter& out = writer_.begin(ResponseHead{frame.header.version(), Opcode::supported, frame.header.stream});
    // Drivers that learn of shards add USING TIMEOUT to their own queries, which a strict node rejects.
    write_supported(kCqlVersion, host_.shard, host_.is_strict ? uint16_t{1} : host_.node.shards, out,
                    host_.calls != nullptr && host_.calls->are_offered(),
                    host_.calls != nullptr && host_.calls->offers_progress());
    return writer_.end();
  }
  if (stage_ == Stage::expects_startup) {
    if (opcode == Opcode::startup) return take_startup(frame, *message);
    const Error error{Errc::protocol,
                      std::string("Unexpected message ") + opcode_name(opcode) + ", expecting STARTUP or OPTIONS",
                      {}};
    return answer_bad_message(frame.header, error);
  }
  if (host_.has_stepped_aside != nullptr && host_.has_stepped_aside->load(std::memory_order_relaxed) &&
      opcode != Opcode::register_events) [[unlikely]]
    return send_to_partner(frame.header);
  if (opcode == Opcode::execute && take_directly(frame.header, *message)) return;
  switch (opcode) {
    case Opcode::register_events:
      return take_register(frame, *message);
    case Opcode::query:
    case Opcode::prepare:
    case Opcode::execute:
    case Opcode::call:
    case Opcode::batch: {
      auto request = new_request();
      request->header = frame.header;
      request->has_large_memory = std::exchange(reads_large_request_, false);
      request->message = reader_.hand_over(*message, request->held);
      if (message_bytes > kLargeRequestBytes) reading_.set(0);  // charged anew below
      request->charged = request_memory(request->message.size());
      host_.memory.take_anyway(request->charged);
      return in_flight_.spawn(serve(std::move(request)));
    }
    default: {
      const Error error{
          Errc::protocol, std::string("Unexpected message ") + opcode_name(opcode) + " on a ready connection", {}};
      return answer_bad_message(frame.header, error);
    }
  }
}

// Executes a prepared statement without a coroutine. False: anything about the request is unusual or wrong, and nothing
// was answered; a task of its own carries it out, or says what is wrong.
bool Session::take_directly(const EnvelopeHeader& header, BytesView message) {
  if ((header.flags & flag::kTracing) != 0 || message.size() > kLargeRequestBytes) return false;
  ExecuteRequest& request = host_.direct;
  if (!decode_execute(version_, message, request)) return false;
  if (host_.spare_direct.empty()) host_.spare_direct.push_back(std::make_unique<DirectRequest>());
  std::unique_ptr<DirectRequest> write = std::move(host_.spare_direct.back());
  host_.spare_direct.pop_back();
  write->session = this;
  write->header = header;
  write->consistency = request.options.consistency;
  in_flight_.enter();
  ++host_.requests_in_flight;
  write->charged = request_memory(message.size());
  host_.memory.take_anyway(write->charged);
  write->burst = bursts_.enter();
  DirectRequest* waiting = write.release();
  const auto how = host_.processor.execute_directly(request.id, request.options, client_, *waiting, host_.rows);
  if (how != QueryProcessor::Direct::declined) reader_.note_good_message();
  if (how == QueryProcessor::Direct::entered) {
    if (!host_.spare_direct.empty()) {  // the next one was last used before a sync
      __builtin_prefetch(&host_.spare_direct.back()->kind);
      __builtin_prefetch(&host_.spare_direct.back()->header);
    }
    return true;
  }
  (void)bursts_.leave(waiting->burst);
  if (how == QueryProcessor::Direct::fetching || how == QueryProcessor::Direct::blocked) {
    waiting->metadata_id = request.result_metadata_id;
    waiting->metadata = {waiting->metadata_id, request.skip_metadata};
    if (waiting->waits_for_shard) ++fetching_;
    if (how == QueryProcessor::Direct::blocked) in_flight_.spawn(continue_read(*waiting));
    return true;
  }
  const bool has_rows = how == QueryProcessor::Direct::rows;
  if (has_rows) answer_directly(header, {request.result_metadata_id, request.skip_metadata});
  end_direct(*waiting);
  return has_rows;
}

void Session::answer_directly(const EnvelopeHeader& header, const MetadataWish& metadata) {
  answer_rows(&metadata, host_.rows, writer_.begin(ResponseHead{version_, Opcode::result, header.stream}));
  writer_.end();
}

void Session::take_fetched(DirectRequest& read, std::optional<BytesView> fragments) {
  if (!fragments || !host_.processor.finish_read(read, *fragments, client_, host_.rows)) {
    if (std::exchange(read.waits_for_shard, false)) --fetching_;
    if (!out_.empty()) send_soon();
    return in_flight_.spawn(continue_read(read));
  }
  answer_directly(read.header, read.metadata);
  end_fetch(read);
}

Task<Status> Session::wait_for_large_turn() {
  note_room();  // the holder may be waiting for the memory that the first attempt has freed
  if (co_await take_large_memory(host_.env.clock.now() + kRequestTimeout)) co_return Status{};
  co_return fail(Errc::overloaded, "timed out waiting for earlier large requests: try again later");
}

Task<void> Session::continue_read(DirectRequest& read) {
  RequestContext context = request_context();
  std::optional<MemoryBudget> large_memory;
  Result<QueryResult> result = co_await host_.processor.continue_read(read, client_, context);
  if (!result && is_answer_too_large(result.error()) && host_.large_memory != nullptr) {
    if (const Status turn = co_await wait_for_large_turn(); turn) {
      context.deadline = request_context().deadline;
      context.memory = &large_memory.emplace(host_.large_memory->capacity());
      result = co_await host_.processor.continue_read(read, client_, context);
    } else {
      result = fail(turn.error());
    }
  }
  if (result) {
    const RowsResult rows = std::get<RowsResult>(std::move(result->body));
    ResponseHead head{version_, Opcode::result, read.header.stream};
    head.warnings = result->warnings;
    answer_rows(&read.metadata, rows, writer_.begin(head));
    writer_.end();
  } else {
    ErrorContext errors;
    errors.node_address = host_.node_address;
    errors.consistency = read.consistency;
    answer_error(read.header, result.error(), errors);
  }
  end_fetch(read);
  if (large_memory) [[unlikely]]
    co_await end_large_request();
}

void Session::end_fetch(DirectRequest& read) {
  if (std::exchange(read.waits_for_shard, false)) --fetching_;
  read.read.reset();
  if (read.metadata_id.size() + read.key.size() > kSpareKeyBytesMax) {
    Bytes().swap(read.metadata_id);
    Bytes().swap(read.key);
  }
  if (!out_.empty()) send_soon();
  end_direct(read);
  note_room();
}

void DirectRequest::fetched(std::optional<BytesView> found) { session->take_fetched(*this, found); }

void DirectRequest::timed_out(Error error) {
  session->answer_failure(*this, error);
  session->end_fetch(*this);
}

void DirectRequest::written(const Status& status) { session->answer_write(*this, status); }

void Session::end_direct(DirectRequest& write) {
  host_.spare_direct.emplace_back(&write);
  --host_.requests_in_flight;
  host_.memory.give_back(write.charged);
  in_flight_.leave();
}

void Session::take_startup(const Frame& frame, BytesView message) {
  StartupRequest startup;
  const Version version = frame.header.version();
  if (const Status status = decode_startup(message, startup); !status)
    return answer_bad_message(frame.header, status.error());
  if (host_.tls != nullptr && host_.tls->refuses(*stream_)) return refuse_plain(frame.header);
  const auto compression = choose_compression(version, startup);
  if (!compression) return answer_bad_message(frame.header, compression.error());
  reader_.note_good_message();
  version_ = version;
  client_.protocol_version = static_cast<uint8_t>(version);
  for (const auto& [key, value] : startup.options)
    if (options_.size() < kClientOptionsMax && key.size() + value.size() <= kClientOptionBytesMax)
      options_[std::string(key)] = std::string(value);
  const auto clock = options_.find("RINGLET_CLOCK");
  client_.clock.has_node_time = clock != options_.end() && clock->second == "node";
  const bool login = host_.processor.wants_login() && !has_certificate();
  ByteWriter& out =
      writer_.begin(ResponseHead{version, login ? Opcode::authenticate : Opcode::ready, frame.header.stream});
  if (login) write_authenticate(kPasswordAuthenticator, out);
  writer_.end();
  reader_.start(version, *compression);
  writer_.start(version, *compression);
  if (login)
    expect_login();
  else
    be_ready();
}

void Session::be_ready() {
  reader_.ready();
  stage_ = Stage::ready;
  --host_.strangers;
  arrival_.clear();
}

void Session::refuse_plain(const EnvelopeHeader& header) {
  const Error error{Errc::bad_credentials,
                    "This node requires TLS for remote clients: enable TLS in the driver and configure it to trust the "
                    "node's certs/ca.pem",
                    {}};
  answer_error(header, error, ErrorContext{});
  closing_ = true;
}

void Session::take_register(const Frame& frame, BytesView message) {
  RegisterRequest request;
  if (const Status status = decode_register(message, request); !status)
    return answer_bad_message(frame.header, status.error());
  reader_.note_good_message();
  wants_schema_changes_ |= request.schema_changes && !client_.identity.site;  // they name other people's tables
  wants_topology_changes_ |= request.topology_changes;
  wants_status_changes_ |= request.status_changes;
  writer_.begin(ResponseHead{version_, Opcode::ready, frame.header.stream});
  writer_.end();
}

std::unique_ptr<RequestInFlight> Session::new_request() {
  if (host_.spare.empty()) return std::make_unique<RequestInFlight>();
  auto request = std::move(host_.spare.back());
  host_.spare.pop_back();
  return request;
}

Task<void> Session::serve(std::unique_ptr<RequestInFlight> request) {
  ++host_.requests_in_flight;
  ErrorContext errors;
  errors.node_address = host_.node_address;
  if (request->header.tracing() && !client_.identity.site) [[unlikely]]
    begin_trace(*request);
  if (const Status sound = decode(*request, errors); !sound) {
    answer_bad_message(request->header, sound.error());
  } else {
    reader_.note_good_message();
    auto result = co_await run_request(*request);
    if (!result && is_answer_too_large(result.error()) && host_.large_memory != nullptr && !request->has_large_memory) {
      const Status turn = co_await wait_for_large_turn();
      request->has_large_memory = turn.has_value();
      if (request->has_large_memory)
        result = co_await run_request(*request);
      else
        result = fail(turn.error());
    }
    if (result)
      answer(*request, *std::move(result));
    else
      answer_error(request->header, result.error(), errors, request->trace.get());
  }
  if (request->trace) [[unlikely]]
    host_.processor.end_trace(std::move(request->trace));
  const size_t charged = request->charged;
  const bool has_large_memory = std::exchange(request->has_large_memory, false);
  if (host_.spare.size() < kSpareRequestsMax && charged <= kSpareBytesMax) host_.spare.push_back(std::move(request));
  request.reset();
  --host_.requests_in_flight;
  host_.memory.give_back(charged);
  note_room();
  send_soon();
  if (has_large_memory) [[unlikely]]
    co_await end_large_request();
}

// Keeps the node's turn until the answer has left. A client that takes its answer too slowly is closed.
Task<void> Session::end_large_request() {
  const auto size_seconds = static_cast<int64_t>(out_.size() / kRequestBytesPerSecond);
  const Instant deadline = host_.env.clock.now() + seconds(kRequestSecondsMax + size_seconds);
  while (out_.size() - sent_ > answer_bytes_max() && !gone_)
    if (!co_await host_.room.wait_until(deadline)) abandon();
  large_memory_.release();
  note_room();
}

void Session::begin_trace(RequestInFlight& request) {
  request.trace = host_.processor.begin_trace(client_);
  if (!request.trace) return;
  switch (request.header.opcode()) {
    case Opcode::prepare:
      return request.trace->request("Preparing CQL3 query");
    case Opcode::execute:
      return request.trace->request("Execute CQL3 prepared query");
    case Opcode::batch:
      return request.trace->request("Execute batch of CQL3 queries");
    default:
      return request.trace->request("Execute CQL3 query");
  }
}

Status Session::decode(RequestInFlight& request, ErrorContext& errors) const {
  switch (request.header.opcode()) {
    case Opcode::query:
      TRY_STATUS(decode_query(version_, request.message, request.query));
      errors.consistency = request.query.options.consistency;
      return {};
    case Opcode::execute:
      TRY_STATUS(decode_execute(version_, request.message, request.execute));
      errors.consistency = request.execute.options.consistency;
      return {};
    case Opcode::prepare:
      return decode_prepare(version_, request.message, request.prepare);
    case Opcode::call:
      if (host_.calls == nullptr || request.message.empty()) return fail(Errc::protocol, "Invalid CALL message");
      return {};
    default:
      TRY_STATUS(decode_batch(version_, request.message, request.batch));
      errors.consistency = request.batch.options.consistency;
      return {};
  }
}

RequestContext Session::request_context() {
  RequestContext context{host_.env.clock};
  context.deadline = host_.env.clock.now() + kRequestTimeout;
  context.cancelled = &gone_;
  context.memory = &host_.memory;
  return context;
}

Task<Result<QueryResult>> Session::run_call(BytesView message, const RequestContext& context) {
  const Call call{message.substr(1), client_, host_.shard, context};
  CO_TRY(Bytes payload, co_await host_.calls->answer(static_cast<CallKind>(message[0]), call));
  co_return QueryResult{CallResult{std::move(payload)}, {}};
}

Task<Result<QueryResult>> Session::run_request(RequestInFlight& request) {
  RequestContext context = request_context();
  std::optional<MemoryBudget> own_memory;
  if (request.has_large_memory) context.memory = &own_memory.emplace(host_.large_memory->capacity());
  context.trace = request.trace.get();
  switch (request.header.opcode()) {
    case Opcode::query:
      co_return co_await host_.processor.query(request.query.query, request.query.options, client_, context);
    case Opcode::execute:
      co_return co_await host_.processor.execute(request.execute.id, request.execute.options, client_, context);
    case Opcode::prepare:
      co_return co_await host_.processor.prepare(request.prepare.query, request.prepare.keyspace, client_, context);
    case Opcode::call:
      co_return co_await run_call(request.message, context);
    default: {
      // A value is listed in several places on its way, which takes much more memory than a null takes on the wire.
      MemoryShare values_held(context.memory);
      const size_t value_count = request.batch.values.size();
      if (value_count > kBatchValuesFree && !values_held.grow_to(value_count * kBatchValueBytes))
        co_return fail(
            Errc::overloaded,
            "a batch of " + std::to_string(value_count) +
                " values needs more request memory than is available: send smaller batches, or try again later");
      ringlet::BatchRequest& batch = request.batch_request;
      batch.kind = kind_of(request.batch.kind);
      batch.options = request.batch.options;
      batch.statements.clear();
      for (const BatchStatement& statement : request.batch.statements) {
        const auto values = request.batch.values_of(statement);
        batch.statements.push_back({statement.query_or_id, statement.prepared, {values.begin(), values.end()}});
      }
      co_return co_await host_.processor.batch(batch, client_, context);
    }
  }
}

}  // namespace ringlet::wire
