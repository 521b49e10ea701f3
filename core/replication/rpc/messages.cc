// The bytes of messages. Each begins as a header with room for the checksum, which is filled in last.
#include "core/replication/rpc/messages.h"

#include <algorithm>
#include <iterator>

#include "core/base/error_payload.h"
#include "core/data/keys.h"
#include "core/data/reading_block.h"
#include "core/peer/peer_envelope.h"
#include "core/replication/generations.h"
#include "core/replication/rpc/bare_message.h"
#include "core/replication/rpc/read_bounds.h"
#include "core/replication/rpc/row_questions.h"

namespace ringlet {
namespace {

enum class Kind : uint8_t {
  write = 1,
  read = 2,
  done = 3,
  page = 4,
  refused = 5,
  greeting = 6,
  digest = 7,
  count = 8,
  batch = 9,
  late = 10,
  paxos = 11,
  agreed = 12,
  owing = 13,
  moved = 14,
  welcome = 15,
  rows = 16,
  found = 17,
  writes = 18,
  taken = 19,
  steps = 20,
  answers = 21,
  fold = 22,
  folded = 23,
  block = 24,
  stored = 25
};
enum class AnswerTag : uint8_t { plain, with_rows, refused, send_alone };
constexpr uint8_t kKeepsPromise = 1, kReadsRows = 2, kReadsStaticRow = 4;  // of a Paxos step
constexpr uint8_t kPageReversed = 1, kMore = 2;                            // of a page
constexpr uint8_t kClosedToClients = 1, kFull = 2, kDiskLevelShift = 2, kOldWrites = 16, kHasPace = 32,
                  kHasHeat = 64;  // of a welcome
constexpr size_t kAddressBytesMax = 300;

// A code on the wire is its place here: frozen. Every conflict travels as stale_ring, and any other code that is not here as the first.
constexpr Errc kCodes[] = {Errc::io,         Errc::corrupt,      Errc::no_space,   Errc::timeout,
                           Errc::overloaded, Errc::invalid,      Errc::stale_ring, Errc::tombstones,
                           Errc::cancelled,  Errc::unauthorized, Errc::unavailable};
constexpr uint8_t kGapCode = 11, kOlderCopyCode = 12;
static_assert(std::size(kCodes) == kGapCode);

template <class Body>
Bytes message(Kind kind, const KnownVersions& known, Body body) {
  Bytes bytes = begin_envelope(PeerTag::replicas);
  ByteWriter out(bytes);
  out.u8(static_cast<uint8_t>(kind));
  out.unsigned_vint(known.ring.raw);
  out.unsigned_vint(known.schema.raw);
  body(out);
  seal_envelope(bytes);
  return bytes;
}

// Like ByteWriter::sized_bytes(), without a second copy of a part that holds `update`.
template <class Part>
void write_sized(const Mutation* update, ByteWriter& out, Part part) {
  constexpr size_t kHeaderBytes = 256;
  const size_t begin = out.size();
  out.out().reserve(begin + kHeaderBytes + (update != nullptr ? update->bytes() : 0));
  part();
  Bytes size;
  ByteWriter(size).unsigned_vint(out.size() - begin);
  out.out().insert(begin, size);
}

Result<PageCommand> read_command(ByteReader& in) {
  PageCommand command;
  const BytesView table = in.bytes(16);
  if (in.bad()) return bad_peer_message("a read request is truncated");
  command.table = uuid_from_bytes(table);
  TRY(command.digest, read_range(in, command.range));
  const uint64_t rows = in.unsigned_vint();
  if (in.bad() || !in.done() || rows > UINT32_MAX) return bad_peer_message("invalid read request");
  command.rows_max = static_cast<uint32_t>(rows);
  return command;
}

Result<ReplicaPage> read_page(ByteReader& in) {
  const uint8_t flags = in.u8();
  ReplicaPage page;
  page.newest_stamp = Timestamp{in.signed_vint()};
  if (in.bad() || flags > (kPageReversed | kMore)) return bad_peer_message("invalid page");
  TRY(page.fragments, FragmentPage::checked(in.rest(), (flags & kPageReversed) != 0));
  if ((flags & kMore) == 0) return page;
  if (page.fragments.empty()) return bad_peer_message("an empty page has a continuation");
  page.end = end_of(page.fragments);
  return page;
}

Result<RowsAsked> read_rows_asked(BytesView bytes) {
  RowQuestion question;
  size_t count = 0;
  for (ByteReader in(bytes); !in.done();) {
    if (++count > kTripRequestsMax || !question.read(in)) return bad_peer_message("invalid batch of row reads");
    const Bytes& prefix = question.range.first_prefix;
    if (prefix.empty() || partition_prefix_bytes(prefix) != prefix.size())
      return bad_peer_message("a read request has no valid partition key");
  }
  return RowsAsked{Bytes(bytes)};
}

Result<RowsTold> read_rows_told(BytesView bytes) {
  for (ByteReader in(bytes); !in.done();) {
    const uint8_t number = in.u8();
    const BytesView fragments = in.sized_bytes();
    if (in.bad() || number >= kTripRequestsMax) return bad_peer_message("invalid batch of rows");
    TRY(const FragmentPage sound, FragmentPage::checked(fragments, false));
  }
  return RowsTold{Bytes(bytes)};
}

Result<CountCommand> read_count(ByteReader& in) {
  const auto id = in.little<uint64_t>();
  const uint8_t level = in.u8();
  if (in.bad() || level > static_cast<uint8_t>(Consistency::local_one))
    return bad_peer_message("invalid counter update");
  TRY(Mutation increments, decode_mutation(in.rest()));
  return CountCommand{id, static_cast<Consistency>(level), std::move(increments)};
}

void write_refusal(const Error& error, ByteWriter& out) {
  const auto* code = std::ranges::find(kCodes, is_conflict(error.code) ? Errc::stale_ring : error.code);
  if (const auto* cause = error.payload.get<CannotVouch>())
    out.u8(cause->is_older_copy ? kOlderCopyCode : kGapCode);
  else
    out.u8(static_cast<uint8_t>(code == std::end(kCodes) ? 0 : code - std::begin(kCodes)));
  out.sized_bytes(error.detail);
}

Error read_refusal(ByteReader& in) {
  const uint8_t code = in.u8();
  if (code == kGapCode || code == kOlderCopyCode)
    return {Errc::unavailable, std::string(in.sized_bytes()), CannotVouch{.is_older_copy = code == kOlderCopyCode}};
  return {code < std::size(kCodes) ? kCodes[code] : kCodes[0], std::string(in.sized_bytes()), {}};
}

Result<Writes> read_writes(ByteReader& in) {
  Writes writes;
  size_t count = 0;
  for (ByteReader ahead = in; !ahead.done(); (void)ahead.sized_bytes())
    if (++count > kTripRequestsMax) return bad_peer_message("too many writes");
  writes.mutations.reserve(count);
  while (count-- > 0) {
    TRY(Mutation mutation, decode_mutation(in.sized_bytes()));
    writes.mutations.push_back(std::move(mutation));
  }
  return writes;
}

Result<WritesTaken> read_writes_taken(ByteReader& in) {
  WritesTaken taken;
  while (!in.done()) {
    const uint8_t number = in.u8(), left_out = in.u8();
    const bool ascends = taken.remarks.empty() || taken.remarks.back().number < number;
    if (!ascends || number >= kTripRequestsMax || left_out > 1)
      return bad_peer_message("invalid batch of write results");
    taken.remarks.push_back({number, left_out == 1, Timestamp{in.signed_vint()}});
  }
  return taken;
}

Result<BlockStored> read_block_stored(ByteReader& in) {
  BlockStored stored;
  while (!in.done()) {
    const uint64_t series = in.unsigned_vint();
    if (series >= kReadingRowsMax || (!stored.late.empty() && series <= stored.late.back().series))
      return bad_peer_message("invalid list of late series");
    stored.late.push_back({static_cast<uint32_t>(series), Timestamp{in.signed_vint()}});
  }
  return stored;
}

Result<PaxosSteps> read_paxos_steps(ByteReader& in) {
  size_t count = 0;
  for (ByteReader ahead = in; !ahead.done() && count <= kPaxosStepsMax; ++count) (void)ahead.sized_bytes();
  if (count == 0 || count > kPaxosStepsMax) return bad_peer_message("invalid number of Paxos steps");
  PaxosSteps batch;
  batch.steps.reserve(count);
  while (count-- > 0) {
    TRY(paxos::Request step, decode_paxos_step(in.sized_bytes()));
    batch.steps.push_back(std::move(step));
  }
  return batch;
}

Result<PaxosAnswers> read_paxos_answers(ByteReader& in) {
  constexpr size_t kAnswerBytesMin = 40;  // a guess for reserve()
  PaxosAnswers batch;
  batch.answers.reserve(std::min(in.left() / kAnswerBytesMin + 1, kPaxosStepsMax));
  while (!in.done()) {
    const auto tag = static_cast<AnswerTag>(in.u8());
    if (tag > AnswerTag::send_alone || batch.answers.size() == kPaxosStepsMax)
      return bad_peer_message("invalid batch of Paxos answers");
    Result<paxos::Answer>& answer = batch.answers.emplace_back();
    if (tag >= AnswerTag::refused) {
      answer = fail(tag == AnswerTag::refused ? read_refusal(in) : Error{Errc::would_block, {}, {}});
      continue;
    }
    TRY(*answer, paxos::decode_answer(in.sized_bytes()));
    if (tag == AnswerTag::plain) continue;
    TRY(answer->rows, FragmentPage::checked(in.sized_bytes(), false));
  }
  return batch;
}

Result<Greeting> read_greeting(ByteReader& in, bool moved) {
  Greeting greeting;
  if (moved) greeting.address = in.sized_bytes();
  if (moved && (greeting.address.empty() || greeting.address.size() > kAddressBytesMax))
    return bad_peer_message("invalid address");
  if (in.done()) return greeting;
  TRY(greeting.generations, decode_generation_list(in));
  return greeting;
}

Result<Welcome> read_welcome(ByteReader& in) {
  Welcome welcome{Timestamp{in.signed_vint()}, Timestamp{in.signed_vint()}};
  if (in.done()) return welcome;
  welcome.lacking = Timestamp{in.signed_vint()};
  const uint64_t thousandths = in.unsigned_vint();
  const bool has_flags = !in.done();
  const uint8_t flags = has_flags ? in.u8() : 0;
  welcome.disk = static_cast<DiskLevel>((flags & ~(kOldWrites | kHasPace | kHasHeat)) >> kDiskLevelShift);
  welcome.holds_old_writes = (flags & kOldWrites) != 0;
  const bool says_nothing = has_flags ? flags == 0 : thousandths == 0 && welcome.lacking.raw == 0;
  if (thousandths > 1000 || welcome.disk > DiskLevel::fail || says_nothing)
    return bad_peer_message("invalid heartbeat reply");
  welcome.serves_clients = (flags & kClosedToClients) == 0;
  welcome.is_full = (flags & kFull) != 0;
  welcome.thousandths = static_cast<uint16_t>(thousandths);
  if ((flags & kHasPace) != 0) {
    for (uint32_t* figure : {&welcome.pace.stall_ms, &welcome.pace.slow_sync_ms, &welcome.pace.long_pauses}) {
      const uint64_t value = in.unsigned_vint();
      if (value > UINT32_MAX) return bad_peer_message("invalid heartbeat reply");
      *figure = static_cast<uint32_t>(value);
    }
    if (welcome.pace == DiskPace{}) return bad_peer_message("invalid heartbeat reply");
  }
  if ((flags & kHasHeat) != 0) {
    const uint64_t heat = in.unsigned_vint();
    if (heat < 2 || heat / 2 > kPermille) return bad_peer_message("invalid heartbeat reply");
    welcome.heat = {.miss_permille = static_cast<uint16_t>(heat / 2), .is_warming = heat % 2 == 1};
  }
  return welcome;
}

}  // namespace

std::unexpected<Error> bad_peer_message(const std::string& what) {
  return fail(Errc::corrupt, "malformed peer message: " + what);
}

Bytes encode_write(const KnownVersions& known, const Mutation& mutation) {
  return message(Kind::write, known, [&](ByteWriter& out) { encode_mutation(mutation, out); });
}

Bytes encode_writes(const KnownVersions& known, BytesView sized_mutations) {
  return message(Kind::writes, known, [&](ByteWriter& out) { out.bytes(sized_mutations); });
}

// The size is inserted afterwards, so that a large mutation is not copied.
Bytes encode_one_write(const KnownVersions& known, const Mutation& mutation) {
  return message(Kind::writes, known,
                 [&](ByteWriter& out) { write_sized(&mutation, out, [&] { encode_mutation(mutation, out); }); });
}

Bytes encode_writes_taken(const KnownVersions& known, const WritesTaken& taken) {
  return message(Kind::taken, known, [&](ByteWriter& out) {
    for (const WriteRemark& remark : taken.remarks) {
      out.u8(remark.number);
      out.u8(remark.is_left_out ? 1 : 0);
      out.signed_vint(remark.above.raw);
    }
  });
}

Bytes encode_read(const KnownVersions& known, const PageCommand& command) {
  return message(Kind::read, known, [&](ByteWriter& out) {
    out.bytes(command.table.bytes());
    write_range(command.range, command.digest, out);
    out.unsigned_vint(command.rows_max);
  });
}

Bytes encode_rows_asked(const KnownVersions& known, const RowsAsked& asked) {
  return message(Kind::rows, known, [&](ByteWriter& out) { out.bytes(asked.questions); });
}

Bytes encode_rows_told(const KnownVersions& known, const RowsTold& told) {
  return message(Kind::found, known, [&](ByteWriter& out) { out.bytes(told.rows); });
}

Bytes encode_fold_request(const KnownVersions& known, const FoldRequest& request) {
  return message(Kind::fold, known, [&](ByteWriter& out) { out.bytes(request.command); });
}

Bytes encode_fold_reply(const KnownVersions& known, const FoldReply& reply) {
  return message(Kind::folded, known, [&](ByteWriter& out) { out.bytes(reply.page); });
}

Bytes encode_count(const KnownVersions& known, const CountCommand& command) {
  return message(Kind::count, known, [&](ByteWriter& out) {
    out.little(command.id);
    out.u8(static_cast<uint8_t>(command.level));
    encode_mutation(command.increments, out);
  });
}

Bytes encode_batch_message(const KnownVersions& known, BytesView record) {
  return message(Kind::batch, known, [&](ByteWriter& out) { out.bytes(record); });
}

Bytes encode_block_write(const KnownVersions& known, const TableId& table, BytesView block) {
  return message(Kind::block, known, [&](ByteWriter& out) {
    out.bytes(table.bytes());
    out.bytes(block);
  });
}

Bytes encode_block_stored(const KnownVersions& known, const BlockStored& stored) {
  return message(Kind::stored, known, [&](ByteWriter& out) {
    for (const LateSeries& late : stored.late) {
      out.unsigned_vint(late.series);
      out.signed_vint(late.needed.raw);
    }
  });
}

Bytes encode_done(const KnownVersions& known) {
  return message(Kind::done, known, [](ByteWriter&) {});
}

Bytes encode_late(const KnownVersions& known, Late late) {
  return message(Kind::late, known, [&](ByteWriter& out) { out.signed_vint(late.above.raw); });
}

Bytes encode_welcome(const KnownVersions& known, Welcome welcome) {
  return message(Kind::welcome, known, [&](ByteWriter& out) {
    out.signed_vint(welcome.wall.raw);
    out.signed_vint(welcome.newest.raw);
    const auto flags = static_cast<uint8_t>(
        (welcome.serves_clients ? 0 : kClosedToClients) | (welcome.is_full ? kFull : 0) |
        static_cast<uint8_t>(welcome.disk) << kDiskLevelShift | (welcome.holds_old_writes ? kOldWrites : 0) |
        (welcome.pace != DiskPace{} ? kHasPace : 0) | (welcome.heat.miss_permille != 0 ? kHasHeat : 0));
    if (welcome.lacking.raw == 0 && welcome.thousandths == 0 && flags == 0) return;
    out.signed_vint(welcome.lacking.raw);
    out.unsigned_vint(welcome.thousandths);
    if (flags != 0) out.u8(flags);
    if ((flags & kHasPace) != 0)
      for (const uint32_t figure : {welcome.pace.stall_ms, welcome.pace.slow_sync_ms, welcome.pace.long_pauses})
        out.unsigned_vint(figure);
    if ((flags & kHasHeat) != 0) out.unsigned_vint(2U * welcome.heat.miss_permille + (welcome.heat.is_warming ? 1 : 0));
  });
}

Bytes encode_paxos(const KnownVersions& known, const paxos::Request& request) {
  return message(Kind::paxos, known, [&](ByteWriter& out) { paxos::encode_request(request, out); });
}

Bytes encode_agreed(const KnownVersions& known, const paxos::Answer& answer) {
  return message(Kind::agreed, known, [&](ByteWriter& out) { paxos::encode_answer(answer, out); });
}

static void write_paxos_step(const paxos::Request& step, ByteWriter& out) {
  out.u8(static_cast<uint8_t>((step.keeps_promise ? kKeepsPromise : 0) | (step.read ? kReadsRows : 0) |
                              (step.read && step.read->static_row ? kReadsStaticRow : 0)));
  if (step.read) write_slices(step.read->slices, out);
  paxos::encode_request(step, out);
}

Bytes encode_paxos_step(const paxos::Request& step) {
  constexpr size_t kHeaderBytes = 96;
  Bytes bytes;
  bytes.reserve(kHeaderBytes + step.proposal.update.bytes());
  ByteWriter out(bytes);
  write_paxos_step(step, out);
  return bytes;
}

Result<paxos::Request> decode_paxos_step(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t flags = in.u8();
  std::optional<paxos::RowSelection> read;
  if ((flags & kReadsRows) != 0) {
    TRY(std::vector<Slice> slices, read_slices(in));
    read = {std::move(slices), (flags & kReadsStaticRow) != 0};
  }
  if (in.bad() || flags >= (read ? 2 * kReadsStaticRow : kReadsRows)) return bad_peer_message("invalid Paxos step");
  auto step = paxos::decode_request(in.rest());
  if (!step) return step;
  step->read = std::move(read);
  step->keeps_promise = (flags & kKeepsPromise) != 0;
  return step;
}

Bytes encode_paxos_steps(const KnownVersions& known, std::span<const BytesView> steps) {
  return message(Kind::steps, known, [&](ByteWriter& out) {
    for (const BytesView step : steps) out.sized_bytes(step);
  });
}

Bytes encode_lone_paxos_step(const KnownVersions& known, const paxos::Request& step) {
  return message(Kind::steps, known, [&](ByteWriter& out) {
    write_sized(&step.proposal.update, out, [&] { write_paxos_step(step, out); });
  });
}

Bytes encode_paxos_answers(const KnownVersions& known, const PaxosAnswers& answers) {
  return message(Kind::answers, known, [&](ByteWriter& out) {
    for (const Result<paxos::Answer>& answer : answers.answers) {
      if (!answer) {
        const bool is_refused = answer.error().code != Errc::would_block;
        out.u8(static_cast<uint8_t>(is_refused ? AnswerTag::refused : AnswerTag::send_alone));
        if (is_refused) write_refusal(answer.error(), out);
        continue;
      }
      out.u8(static_cast<uint8_t>(answer->rows ? AnswerTag::with_rows : AnswerTag::plain));
      const auto& accepted = answer->acceptor.accepted;
      write_sized(accepted ? &accepted->update : nullptr, out, [&] { paxos::encode_answer(*answer, out); });
      if (answer->rows) out.sized_bytes(answer->rows->packed());
    }
  });
}

Bytes encode_greeting(const KnownVersions& known, const Greeting& greeting) {
  const bool moved = !greeting.address.empty();
  return message(moved ? Kind::moved : Kind::greeting, known, [&](ByteWriter& out) {
    if (moved) out.sized_bytes(greeting.address);
    if (!greeting.generations.empty()) encode_generation_list(greeting.generations, out);
  });
}

Bytes encode_owing(const KnownVersions& known) {
  return message(Kind::owing, known, [](ByteWriter&) {});
}

Bytes encode_digest(const KnownVersions& known, PageDigest digest) {
  return message(Kind::digest, known, [&](ByteWriter& out) { out.little(digest.hash); });
}

Bytes encode_page(const KnownVersions& known, const ReplicaPage& page, bool reversed) {
  return message(Kind::page, known, [&](ByteWriter& out) {
    out.u8(static_cast<uint8_t>((reversed ? kPageReversed : 0) | (page.end ? kMore : 0)));
    out.signed_vint(page.newest_stamp.raw);
    out.bytes(page.fragments.packed());
  });
}

Bytes encode_refusal(const KnownVersions& known, const Error& error) {
  return message(Kind::refused, known, [&](ByteWriter& out) { write_refusal(error, out); });
}

Result<PeerMessage> decode_bare_message(BytesView bytes) {
  static_assert(static_cast<uint8_t>(PeerTag::replicas) == kMessageVersion);
  const PeerTag tag = tag_of(bytes).value_or(PeerTag::replicas);
  const auto body = open_envelope(bytes, tag);
  if (!body) return bad_peer_message("checksum mismatch");
  if (tag != PeerTag::replicas)
    return bad_peer_message("version " + std::to_string(static_cast<int>(tag)) + ", this node speaks " +
                            std::to_string(kMessageVersion));
  ByteReader in = *body;
  const auto kind = static_cast<Kind>(in.u8());
  PeerMessage message;
  message.known.ring = RingVersion{in.unsigned_vint()};
  message.known.schema = SchemaVersion{in.unsigned_vint()};
  if (in.bad()) return bad_peer_message("truncated");
  switch (kind) {
    case Kind::write: {
      TRY(message.body, decode_mutation(in.rest()));
      return message;
    }
    case Kind::writes: {
      TRY(message.body, read_writes(in));
      break;
    }
    case Kind::taken: {
      TRY(message.body, read_writes_taken(in));
      break;
    }
    case Kind::read: {
      TRY(message.body, read_command(in));
      return message;
    }
    case Kind::rows: {
      TRY(message.body, read_rows_asked(in.rest()));
      return message;
    }
    case Kind::found: {
      TRY(message.body, read_rows_told(in.rest()));
      return message;
    }
    case Kind::fold:
      message.body = FoldRequest{Bytes(in.rest())};
      return message;
    case Kind::folded:
      message.body = FoldReply{Bytes(in.rest())};
      return message;
    case Kind::block:
      if (in.left() < sizeof(TableId)) return bad_peer_message("truncated");
      message.body = BlockWrite{uuid_from_bytes(in.bytes(sizeof(TableId))), Bytes(in.rest())};
      return message;
    case Kind::stored: {
      TRY(message.body, read_block_stored(in));
      break;
    }
    case Kind::done:
      message.body = Done{};
      break;
    case Kind::late:
      message.body = Late{Timestamp{in.signed_vint()}};
      break;
    case Kind::welcome: {
      TRY(message.body, read_welcome(in));
      break;
    }
    case Kind::owing:
      message.body = Owing{};
      break;
    case Kind::greeting: {
      TRY(message.body, read_greeting(in, false));
      break;
    }
    case Kind::moved: {
      TRY(message.body, read_greeting(in, true));
      break;
    }
    case Kind::digest:
      message.body = PageDigest{in.little<uint64_t>()};
      break;
    case Kind::page: {
      TRY(message.body, read_page(in));
      return message;
    }
    case Kind::count: {
      TRY(message.body, read_count(in));
      return message;
    }
    case Kind::batch: {
      TRY(auto record, decode_batch(in.rest()));
      if (auto* begun = std::get_if<BatchBegun>(&record))
        message.body = std::move(*begun);
      else
        message.body = std::get<BatchDone>(record);
      return message;
    }
    case Kind::paxos: {
      TRY(message.body, paxos::decode_request(in.rest()));
      return message;
    }
    case Kind::agreed: {
      TRY(message.body, paxos::decode_answer(in.rest()));
      return message;
    }
    case Kind::steps: {
      TRY(message.body, read_paxos_steps(in));
      break;
    }
    case Kind::answers: {
      TRY(message.body, read_paxos_answers(in));
      break;
    }
    case Kind::refused:
      message.body = read_refusal(in);
      break;
    default:
      return bad_peer_message("unknown message type");
  }
  if (in.bad() || !in.done()) return bad_peer_message("wrong length for its type");
  return message;
}

}  // namespace ringlet
