// Cuts the connection's bytes into requests: bare envelopes, or envelopes inside of v5's segments. Every length is
// judged when its header is there; one that cannot be believed ends the connection after an answer.
#include "net/cql/frame_reader.h"

#include <algorithm>

#include "core/base/must.h"
#include "net/cql/compression.h"

namespace ringlet::wire {
namespace {

constexpr size_t kPassedOverBytesMax = 256u << 20;  // no driver sends more in one request

}  // namespace

// --- the buffer ------------------------------------------------------------------------------------------------------

std::span<char> FrameReader::prepare(size_t read_bytes) {
  MUST(read_bytes > 0 && packed_.empty());
  if (begin_ > 0 && end_ - begin_ < kReadBytes && buffer_.size() > 2 * kLargeRequestBytes) {
    Bytes(pending()).swap(buffer_);  // frees the room that a large request took
    end_ = buffer_.size();
    begin_ = 0;
  } else if (begin_ > 0) {
    std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
    end_ -= begin_;
    begin_ = 0;
  }
  // A whole unit always fits below the bound (its length was judged), so a full buffer means next() was not called.
  const size_t bound = bytes_max() + (ready_ ? read_bytes : 0);
  MUST(end_ < bound);
  const size_t whole = incomplete_bytes_ > sliced_bytes_ ? incomplete_bytes_ : 0;  // of a bare envelope
  // Room beyond the end of a large request would cost a copy of it.
  const bool ends_with_request = whole > 2 * kLargeRequestBytes && whole > end_;
  const size_t wanted = std::min({end_ + read_bytes, bound, ends_with_request ? whole : bound});
  if (buffer_.size() < wanted)
    resize_for_overwrite(buffer_, std::min(bound, std::max({wanted, whole, whole == 0 ? buffer_.size() * 2 : 0})));
  return {buffer_.data() + end_, std::min(buffer_.size(), bound) - end_};
}

void FrameReader::commit(size_t bytes) {
  MUST(bytes <= buffer_.size() - end_);
  if (!closing_) end_ += bytes;
}

// Swapped, not assigned: an assigned empty string would keep the buffer.
void FrameReader::release_idle_memory() {
  if (!packed_.empty()) return;
  if (begin_ == end_ || (incomplete_bytes_ <= kReadBytes && end_ - begin_ < kReadBytes / 4)) {
    Bytes(pending()).swap(buffer_);
    end_ -= begin_;
    begin_ = 0;
  }
  Bytes().swap(unpacked_);
  if (sliced_bytes_ == 0) Bytes().swap(sliced_);
}

void FrameReader::limit_requests(size_t bytes) { request_bytes_max_ = std::min(bytes, kFrameBytesMax); }

BytesView FrameReader::hand_over(BytesView message, Bytes& into) {
  const auto holds = [message](const Bytes& buffer) {
    return message.data() >= buffer.data() && message.data() < buffer.data() + buffer.size();
  };
  Bytes* holder = nullptr;  // a buffer that holds this message and nothing else
  if (message.size() > kLargeRequestBytes && packed_.empty()) {
    if (begin_ == end_ && holds(buffer_))
      holder = &buffer_;
    else if (holds(unpacked_))
      holder = &unpacked_;
    else if (sliced_delivered_ && holds(sliced_))
      holder = &sliced_;
  }
  if (holder == nullptr) {
    into.assign(message);
    return into;
  }
  Bytes().swap(into);
  into.swap(*holder);  // a large string keeps its place in memory: `message` still views it
  if (holder == &buffer_) begin_ = end_ = 0;
  return message;
}

size_t FrameReader::peek(std::span<BytesView> executions) const {
  if (!ready_ || sliced_bytes_ != 0 || passed_over_bytes_ != 0) return 0;
  BytesView envelopes = in_segments() ? packed_ : pending();
  BytesView segments = in_segments() && compression_ == Compression::none ? pending() : BytesView{};
  const size_t head_bytes = segment_header_bytes(Compression::none);
  size_t count = 0;
  for (; count < executions.size(); ++count) {
    if (envelopes.empty() && segments.size() > head_bytes) {
      envelopes = segments.substr(head_bytes, load_little<uint32_t>(segments.data()) & kSegmentPayloadMax);
      segments.remove_prefix(std::min(segments.size(), head_bytes + envelopes.size() + kSegmentTrailerBytes));
    }
    if (envelopes.size() < kEnvelopeHeaderBytes) break;
    const EnvelopeHeader header = decode_header(envelopes.data());
    envelopes.remove_prefix(kEnvelopeHeaderBytes);
    if (header.body_bytes > envelopes.size()) break;
    const bool is_plain = header.opcode() == Opcode::execute && header.flags == 0;
    executions[count] = envelopes.substr(0, is_plain ? header.body_bytes : 0);
    envelopes.remove_prefix(header.body_bytes);
  }
  return count;
}

// --- what the session decides ----------------------------------------------------------------------------------------

void FrameReader::start(Version version, Compression compression) {
  MUST(!started_);
  version_ = version;
  compression_ = compression;
  started_ = true;
}

void FrameReader::ready() {
  MUST(started_);
  ready_ = true;
}

bool FrameReader::note_bad_message() {
  if (++bad_messages_in_row_ > kBadMessagesInRowMax) closing_ = true;
  return closing_;
}

// --- bare envelopes --------------------------------------------------------------------------------------------------

FrameReader::Next FrameReader::next() {
  if (sliced_delivered_) {
    sliced_.clear();
    sliced_delivered_ = false;
  }
  incomplete_bytes_ = sliced_bytes_;
  if (closing_) {
    begin_ = end_;
    packed_ = {};
    return Next::more_bytes;
  }
  if (!in_segments()) pass_over();
  return in_segments() ? next_in_segments() : next_bare();
}

FrameReader::Next FrameReader::announce(size_t whole_bytes) {
  incomplete_bytes_ = whole_bytes;
  if (announced_ || !ready_ || whole_bytes <= kSmallFrameBytesMax) return Next::more_bytes;
  announced_ = true;
  return Next::large;
}

FrameReader::Next FrameReader::next_bare() {
  const BytesView bytes = pending();
  if (bytes.empty()) return Next::more_bytes;
  if (!check_version(static_cast<uint8_t>(bytes[0]))) return refuse_version(bytes);
  if (bytes.size() < kEnvelopeHeaderBytes) return Next::more_bytes;
  const EnvelopeHeader header = decode_header(bytes.data());
  if (auto fits = check_body_bytes(header, body_bytes_max()); !fits) {
    begin_ += kEnvelopeHeaderBytes;
    return refuse_large(fits.error(), header, 0);
  }
  incomplete_stream_ = header.stream;
  const size_t whole_bytes = kEnvelopeHeaderBytes + header.body_bytes;
  if ((header.flags & flag::kCompression) != 0 && compression_ != Compression::none &&
      header.body_bytes >= kDeclaredLengthBytes) {
    // A request is announced once, before its body is read: here with the larger of its sizes.
    if (bytes.size() < kEnvelopeHeaderBytes + kDeclaredLengthBytes) return Next::more_bytes;
    const size_t unpacked_bytes = declared_length(compression_, bytes.substr(kEnvelopeHeaderBytes));
    if (unpacked_bytes <= body_bytes_max() && announce(std::max(unpacked_bytes, whole_bytes)) == Next::large)
      return Next::large;
    incomplete_bytes_ = 0;
  }
  if (bytes.size() < whole_bytes) return announce(whole_bytes);
  begin_ += whole_bytes;
  return deliver(header, bytes.substr(kEnvelopeHeaderBytes, header.body_bytes));
}

FrameReader::Next FrameReader::deliver(const EnvelopeHeader& header, BytesView body) {
  if (!in_segments()) announced_ = false;
  if (started_)
    if (auto same = check_same_version(header.version(), version_); !same) return refuse(same.error(), header);
  if (auto request = check_request(header); !request) return refuse(request.error(), header);
  if ((header.flags & flag::kCompression) && header.version() != Version::v5) {  // v5 compresses segments, not bodies
    if (compression_ == Compression::none)
      return refuse({Errc::protocol, "Compressed body, but STARTUP agreed on no compression", {}}, header);
    const auto decompress = compression_ == Compression::snappy ? decompress_snappy_body : decompress_body;
    if (auto plain = decompress(body, body_bytes_max(), unpacked_); !plain) return refuse(plain.error(), header);
    body = unpacked_;
  }
  frame_ = {header, body};
  return Next::frame;
}

// --- v5 segments -----------------------------------------------------------------------------------------------------

FrameReader::Next FrameReader::next_in_segments() {
  for (;;) {
    const Next found = packed_.empty() ? next_segment() : next_packed();
    if (found != Next::more_bytes || packed_.empty()) return found;
  }
}

// Unpacks one segment. more_bytes with packed_ not empty means: go on with its envelopes.
FrameReader::Next FrameReader::next_segment() {
  for (;;) {
    const BytesView bytes = pending();
    const size_t header_bytes = segment_header_bytes(compression_);
    if (bytes.size() < header_bytes) return Next::more_bytes;
    const auto segment = decode_segment_header(bytes.data(), compression_);
    if (!segment) return refuse_and_close(segment.error(), {});
    const size_t whole_bytes = header_bytes + segment->wire_bytes + kSegmentTrailerBytes;
    if (!ready_ && (whole_bytes > bytes_max() || segment->uncompressed_bytes > bytes_max()))
      return refuse_and_close({Errc::protocol, "Segment too large before authentication", {}}, {});
    if (sliced_bytes_ == 0) {
      const Next large = announce(std::max<size_t>(whole_bytes, segment->uncompressed_bytes));
      if (large == Next::large) return large;
    }
    if (bytes.size() < whole_bytes) return Next::more_bytes;
    if (sliced_bytes_ == 0) announced_ = false;
    incomplete_bytes_ = sliced_bytes_;
    begin_ += whole_bytes;
    const auto crc = load_little<uint32_t>(bytes.data() + header_bytes + segment->wire_bytes);
    const auto payload =
        open_segment_payload(*segment, bytes.substr(header_bytes, segment->wire_bytes), crc, unpacked_);
    if (!payload) return refuse_and_close(payload.error(), {});
    if (segment->self_contained) {
      if (sliced_bytes_ != 0 || passed_over_bytes_ != 0)
        return refuse_and_close({Errc::protocol, "Self-contained segment amid the slices of a large message", {}}, {});
      packed_ = *payload;
      if (!packed_.empty()) return Next::more_bytes;
    } else if (const Next found = next_slice(*payload); found != Next::more_bytes) {
      return found;
    }
  }
}

FrameReader::Next FrameReader::next_packed() {
  const BytesView bytes = packed_;
  if (!check_version(static_cast<uint8_t>(bytes[0]))) return refuse_version(bytes);
  if (bytes.size() < kEnvelopeHeaderBytes) {
    packed_ = {};
    return refuse({Errc::protocol, "Segment ends inside an envelope's header", {}}, {});
  }
  const EnvelopeHeader header = decode_header(bytes.data());
  if (header.body_bytes > bytes.size() - kEnvelopeHeaderBytes) {
    packed_ = {};
    return refuse(
        {Errc::protocol,
         "Envelope of " + std::to_string(header.body_bytes) + " body bytes does not fit its self-contained segment",
         {}},
        header);
  }
  packed_.remove_prefix(kEnvelopeHeaderBytes + header.body_bytes);
  return deliver(header, bytes.substr(kEnvelopeHeaderBytes, header.body_bytes));
}

Status FrameReader::check_slice_header(const EnvelopeHeader& header) const {
  TRY_STATUS(check_version(header.version_byte));
  TRY_STATUS(check_same_version(header.version(), version_));
  return check_request(header);
}

FrameReader::Next FrameReader::next_slice(BytesView slice) {
  const Error not_whole{Errc::protocol, "Slices of a large message do not add up to its length", {}};
  if (passed_over_bytes_ != 0) {
    if (slice.empty() || slice.size() > passed_over_bytes_) return refuse_and_close(not_whole, {});
    passed_over_bytes_ -= slice.size();
    return Next::more_bytes;
  }
  if (sliced_bytes_ == 0) {
    if (slice.size() < kEnvelopeHeaderBytes)
      return refuse_and_close({Errc::protocol, "First slice of a large message is shorter than its header", {}}, {});
    const EnvelopeHeader header = decode_header(slice.data());
    if (auto sound = check_slice_header(header); !sound) return refuse_and_close(sound.error(), header);
    if (auto fits = check_body_bytes(header, body_bytes_max()); !fits)
      return refuse_large(fits.error(), header, slice.size() - kEnvelopeHeaderBytes);
    sliced_bytes_ = kEnvelopeHeaderBytes + header.body_bytes;
    incomplete_stream_ = header.stream;
    sliced_.clear();
  }
  if (slice.empty() || slice.size() > sliced_bytes_ - sliced_.size()) return refuse_and_close(not_whole, {});
  sliced_.reserve(sliced_bytes_);  // pages that are not yet written cost nothing
  sliced_.append(slice);
  if (sliced_.size() < sliced_bytes_) return announce(sliced_bytes_);
  incomplete_bytes_ = 0;
  sliced_bytes_ = 0;
  announced_ = false;
  sliced_delivered_ = true;
  return deliver(decode_header(sliced_.data()), BytesView(sliced_).substr(kEnvelopeHeaderBytes));
}

// --- refusals --------------------------------------------------------------------------------------------------------

uint8_t FrameReader::reply_version(uint8_t version_byte) const {
  const uint8_t number = version_byte & 0x7F;
  if (started_) return static_cast<uint8_t>(version_);  // never another version than STARTUP's
  if (number == 1 || number == 2 || is_supported_version(number)) return number;
  return static_cast<uint8_t>(kNewestVersion);
}

FrameReader::Next FrameReader::refuse(Error error, const EnvelopeHeader& header) {
  bad_ = {reply_version(header.version_byte), header.stream, note_bad_message(), std::move(error)};
  return Next::bad;
}

// A client that is logged in and sends a value that is too large keeps its connection: drivers take a node that hangs up for a dead one.
FrameReader::Next FrameReader::refuse_large(Error error, const EnvelopeHeader& header, size_t here_bytes) {
  if (!ready_ || header.body_bytes > kPassedOverBytesMax || here_bytes > header.body_bytes)
    return refuse_and_close(std::move(error), header);
  passed_over_bytes_ = header.body_bytes - here_bytes;
  error.code =
      Errc::invalid;  // as Cassandra says it: after an error of the protocol drivers close all connections to a node
  bad_ = {reply_version(header.version_byte), header.stream, false, std::move(error)};
  return Next::bad;
}

void FrameReader::pass_over() {
  const size_t here = std::min(passed_over_bytes_, end_ - begin_);
  begin_ += here;
  passed_over_bytes_ -= here;
}

FrameReader::Next FrameReader::refuse_and_close(Error error, const EnvelopeHeader& header) {
  closing_ = true;
  bad_ = {reply_version(header.version_byte), header.stream, true, std::move(error)};
  return Next::bad;
}

FrameReader::Next FrameReader::refuse_version(BytesView bytes) {
  EnvelopeHeader header{.version_byte = static_cast<uint8_t>(bytes[0])};
  const bool old_shape = (header.version_byte & 0x7F) == 1 || (header.version_byte & 0x7F) == 2;
  if (old_shape && bytes.size() >= kOldEnvelopeHeaderBytes) header.stream = static_cast<int8_t>(bytes[2]);
  if (!old_shape && bytes.size() >= kEnvelopeHeaderBytes) header.stream = load_big<int16_t>(bytes.data() + 2);
  return refuse_and_close(check_version(header.version_byte).error(), header);
}

}  // namespace ringlet::wire
