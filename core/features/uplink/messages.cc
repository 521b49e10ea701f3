// Encodes, decodes and sends the messages. A peer's bad bytes are an error.
#include "core/features/uplink/messages.h"

#include "core/env/task_group.h"
#include "core/peer/peer_envelope.h"

namespace ringlet {
namespace {

constexpr uint8_t kUplinkMessageVersion = 1, kAnswerKind = 0xFF;
constexpr uint8_t kKnown = 1, kFailing = 2, kCopying = 4;
constexpr uint8_t kChecked = 1, kNeedsOperator = 2, kMetered = 4, kOverBudget = 8, kSuspect = 16, kUnsent = 32;
constexpr uint64_t kBufferAgeMicrosMax = uint64_t{1} << 50;
constexpr Duration kPeerAnswerWithin = seconds(3);

constexpr uint64_t UplinkReport::* kCounts[] = {
    &UplinkReport::waiting_rows,        &UplinkReport::waiting_bytes,  &UplinkReport::waiting_files,
    &UplinkReport::waiting_thousandths, &UplinkReport::sent_rows,      &UplinkReport::sent_bytes,
    &UplinkReport::refused_rows,        &UplinkReport::failing_rows,   &UplinkReport::expired_rows,
    &UplinkReport::keep_bytes,          &UplinkReport::stalled_seconds};

Bytes begin_message(uint8_t kind) {
  Bytes bytes = begin_envelope(PeerTag::uplinks);
  for (const uint8_t byte : {kUplinkMessageVersion, kind}) ByteWriter(bytes).u8(byte);
  return bytes;
}

std::unexpected<Error> malformed() { return fail(Errc::corrupt, "a peer's message about an uplink is malformed"); }

Result<uint8_t> read_kind(ByteReader& in) {
  const auto body = open_envelope(in.rest(), PeerTag::uplinks);
  if (!body) return malformed();
  in = *body;
  if (const uint8_t version = in.u8(); version != kUplinkMessageVersion)
    return fail(Errc::invalid, "a peer's message about an uplink has version " + std::to_string(version) +
                                   ", and this node reads version " + std::to_string(kUplinkMessageVersion));
  return in.u8();
}

void encode_report(const UplinkReport& report, ByteWriter& out) {
  for (const auto count : kCounts) out.unsigned_vint(report.*count);
  report.losses.encode(out);
  out.signed_vint(report.oldest.raw);
  out.signed_vint(report.trouble_since.raw);
  out.u8(static_cast<uint8_t>((report.is_checked ? kChecked : 0) | (report.needs_operator ? kNeedsOperator : 0) |
                              (report.month_bytes > 0 ? kMetered : 0) | (report.is_over_budget ? kOverBudget : 0) |
                              (report.has_suspect_rows ? kSuspect : 0) | (report.unsent_deletions > 0 ? kUnsent : 0)));
  out.sized_bytes(report.trouble);
  out.sized_bytes(report.failing_row);
  if (report.month_bytes > 0) out.unsigned_vint(report.month_bytes);            // only from format version 3 on
  if (report.unsent_deletions > 0) out.unsigned_vint(report.unsent_deletions);  // and 4
}

UplinkReport decode_report(ByteReader& in) {
  UplinkReport report;
  for (const auto count : kCounts) report.*count = in.unsigned_vint();
  report.losses = RowSpan::decode(in);
  report.oldest = Timestamp{in.signed_vint()};
  report.trouble_since = Timestamp{in.signed_vint()};
  const uint8_t flags = in.u8();
  report.is_checked = (flags & kChecked) != 0;
  report.needs_operator = (flags & kNeedsOperator) != 0;
  report.trouble = in.sized_bytes();
  report.failing_row = in.sized_bytes();
  report.is_over_budget = (flags & kOverBudget) != 0;
  report.has_suspect_rows = (flags & kSuspect) != 0;
  if ((flags & kMetered) != 0) report.month_bytes = in.unsigned_vint();
  if ((flags & kUnsent) != 0) report.unsent_deletions = in.unsigned_vint();
  return report;
}

Task<void> ask_one_peer(Env* env, NodeId node, Bytes question, std::optional<UplinkAnswer>* answer) {
  const auto bytes =
      co_await env->net.call(node, Traffic::bulk, std::move(question), env->clock.now() + kPeerAnswerWithin);
  if (!bytes) co_return;
  if (auto decoded = decode_uplink_answer(*bytes)) *answer = *std::move(decoded);
}

}  // namespace

Bytes encode_uplink_question(const UplinkQuestion& question) {
  Bytes bytes = begin_message(static_cast<uint8_t>(question.kind));
  ByteWriter out(bytes);
  out.big(question.uplink);
  out.sized_bytes(question.table);
  out.u8(question.receipts.is_deep ? 1 : 0);
  const ReceiptBounds& bounds = question.receipts.bounds;
  for (const int64_t bound : {bounds.first_token.raw, bounds.last_token.raw, bounds.first.raw, bounds.last.raw})
    out.signed_vint(bound);
  out.unsigned_vint(question.receipts.hashes.size());
  for (const uint64_t hash : question.receipts.hashes) out.big(hash);
  seal_envelope(bytes);
  return bytes;
}

Result<UplinkQuestion> decode_uplink_question(BytesView bytes) {
  ByteReader in(bytes);
  TRY(const uint8_t kind, read_kind(in));
  if (kind > static_cast<uint8_t>(UplinkQuestion::Kind::settled)) return malformed();
  UplinkQuestion question{static_cast<UplinkQuestion::Kind>(kind), in.big<uint64_t>(), std::string(in.sized_bytes())};
  question.receipts.is_deep = in.u8() != 0;
  question.receipts.bounds = {Token{in.signed_vint()}, Token{in.signed_vint()}, Timestamp{in.signed_vint()},
                              Timestamp{in.signed_vint()}};
  const uint64_t count = in.unsigned_vint();
  if (count > in.left() / sizeof(uint64_t)) return malformed();
  for (uint64_t i = 0; i < count; ++i) question.receipts.hashes.push_back(in.big<uint64_t>());
  if (in.bad() || !in.done()) return malformed();
  return question;
}

Bytes encode_uplink_answer(const UplinkAnswer& answer) {
  Bytes bytes = begin_message(kAnswerKind);
  ByteWriter out(bytes);
  const ReplicaStatus& status = answer.status;
  out.u8(static_cast<uint8_t>((answer.is_known ? kKnown : 0) | (status.is_failing ? kFailing : 0) |
                              (status.is_copying ? kCopying : 0)));
  out.unsigned_vint(static_cast<uint64_t>(status.buffer_age.nanos / 1000));
  status.spilled.encode(out);
  out.signed_vint(status.floor.raw);
  out.unsigned_vint(status.settled);
  out.unsigned_vint(answer.found.size());
  for (size_t first = 0; first < answer.found.size(); first += 8) {
    unsigned bits = 0;
    for (size_t i = first; i < first + 8 && i < answer.found.size(); ++i)
      bits |= (answer.found[i] ? 1u : 0u) << (i % 8);
    out.u8(static_cast<uint8_t>(bits));
  }
  encode_report(answer.report, out);
  out.sized_bytes(answer.text);
  seal_envelope(bytes);
  return bytes;
}

Result<UplinkAnswer> decode_uplink_answer(BytesView bytes) {
  ByteReader in(bytes);
  TRY(const uint8_t kind, read_kind(in));
  UplinkAnswer answer;
  const uint8_t flags = in.u8();
  answer.is_known = (flags & kKnown) != 0;
  answer.status.is_failing = (flags & kFailing) != 0;
  answer.status.is_copying = (flags & kCopying) != 0;
  const uint64_t buffer_age = in.unsigned_vint();
  if (kind != kAnswerKind || buffer_age > kBufferAgeMicrosMax) return malformed();
  answer.status.buffer_age = micros(static_cast<int64_t>(buffer_age));
  answer.status.spilled = RowSpan::decode(in);
  answer.status.floor = Timestamp{in.signed_vint()};
  answer.status.settled = in.unsigned_vint();
  const uint64_t count = in.unsigned_vint();
  if (count / 8 > in.left()) return malformed();
  for (uint64_t i = 0, bits = 0; i < count; ++i, bits >>= 1) {
    if (i % 8 == 0) bits = in.u8();
    answer.found.push_back((bits & 1) != 0);
  }
  answer.report = decode_report(in);
  answer.text = in.sized_bytes();
  if (in.bad() || !in.done()) return malformed();
  return answer;
}

Task<std::vector<std::optional<UplinkAnswer>>> ask_about_uplink(Env& env, std::vector<NodeId> nodes, Bytes question) {
  std::vector<std::optional<UplinkAnswer>> answers(nodes.size());
  TaskGroup asked;
  for (size_t i = 0; i < nodes.size(); ++i) asked.spawn(ask_one_peer(&env, nodes[i], question, &answers[i]));
  co_await asked.join();
  co_return answers;
}

}  // namespace ringlet
