// Each kind is written and read by functions that stand side by side.
#include "core/snapshot/ring_work.h"

#include <algorithm>
#include <iterator>

#include "core/base/fields.h"
#include "core/peer/peer_envelope.h"
#include "core/replication/rpc/messages.h"

namespace ringlet {
namespace {

constexpr uint8_t kHasUntil = 1 << 5, kHasNotes = 1 << 2, kHasOrigin = 1 << 1;

// A code on the wire is its place here: frozen. Every conflict travels as busy, and any other code that is not here as the first.
constexpr Errc kCodes[] = {Errc::io,       Errc::not_found, Errc::exists,  Errc::busy,        Errc::cancelled,
                           Errc::no_space, Errc::corrupt,   Errc::invalid, Errc::unavailable, Errc::timeout};

template <class Body>
Bytes framed(size_t kind, Body body) {
  Bytes bytes = begin_envelope(PeerTag::snapshots);
  ByteWriter out(bytes);
  out.u8(static_cast<uint8_t>(kind + 1));
  body(out);
  seal_envelope(bytes);
  return bytes;
}

std::unexpected<Error> malformed() { return fail(Errc::corrupt, "a peer's snapshot message is malformed"); }

// The kind, from 0.
Result<uint8_t> open_frame(ByteReader& in) {
  const auto body = open_envelope(in.rest(), PeerTag::snapshots);
  if (!body) return malformed();
  in = *body;
  return static_cast<uint8_t>(in.u8() - 1);
}

Uuid read_id(ByteReader& in) {
  const BytesView id = in.bytes(16);
  return in.bad() ? Uuid{} : uuid_from_bytes(id);
}

void write_texts(const std::vector<std::string>& texts, ByteWriter& out) {
  out.unsigned_vint(texts.size());
  for (const std::string& text : texts) out.sized_bytes(text);
}
std::vector<std::string> read_texts(ByteReader& in) {
  std::vector<std::string> texts;
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) texts.emplace_back(in.sized_bytes());
  return texts;
}

void write_tables(const std::vector<SnapshotTable>& tables, ByteWriter& out) {
  out.unsigned_vint(tables.size());
  for (const SnapshotTable& table : tables) {
    out.sized_bytes(table.keyspace);
    out.sized_bytes(table.table);
    out.bytes(table.id.bytes());
    for (const uint64_t number : {table.files, table.bytes, table.damaged_files, table.hidden_rows})
      out.unsigned_vint(number);
  }
}
std::vector<SnapshotTable> read_tables(ByteReader& in) {
  std::vector<SnapshotTable> tables;
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) {
    SnapshotTable& table = tables.emplace_back();
    table.keyspace = in.sized_bytes();
    table.table = in.sized_bytes();
    table.id = read_id(in);
    for (uint64_t* number : {&table.files, &table.bytes, &table.damaged_files, &table.hidden_rows})
      *number = in.unsigned_vint();
  }
  return tables;
}

void write_summary(const SnapshotSummary& snapshot, ByteWriter& out) {
  out.sized_bytes(snapshot.name);
  out.sized_bytes(snapshot.damage);
  out.signed_vint(snapshot.taken_at.raw);
  out.unsigned_vint(snapshot.shards);
  out.u8(static_cast<uint8_t>((snapshot.whole ? 1 : 0) | (snapshot.origin.empty() ? 0 : kHasOrigin)));
  out.unsigned_vint(snapshot.backup_run);
  out.unsigned_vint(snapshot.alone_bytes);
  write_tables(snapshot.tables, out);
  if (!snapshot.origin.empty()) out.sized_bytes(snapshot.origin);
}
SnapshotSummary read_summary(ByteReader& in) {
  SnapshotSummary snapshot;
  snapshot.name = in.sized_bytes();
  snapshot.damage = in.sized_bytes();
  snapshot.taken_at = Timestamp{in.signed_vint()};
  snapshot.shards = static_cast<uint16_t>(in.unsigned_vint());
  const uint8_t flags = in.u8();
  snapshot.whole = (flags & 1) != 0;
  snapshot.backup_run = in.unsigned_vint();
  snapshot.alone_bytes = in.unsigned_vint();
  snapshot.tables = read_tables(in);
  if ((flags & kHasOrigin) != 0) snapshot.origin = in.sized_bytes();
  return snapshot;
}

// The request's texts and flags, in the order of their bytes.
template <class Request>
auto texts_of(Request& r) {
  return std::array{&r.snapshot, &r.keyspace, &r.table, &r.as_keyspace, &r.as_table, &r.kept_as};
}
template <class Request>
auto flags_of(Request& r) {
  return std::array{&r.backups, &r.incomplete, &r.undo_losses, &r.replace, &r.to_all_replicas};
}

void write_part(const RestorePart& part, ByteWriter& out) {
  out.u8(static_cast<uint8_t>(part.stage));
  out.bytes(part.request.of_ring.value_or(Uuid{}).bytes());
  for (const std::string* text : texts_of(part.request)) out.sized_bytes(*text);
  uint8_t flags = 0, bit = 1;
  for (const bool* flag : flags_of(part.request)) {
    if (*flag) flags |= bit;
    bit = static_cast<uint8_t>(bit << 1);
  }
  out.u8(part.request.until ? flags | kHasUntil : flags);
  if (part.request.until) out.signed_vint(part.request.until->raw);
}
Result<RestorePart> read_part(ByteReader& in) {
  RestorePart part;
  const uint8_t stage = in.u8();
  part.stage = static_cast<RestorePart::Stage>(stage);
  part.request.of_ring = read_id(in);
  for (std::string* text : texts_of(part.request)) *text = in.sized_bytes();
  uint8_t flags = in.u8();
  if ((flags & kHasUntil) != 0) part.request.until = Timestamp{in.signed_vint()};
  flags &= static_cast<uint8_t>(~kHasUntil);
  for (bool* flag : flags_of(part.request)) {
    *flag = (flags & 1) != 0;
    flags = static_cast<uint8_t>(flags >> 1);
  }
  if (stage > static_cast<uint8_t>(RestorePart::Stage::give_up) || flags != 0 || part.request.of_ring->version() != 1)
    return malformed();
  return part;
}

void estimate_question_fields(Fields& f, EstimateLoss& e) {
  f(e.scope.keyspace, e.scope.table, e.limits.max_bytes, e.limits.max_age_seconds);
  f.require(e.limits.max_age_seconds <= kRetentionSecondsMax);
}

void estimate_fields(Fields& f, LossEstimate& e) { f(e.has_data, e.rows, e.of_rows); }

void write_state(const PartState& state, ByteWriter& out) {
  const bool has_notes = !state.report.notes.empty();
  out.u8(static_cast<uint8_t>((state.copied ? 1 : 0) | (state.done ? 2 : 0) | (has_notes ? kHasNotes : 0)));
  out.unsigned_vint(state.per_mille);
  out.sized_bytes(state.step);
  write_tables(state.report.tables, out);
  out.sized_bytes(state.report.kept);
  out.signed_vint(state.report.through.raw);
  write_texts(state.report.missing, out);
  write_texts(state.report.left_out, out);
  if (has_notes) write_texts(state.report.notes, out);
}
PartState read_state(ByteReader& in) {
  PartState state;
  const uint8_t flags = in.u8();
  state.copied = (flags & 1) != 0;
  state.done = (flags & 2) != 0;
  state.per_mille = static_cast<uint16_t>(in.unsigned_vint());
  state.step = in.sized_bytes();
  state.report.tables = read_tables(in);
  state.report.kept = in.sized_bytes();
  state.report.through = Timestamp{in.signed_vint()};
  state.report.missing = read_texts(in);
  state.report.left_out = read_texts(in);
  if ((flags & kHasNotes) != 0) state.report.notes = read_texts(in);
  return state;
}

}  // namespace

Bytes encode_ring_question(const RingQuestion& question) {
  return framed(question.index(), [&](ByteWriter& out) {
    if (const auto* take = std::get_if<TakeSnapshot>(&question)) {
      for (const auto* text : {&take->name, &take->scope.keyspace, &take->scope.table}) out.sized_bytes(*text);
      out.u8(take->before_loss ? 1 : 0);
    }
    if (const auto* gone = std::get_if<DeleteSnapshot>(&question)) out.sized_bytes(gone->name);
    if (const auto* part = std::get_if<RestorePart>(&question)) write_part(*part, out);
    if (const auto* loss = std::get_if<EstimateLoss>(&question)) encode_fields(*loss, estimate_question_fields, out);
  });
}

Result<RingQuestion> decode_ring_question(BytesView bytes) {
  ByteReader in(bytes);
  TRY(const uint8_t kind, open_frame(in));
  RingQuestion question;
  if (kind == 1) {
    TakeSnapshot take;
    for (auto* text : {&take.name, &take.scope.keyspace, &take.scope.table}) *text = in.sized_bytes();
    take.before_loss = in.u8() == 1;
    question = std::move(take);
  }
  if (kind == 2) question = DeleteSnapshot{std::string(in.sized_bytes())};
  if (kind == 3) {
    TRY(question, read_part(in));
  }
  if (kind == 4 && !decode_fields(in, estimate_question_fields, question.emplace<EstimateLoss>())) return malformed();
  if (kind >= std::variant_size_v<RingQuestion> || in.bad() || !in.done()) return malformed();
  return question;
}

Bytes encode_ring_answer(const RingAnswer& answer) {
  return framed(answer.index(), [&](ByteWriter& out) {
    if (const auto* refused = std::get_if<Error>(&answer)) {
      const auto* code = std::ranges::find(kCodes, is_conflict(refused->code) ? Errc::busy : refused->code);
      out.u8(static_cast<uint8_t>(code == std::end(kCodes) ? 0 : code - std::begin(kCodes)));
      out.sized_bytes(refused->detail);
    }
    if (const auto* snapshots = std::get_if<std::vector<SnapshotSummary>>(&answer)) {
      out.unsigned_vint(snapshots->size());
      for (const SnapshotSummary& snapshot : *snapshots) write_summary(snapshot, out);
    }
    if (const auto* state = std::get_if<PartState>(&answer)) write_state(*state, out);
    if (const auto* loss = std::get_if<LossEstimate>(&answer)) encode_fields(*loss, estimate_fields, out);
  });
}

Result<RingAnswer> decode_ring_answer(BytesView bytes) {
  ByteReader in(bytes);
  TRY(const uint8_t kind, open_frame(in));
  RingAnswer answer;
  if (kind == 0) {
    const uint8_t code = in.u8();
    answer = Error{code < std::size(kCodes) ? kCodes[code] : kCodes[0], std::string(in.sized_bytes()), {}};
  }
  if (kind == 1) {
    std::vector<SnapshotSummary> snapshots;
    for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) snapshots.push_back(read_summary(in));
    answer = std::move(snapshots);
  }
  if (kind == 2) answer = read_state(in);
  if (kind == 3 && !decode_fields(in, estimate_fields, answer.emplace<LossEstimate>())) return malformed();
  if (kind >= std::variant_size_v<RingAnswer> || in.bad() || !in.done()) return malformed();
  return answer;
}

}  // namespace ringlet
