// The connection: its bytes in, the bounds at which it is not read, its end.
#include "net/cql/session.h"

#include <algorithm>

#include "net/transport/peer_host.h"

namespace ringlet::wire {

constexpr size_t kFewFrames = 4;
constexpr Duration kHalfClosedMax = millis(250);

Session::Session(SessionHost& host, std::unique_ptr<Stream> stream)
    : host_(host),
      stream_(std::move(stream)),
      reading_(&host.memory),
      answers_(&host.memory, MemoryShare::For::answer),
      arrival_(host.env.clock, *stream_, PeerDeadline::Ends::reading),
      taking_(host.env.clock, *stream_, PeerDeadline::Ends::all) {
  reader_.limit_requests((host_.large_memory != nullptr ? host_.large_memory->capacity() : host_.memory.bytes()) / 2);
  const std::string& peer = stream_->peer();
  client_.address = host_of(peer);
  client_.is_strict = host_.is_strict;
  const size_t colon = peer.rfind(':');
  if (colon != std::string::npos)
    client_.port = static_cast<uint16_t>(std::strtoul(peer.c_str() + colon + 1, nullptr, 10));
}

Task<void> Session::run() {
  ++host_.strangers;
  arrival_.set(host_.env.clock.now() + seconds(kStrangerSecondsMax));
  (void)co_await read_loop();  // whatever ended it: the connection is over
  if (stage_ != Stage::ready) --host_.strangers;
  closing_ = true;
  if (!stopping_) gone_ = true;
  co_await arrival_.join();
  reader_ = FrameReader();
  reading_.set(0);
  note_room();
  if (std::exchange(reads_large_request_, false)) large_memory_.release();
  co_await in_flight_.join();
  if (stopping_) co_await send_the_last();
  if (winding_down_) co_await linger();
  co_await taking_.join();
  if (client_.identity.site) count_site_traffic();
  stream_->stop();
  Bytes().swap(out_);
  note_room();
  taking_.clear();
  ended_.notify_all();
  co_await watching_.join();
}

void Session::stop() {
  stopping_ = closing_ = true;
  host_.room.notify_all();
  stream_->end_read();
}

void Session::wind_down(bool is_urgent) {
  const bool has_answered = in_flight_.running() == 0 && out_.empty();
  if (!closing_ && (is_urgent || (has_answered && !reader_.holds_part()))) {
    winding_down_ = stopping_ = closing_ = true;
    host_.room.notify_all();
  }
  if (winding_down_ && has_answered) half_close();
}

void Session::half_close() {
  if (std::exchange(half_closed_, true)) return;
  stream_->end_write();
  taking_.set(host_.env.clock.now() + kHalfClosedMax);
}

// Discards input until the client closes. A closed socket would answer a late request with a reset, and a driver then also fails the
// requests whose responses it has not read yet.
Task<void> Session::linger() {
  half_close();
  Bytes discarded(kIdleOutputBytesMax, '\0');
  while (!gone_ && !taking_.passed() && (co_await stream_->read_some(discarded)).value_or(0) != 0)
    co_await Executor::current()->yield();
}

// Ends the reading side: what runs is finished and answered, nothing new is taken.
void Session::check_login() {
  if (stage_ == Stage::ready && !host_.processor.is_current(client_.identity)) stop();
}

void Session::abandon() {
  closing_ = gone_ = true;
  host_.room.notify_all();
  stream_->stop();
}

Task<Status> Session::read_loop() {
  while (!closing_) {
    CO_TRY_STATUS(co_await take_frames());
    if (reader_.incomplete_bytes() == 0) reading_.set(0);
    // After the other connections' requests of this turn: answers that leave back to back wake a client that has many
    // connections once, not once each.
    if (fetching_ == 0) {
      if (!out_.empty() && !sending_) co_await Executor::current()->yield();
      send_now();
    }
    while (must_not_read() && !closing_) co_await wait_for_room();
    if (closing_) break;
    CO_TRY(auto got, receive());
    if (!got) {
      expect_arrival();
      if (client_.identity.site) [[unlikely]]
        count_site_traffic();
      if (in_flight_.running() == 0 && out_.empty()) {
        reader_.release_idle_memory();
        if (out_.capacity() > kIdleOutputBytesMax) Bytes().swap(out_);
        count_answers();
      }
      CO_TRY_STATUS(co_await stream_->wait_readable());
      CO_TRY(got, receive());
      if (!got) continue;
    }
    if (*got == 0) break;
    moved_bytes_ += *got;
  }
  if (arrival_.passed() && reader_.incomplete_bytes() != 0) refuse_late_request();
  if (!stopping_) co_await send_the_last();  // a refusal or a last answer should still reach the client
  co_return Status{};
}

// Between requests, the connection allocates only as many bytes as have come.
Result<std::optional<size_t>> Session::receive() {
  char arrived[FrameReader::kReadBytes];
  const bool is_in_place = stage_ != Stage::ready || reader_.holds_part() || reader_.bytes_held() >= sizeof arrived;
  auto got = stream_->try_read(is_in_place ? reader_.prepare() : arrived);
  if (const size_t bytes = got ? got->value_or(0) : 0; bytes != 0) {
    if (!is_in_place) std::copy_n(arrived, bytes, reader_.prepare(bytes).data());
    reader_.commit(bytes);
  }
  return got;
}

// --- the bounds at which it is not read ----------------------------------------------------------------------------

size_t Session::answer_bytes_max() const { return std::min(kConnectionBytesMax, host_.memory.bytes() / 8); }

bool Session::must_not_read() const {
  return in_flight_.running() >= kConnectionRequestsMax || out_.size() - sent_ > answer_bytes_max() ||
         host_.requests_in_flight >= kShardRequestsMax ||
         (host_.memory.short_of(host_.memory.bytes() / 4) && (in_flight_.running() != 0 || !out_.empty()));
}

// While this session itself does not read, the client's time to send the rest of a request does not run.
Task<void> Session::wait_for_room() {
  if (stage_ == Stage::ready) arrival_.clear();
  co_await host_.room.wait();
}

Task<void> Session::wait_for_memory() {
  if (host_.large_memory != nullptr && !reads_large_request_ && reader_.incomplete_bytes() > host_.memory.bytes() / 2) {
    send_now();
    // An earlier request of this session may need the turn, too, and would wait for this one.
    while (in_flight_.running() != 0 && !closing_) co_await wait_for_room();
    if (closing_) co_return;
    reading_.set(0);
    note_room();
    arrival_.clear();
    reads_large_request_ = co_await take_large_memory(kNever);  // each holder has a deadline
  }
  const size_t bytes = std::min(request_memory(reader_.incomplete_bytes()), host_.memory.bytes() / 4 * 3);
  waits_for_memory_ = true;
  ++host_.waiting_for_memory;
  while (!reading_.grow_to(bytes) && !closing_) {
    reading_.set(0);  // or two requests that wait could keep each other's memory
    co_await wait_for_room();
  }
  --host_.waiting_for_memory;
  waits_for_memory_ = false;
}

Task<bool> Session::take_large_memory(Instant deadline) {
  auto permit = co_await host_.large_memory->acquire({host_.large_memory->capacity()}, deadline);
  if (!permit) co_return false;
  MUST(!large_memory_);
  large_memory_ = std::move(permit);
  progress_at_ = host_.env.clock.now();
  co_return true;
}

// Sets the time by which the rest of a request must have come, once for each request of which a part is here.
void Session::expect_arrival() {
  if (stage_ != Stage::ready) return;
  if (!reader_.holds_part()) return arrival_.clear();
  stream_->acknowledge_now();
  if (reading_.held() != 0) note_progress();
  if (arrival_.is_set() && arriving_ == frames_) return;
  arriving_ = frames_;
  const auto size_seconds = static_cast<int64_t>(reader_.incomplete_bytes() / kRequestBytesPerSecond);
  arrival_.set(host_.env.clock.now() + seconds(kRequestSecondsMax + size_seconds));
}

// Called before each wait for a client for whom memory is held.
void Session::note_progress() {
  const bool trickles = large_memory_ && watching_.running() != 0 && moved_bytes_ < kRequestBytesPerSecond;
  if (trickles) return;
  moved_bytes_ = 0;
  progress_at_ = host_.env.clock.now();
  if (watching_.running() == 0) watching_.spawn(watch_for_stall());
}

// Lets the deadline of a client that has stalled pass early, once others need the memory that is held for that client.
Task<void> Session::watch_for_stall() {
  const Clock& clock = host_.env.clock;
  for (;;) {
    if (co_await ended_.wait_until(clock.now() + seconds(1))) co_return;
    const bool holds_answers = taking_.is_set() && answers_.held() != 0;
    const bool holds_request = arrival_.is_set() && reading_.held() != 0;
    if (!taking_.is_set() && !holds_request) co_return;  // answers may still grow while none is taken
    if ((holds_answers || holds_request) && clock.now() >= progress_at_ + seconds(kStalledSecondsMax) &&
        others_wait_for_memory())
      (holds_answers ? taking_ : arrival_).set(clock.now());
  }
}

// Reads that wait for memory do not say whose they are: they count as soon as another session has a request under way.
bool Session::others_wait_for_memory() const {
  if (large_memory_ && host_.large_memory->has_waiters()) return true;
  const size_t own_requests = in_flight_.running() - (sending_ && in_flight_.running() != 0 ? 1 : 0);
  return host_.waiting_for_memory > (waits_for_memory_ ? 1 : 0) ||
         (host_.memory.freed().has_waiters() && host_.requests_in_flight > own_requests);
}

void Session::refuse_late_request() {
  EnvelopeHeader header{.version_byte = static_cast<uint8_t>(version_)};
  header.stream = reader_.incomplete_stream();
  const Error error{Errc::protocol,
                    "A request of " + std::to_string(reader_.incomplete_bytes()) +
                        " bytes did not arrive completely in time: closing the connection",
                    {}};
  answer_error(header, error, ErrorContext{});
  writer_.flush();
}

// Counts the output buffer for the memory that all sessions share. A small one is free.
void Session::count_answers() {
  const size_t held = out_.capacity() > kAnswerBytesFree ? out_.capacity() : 0;
  if (held != answers_.held()) answers_.set(held);
}

// Called when memory may have become free: counts the output buffer again and wakes the sessions that wait for memory.
void Session::note_room() {
  count_answers();
  host_.room.notify_all();
}

Task<Status> Session::take_frames() {
  Executor& executor = *Executor::current();
  look_ahead();
  // The other connections of this turn receive first. Their cache misses then overlap, and no system call comes between the executions.
  if (frames_ahead_ != 0 && frames_ahead_ < kFewFrames) co_await executor.yield();
  bursts_.begin();
  while (!closing_) {
    while (must_not_read() && !closing_) {
      send_now();
      if (must_not_read()) co_await wait_for_room();  // sending may have made the room
    }
    const size_t answered_bytes = out_.size();
    switch (reader_.next()) {
      case FrameReader::Next::more_bytes:
        co_return Status{};
      case FrameReader::Next::large:
        co_await wait_for_memory();
        continue;
      case FrameReader::Next::frame:
        in_readers_turn_ = true;
        take(reader_.frame());
        in_readers_turn_ = false;
        count_answers();
        if (frames_ahead_ <= 1)
          look_ahead();
        else
          --frames_ahead_;
        break;
      case FrameReader::Next::bad:
        writer_.write_refusal(reader_.bad());
        if (reader_.bad().close) {
          closing_ = true;
          send_now();
        }
        break;
    }
    if (out_.size() != answered_bytes) end_burst_wait();
    if (reads_large_request_) [[unlikely]] {  // the frame was refused, or was no statement
      reads_large_request_ = false;
      large_memory_.release();
    }
    if ((++frames_ & 15) == 0 && executor.turn_is_over()) {
      send_now();
      co_await executor.yield();
    }
  }
  co_return Status{};
}

ConnectedClient Session::describe() const {
  ConnectedClient client;
  client.address = client_.address;
  client.port = client_.port;
  client.options = options_;
  client.stage = stage_ == Stage::ready ? "ready" : stage_ == Stage::expects_login ? "authenticating" : "established";
  client.keyspace = client_.keyspace;
  client.user = client_.identity.name;
  client.protocol_version = client_.protocol_version;
  client.requests = requests_;
  if (const TlsFacts* tls = stream_->tls()) {
    client.tls_version = tls->version;
    client.tls_cipher = tls->cipher;
  }
  return client;
}

}  // namespace ringlet::wire
