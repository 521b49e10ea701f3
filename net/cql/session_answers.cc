// What a session answers, and how the bytes leave: those of one turn together, the rest as the socket takes them.
#include <algorithm>

#include "net/cql/inet.h"
#include "net/cql/response.h"
#include "net/cql/session.h"

namespace ringlet::wire {

constexpr size_t kWarningsMax = 100;       // a batch may have one for each of its rows
constexpr size_t kSentAtOnce = 64u << 10;  // of a large response, so that sending it is long work in slices

void Session::answer(const RequestInFlight& request, QueryResult result) {
  ResponseHead with_warnings = ResponseHead{version_, Opcode::result, request.header.stream};
  const auto* call = std::get_if<CallResult>(&result.body);
  if (call != nullptr) with_warnings.opcode = Opcode::call;
  with_warnings.warnings = std::span(result.warnings).first(std::min(result.warnings.size(), kWarningsMax));
  if (request.trace) [[unlikely]]
    with_warnings.trace = request.trace->session();
  ByteWriter& out = writer_.begin(with_warnings);
  const MetadataWish wish{request.execute.result_metadata_id, request.execute.skip_metadata};
  if (const auto* rows = std::get_if<RowsResult>(&result.body))
    answer_rows(request.header.opcode() == Opcode::execute ? &wish : nullptr, *rows, out);
  else if (call != nullptr)
    out.bytes(call->payload);
  else if (const auto* keyspace = std::get_if<SetKeyspaceResult>(&result.body))
    write_set_keyspace(keyspace->keyspace, out);
  else if (const auto* change = std::get_if<SchemaChange>(&result.body))
    write_schema_change_result(*change, version_, out);
  else if (const auto* prepared = std::get_if<PreparedResult>(&result.body)) {
    EncodedColumns own;
    write_prepared(*prepared, encode_columns(prepared->binds, version_),
                   host_.metadata.columns(prepared->result, version_, own), version_, out);
  } else
    write_void(out);
  writer_.end();
}

void Session::answer_rows(const MetadataWish* wish, const RowsResult& rows, ByteWriter& out) {
  EncodedColumns own;
  RowsMetadata metadata{host_.metadata.columns(rows.metadata, version_, own)};
  if (wish != nullptr && !rows.metadata_may_vary) {
    metadata.changed = version_ == Version::v5 && wish->known_id != rows.metadata->id;
    metadata.skip = wish->skip && !metadata.changed && !(version_ != Version::v5 && rows.metadata_renewed);
  }
  write_rows(rows, metadata, out);
}

void Session::answer_error(const EnvelopeHeader& header, const Error& error, const ErrorContext& errors,
                           const Trace* trace) {
  ResponseHead reply = ResponseHead{stage_ == Stage::ready ? version_ : header.version(), Opcode::error, header.stream};
  if (trace != nullptr) reply.trace = trace->session();
  ByteWriter& out = writer_.begin(reply);
  ErrorReply body = error_reply(error, errors);
  if (host_.is_cut_off && host_.is_cut_off()) send_elsewhere(body);
  write_error(body, stage_ == Stage::ready ? version_ : header.version(), out);
  writer_.end();
}

// Drivers retry this error on another node, whatever the statement, because it was not executed.
void Session::send_to_partner(const EnvelopeHeader& header) {
  ErrorReply reply;
  reply.code = ErrorCode::is_bootstrapping;
  reply.message = "This node serves no requests because its disk fails or hangs: use the other data node";
  write_error(reply, version_, writer_.begin(ResponseHead{version_, Opcode::error, header.stream}));
  writer_.end();
}

void Session::answer_bad_message(const EnvelopeHeader& header, const Error& error) {
  answer_error(header, error, ErrorContext{});
  if (reader_.note_bad_message()) closing_ = true;
}

ByteWriter* Session::begin_event(bool wanted) {
  if (!wanted || closing_) return nullptr;
  if (out_.size() - sent_ > answer_bytes_max()) {  // the client does not read
    abandon();
    return nullptr;
  }
  return &writer_.begin(ResponseHead{version_, Opcode::event, kEventStream});
}

void Session::announce(const SchemaChange& change) {
  ByteWriter* out = begin_event(wants_schema_changes_ && !host_.processor.is_limited(client_.identity));
  if (out == nullptr) return;
  write_schema_change_event(change, version_, *out);
  writer_.end();
  send_soon();
}

void Session::announce(const RingEvent& event) {
  using What = RingEvent::What;
  const bool is_status = event.what == What::up || event.what == What::down;
  ByteWriter* out = begin_event(is_status ? wants_status_changes_ : wants_topology_changes_);
  if (out == nullptr) return;
  const Bytes address = address_bytes(event.address);
  if (is_status)
    write_status_event(event.what == What::up ? StatusVerb::up : StatusVerb::down, address, event.cql_port, *out);
  else if (event.what == What::moved)
    write_topology_event(TopologyVerb::moved_node, address, event.cql_port, *out);
  else
    write_topology_event(event.what == What::came ? TopologyVerb::new_node : TopologyVerb::removed_node, address,
                         event.cql_port, *out);
  writer_.end();
  send_soon();
}

void Session::answer_failure(const DirectRequest& request, const Error& error) {
  ErrorContext errors;
  errors.node_address = host_.node_address;
  errors.consistency = request.consistency;
  errors.is_write = request.kind != StatementKind::select;
  answer_error(request.header, error, errors);
  host_.processor.count_failed(request, error);
}

void Session::answer_write(DirectRequest& write, const Status& status) {
  const bool had_answers = !out_.empty();
  if (status) {
    write_void(writer_.begin(ResponseHead{version_, Opcode::result, write.header.stream}));
    writer_.end();
  } else {
    answer_failure(write, status.error());
  }
  bursts_.leave(write.burst) || !status ? send_soon() : send_with_burst(had_answers);
  end_direct(write);
  note_room();
}

// Sends an answer that was ready only after the reader's turn, which would have sent it.
void Session::send_soon() {
  end_burst_wait();
  if (sending_ || in_readers_turn_) return;
  sending_ = true;
  in_flight_.spawn(send_rest());
}

void Session::send_with_burst(bool had_answers) {
  if (sending_ || in_readers_turn_) return;
  sending_ = true;
  waits_for_burst_ = !had_answers;
  in_flight_.spawn(send_rest());
}

void Session::end_burst_wait() {
  if (std::exchange(waits_for_burst_, false)) burst_ended_.notify_all();
}

void Session::send_now() {
  if (sending_ || out_.empty()) return;
  writer_.flush();
  const auto taken = stream_->try_write(BytesView(out_).substr(sent_));
  if (!taken) {
    closing_ = gone_ = true;
    return;
  }
  sent_ += *taken;
  if (sent_ == out_.size()) return all_sent();
  drop_sent();
  count_answers();
  sending_ = true;
  in_flight_.spawn(send_rest());
}

void Session::all_sent() {
  out_.clear();
  sent_ = 0;
  taking_.clear();
  if (out_.capacity() > kOutputKeptBytesMax) Bytes().swap(out_);
  if (answers_.held() != 0) note_room();
}

// A client that always has answers to come never empties the buffer: what it has taken makes room for what follows.
// REQUIRES: the writer has flushed.
void Session::drop_sent() {
  if (sent_ < kOutputKeptBytesMax || sent_ < out_.size() / 2) return;
  out_.erase(0, sent_);
  sent_ = 0;
}

// The stream has failed. Frees the answers at once: requests in flight may take seconds to end, and others need the memory.
void Session::drop_answers() {
  closing_ = gone_ = true;
  writer_.flush();
  all_sent();
}

Task<void> Session::send_the_last() {
  if (sending_ || out_.empty()) co_return;
  sending_ = true;
  co_await send_rest();
}

// Sends all output: first lets this turn's other answers join it, then waits for the socket as often as needed.
Task<void> Session::send_rest() {
  co_await Executor::current()->yield();
  if (waits_for_burst_) (void)co_await burst_ended_.wait_until(host_.env.clock.now() + kBurstWaitMax);
  waits_for_burst_ = false;
  for (;;) {
    writer_.flush();
    if (out_.empty()) break;
    const auto taken = stream_->try_write(BytesView(out_).substr(sent_, kSentAtOnce));
    if (!taken) {
      drop_answers();
      break;
    }
    sent_ += *taken;
    moved_bytes_ += *taken;
    if (sent_ == out_.size()) {
      all_sent();
      break;
    }
    drop_sent();
    if (*taken > 0) note_room();
    count_answers();
    if (*taken == kSentAtOnce) {
      taking_.clear();
      co_await Executor::current()->yield_if_due();
      continue;
    }
    if (*taken > 0 || !taking_.is_set()) {
      taking_.set(host_.env.clock.now() + seconds(kAnswerSecondsMax));
      note_progress();
    }
    if (!co_await stream_->wait_writable()) {
      drop_answers();
      break;
    }
    co_await Executor::current()->yield_if_due();
  }
  sending_ = false;
  note_room();
  if (closing_ && !stopping_) stream_->stop();  // the reader may be waiting for a peer that is gone
}

}  // namespace ringlet::wire
