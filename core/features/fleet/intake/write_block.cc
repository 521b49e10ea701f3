// The encoder knows no types. It tries a column of 4 or 8 bytes as floating-point numbers, and falls back to integers or strings.
#include "core/features/fleet/intake/write_block.h"

#include <algorithm>

#include "core/base/fields.h"
#include "core/base/limits.h"
#include "core/base/utf8.h"
#include "core/features/rollup/rollup_definition.h"
#include "core/features/uplink/records.h"
#include "core/features/uplink/site_progress.h"
#include "core/replication/rules/consistency.h"
#include "core/storage/columns/sequence.h"
#include "core/storage/columns/value_coding.h"

namespace ringlet {
namespace {

using namespace columns;
using Words = std::vector<uint64_t>;

constexpr size_t kGroupRowsLeast = 24;  // shorter batches share a group
constexpr uint64_t kMicrosPerMilli = 1000;
constexpr size_t kReasonBytesMax = 512;
constexpr size_t kTagsMax = 32;

// The values in a key from append_series_key(). The encoder compares them with the real tags, so any bytes may be given.
std::vector<Bytes> tags_in(BytesView key) {
  std::vector<Bytes> tags;
  bool is_value = false;
  for (size_t i = 0; i < key.size(); ++i) {
    if (key[i] == (is_value ? ',' : '=')) {
      if (tags.size() == kTagsMax) break;
      is_value = !is_value;
      if (is_value) tags.emplace_back();
      continue;
    }
    if (key[i] == '\\' && i + 1 < key.size() && BytesView(", =").contains(key[i + 1])) ++i;
    if (is_value) tags.back().push_back(key[i]);
  }
  return tags;
}

struct Frame {
  uint32_t cells = 0, batches = 0;
  uint16_t consistency = 0;
  int64_t sent_at = 0;
  std::vector<Bytes> strings;
  Bytes bits;
  BlockTable table;
};

void frame_fields(Fields& f, Frame& frame) {
  f.version(1);
  f(frame.cells, frame.batches, frame.consistency, frame.sent_at);
  f.require(frame.cells <= kWriteBlockCellsMax && frame.batches <= kWriteBlockBatchesMax &&
            frame.consistency <= static_cast<uint16_t>(Consistency::local_one));
  f.list(frame.strings, [&](Bytes& string) {
    f(string);
    f.require(frame.strings.size() < frame.cells);
  });
  f(frame.bits);
  f.trailing(frame.table);
}

class Encoder {
 public:
  explicit Encoder(Frame& frame) : frame_(frame) {}

  void add_group(BytesView id, const std::vector<const cassandra::Statement*>& rows, const Words& batches) {
    const size_t markers = rows.front()->values.size();
    for (const size_t number :
         {string_number(id), markers, rows.front()->ttl == 0 ? 0 : rows.front()->ttl + 1, rows.size()})
      out_.number(number);
    bases_.resize(markers + 1);
    add_sequence(batches, bases_[0], out_);
    times_.assign(markers, {});
    std::vector<std::vector<Bytes>> tags(rows.size());
    for (size_t i = 0; i < rows.size() && markers > 0; ++i) tags[i] = tags_in(rows[i]->values.back().value_or(""));
    for (size_t marker = 0, derived = 0; marker < markers; ++marker) {
      if (derived < kTagsMax && add_tag(rows, marker, tags))
        ++derived;
      else
        add_column(rows, marker);
    }
  }
  void finish() { out_.finish(frame_.bits); }

 private:
  size_t string_number(BytesView string) {
    const auto [known, is_new] = numbers_.try_emplace(string, frame_.strings.size() + 1);
    if (is_new) frame_.strings.emplace_back(string);
    return known->second;
  }

  static void add_sequence(Words values, uint64_t& base, BitWriter& out) {
    const uint64_t before = std::exchange(base, values.front());
    for (uint64_t& value : values) value -= before;
    encode_sequence(values, 0, out);
  }

  // False unless the column is the same tag of each row's key.
  bool add_tag(const std::vector<const cassandra::Statement*>& rows, size_t marker,
               const std::vector<std::vector<Bytes>>& tags) {
    for (size_t tag = 0; tag < tags.front().size(); ++tag) {
      size_t i = 0;
      while (i < rows.size() && tag < tags[i].size() && rows[i]->values[marker] == tags[i][tag]) ++i;
      if (i < rows.size()) continue;
      out_.bits(static_cast<uint64_t>(ValueKind::integer), 2);
      out_.bits(0, 5);
      out_.bits(tag, 5);
      return true;
    }
    return false;
  }

  void add_column(const std::vector<const cassandra::Statement*>& rows, size_t marker) {
    std::vector<BytesView> values;
    values.reserve(rows.size());
    for (const cassandra::Statement* row : rows)
      values.push_back(row->values[marker] ? *row->values[marker] : BytesView());
    Words words, digits;
    ValueCoding coding =
        choose_coding(values.front().size() == 4 ? TypeKind::float_ : TypeKind::double_, values, words);
    if (coding.kind == ValueKind::bytes) coding = choose_coding(TypeKind::decimal, values, words);
    out_.bits(static_cast<uint64_t>(coding.kind), 2);
    if (coding.kind == ValueKind::bytes) {
      for (const cassandra::Statement* row : rows)
        digits.push_back(row->values[marker] ? string_number(*row->values[marker]) : 0);
      return add_sequence(digits, bases_[marker + 1], out_);
    }
    out_.bits(coding.width, 5);
    out_.bits(coding.exponent, 5);
    bool has_corrections = false;
    for (uint64_t& word : words) {
      digits.push_back(digits_of(coding, word, digits.empty() ? 0 : digits.back()));
      word -= coding.predict(digits.back());
      has_corrections |= word != 0;
    }
    add_digits(digits, marker, marker + 1 == rows.front()->ttl);
    out_.flag(has_corrections);
    if (has_corrections) encode_sequence(words, 0, out_);
    if (coding.kind == ValueKind::integer && coding.width == 8) times_[marker] = std::move(digits);
  }

  // The write time takes whichever prediction is shortest.
  void add_digits(const Words& digits, size_t marker, bool is_write_time) {
    const uint64_t before = bases_[marker + 1];
    BitWriter best;
    best.flag(false);
    add_sequence(digits, bases_[marker + 1], best);
    for (size_t from = 0; is_write_time && from < marker; ++from) {
      if (times_[from].empty()) continue;
      Words delays = digits;
      for (size_t i = 0; i < delays.size(); ++i) delays[i] -= kMicrosPerMilli * times_[from][i];
      BitWriter tried;
      tried.flag(true);
      tried.number(from);
      uint64_t base = before;
      add_sequence(std::move(delays), base, tried);
      if (tried.size() >= best.size()) continue;
      best = std::move(tried);
      bases_[marker + 1] = base;
    }
    out_.append(best);
  }

  Frame& frame_;
  BitWriter out_;
  std::map<BytesView, size_t> numbers_;
  Words bases_;
  std::vector<Words> times_;  // the group's columns that may be times
};

// Any fault leaves `in_` bad.
class Decoder {
 public:
  Decoder(const Frame& frame, WriteBlock& out)
      : bits_(frame.bits + Bytes(kBitPaddingBytes, '\0')),
        in_(bits_.data(), 0, static_cast<uint32_t>(8 * frame.bits.size())),
        cells_(frame.cells),
        out_(out) {}

  bool read() {
    while (cells_ > 0 && !in_.bad()) read_group();
    return !in_.bad() && in_.position() + 8 > 8 * (bits_.size() - kBitPaddingBytes);
  }

 private:
  bool require(bool holds) {
    if (!holds) in_.fail();
    return !in_.bad();
  }

  BoundValue string(uint64_t number) {
    if (number == 0 || !require(number <= out_.strings.size())) return {};
    return {BoundValue::Kind::bytes, out_.strings[static_cast<size_t>(number - 1)]};
  }

  Words read_sequence(uint64_t& base) {
    const auto count = static_cast<uint32_t>(rows_.size());
    Words values(count);
    Bytes groups;
    const ParsedSequence sequence = parse_sequence(in_, count, groups);
    const SequenceReader reader{bits_.data(), reinterpret_cast<const ParsedGroup*>(groups.data())};
    for (uint32_t at = 0; at < count && !in_.bad(); at += kGroupRows)
      require(reader.read_group(sequence, at / kGroupRows, std::min(kGroupRows, count - at), &values[at]));
    for (uint64_t& value : values) value += base;
    base = values.front();
    return values;
  }

  void read_group() {
    constexpr size_t kIdBytesMax = 32;
    const BytesView id = string(in_.number()).bytes;
    const uint32_t markers = in_.number_up_to(cells_), ttl = in_.number_up_to(markers);
    const uint32_t rows = in_.number_up_to(cells_ / (markers + 2));
    if (!require(rows > 0 && id.size() <= kIdBytesMax)) return;
    cells_ -= rows * (markers + 2);
    rows_.assign(rows, {id, std::vector<BoundValue>(markers), ttl});
    bases_.resize(markers + 1);
    digits_.assign(markers, {});
    tags_.clear();
    const Words batches = read_sequence(bases_[0]);
    for (uint32_t marker = 0; marker < markers && !in_.bad(); ++marker) read_column(marker);
    for (uint32_t i = 0;
         i < rows && require(batches[i] < out_.batches.size() && value_bytes_ <= kWriteBlockValueBytesMax); ++i) {
      if (!tags_.empty()) fill_tags(rows_[i].values);
      for (const BoundValue& value : rows_[i].values) value_bytes_ += value.bytes.size();
      out_.batches[static_cast<size_t>(batches[i])].push_back(std::move(rows_[i]));
    }
    require(value_bytes_ <= kWriteBlockValueBytesMax);
  }

  void fill_tags(std::vector<BoundValue>& values) {
    const std::vector<Bytes> tags = tags_in(values.back().bytes);
    size_t bytes = 0;
    for (const auto& [marker, tag] : tags_) {
      if (!require(tag < tags.size() && bytes <= kWriteBlockValueBytesMax)) return;
      bytes += tags[tag].size();
      values[marker] = {BoundValue::Kind::bytes, out_.numbers.emplace_back() = tags[tag]};
    }
  }

  void read_column(uint32_t marker) {
    ValueCoding coding{static_cast<ValueKind>(in_.bits(2))};
    Words& digits = digits_[marker];
    if (coding.kind == ValueKind::bytes) {
      digits = read_sequence(bases_[marker + 1]);
      for (size_t i = 0; i < rows_.size(); ++i) rows_[i].values[marker] = string(digits[i]);
      return;
    }
    coding.width = static_cast<uint8_t>(in_.bits(5));
    coding.exponent = static_cast<uint8_t>(in_.bits(5));
    if (coding.kind == ValueKind::integer && coding.width == 0) {
      digits.resize(rows_.size());
      if (require(tags_.size() < kTagsMax)) tags_.emplace_back(marker, coding.exponent);
      return;
    }
    const bool is_predicted = in_.flag();
    const uint32_t from = is_predicted ? in_.number_up_to(marker) : 0;
    if (!require(coding.is_valid() && (!is_predicted || from < marker))) return;
    digits = read_sequence(bases_[marker + 1]);
    uint64_t zero = 0;
    const Words corrections = in_.flag() ? read_sequence(zero) : Words(rows_.size());
    char* next = out_.numbers.emplace_back(rows_.size() * kNumberBytesMax, '\0').data();
    for (size_t i = 0; i < rows_.size(); ++i) {
      if (is_predicted) digits[i] += kMicrosPerMilli * digits_[from][i];
      char buffer[kNumberBytesMax];
      const BytesView value = coding.bytes_of(coding.predict(digits[i]) + corrections[i], buffer);
      rows_[i].values[marker] = {BoundValue::Kind::bytes, {next, value.size()}};
      next += value.copy(next, value.size());
    }
  }

  const Bytes bits_;
  BitReader in_;
  uint32_t cells_;  // that are still to come
  uint64_t value_bytes_ = 0;
  WriteBlock& out_;
  Words bases_;
  std::vector<WriteBlock::Statement> rows_;  // of the group
  std::vector<Words> digits_;
  std::vector<std::pair<uint32_t, uint32_t>> tags_;  // each one's marker, and its place in the key
};

// An error's number on the wire is its index here.
constexpr Errc kAnswerCodes[] = {Errc::io,         Errc::invalid,    Errc::config,
                                 Errc::unprepared, Errc::overloaded, Errc::timeout};

struct Rejection {
  uint64_t code = 0;
  std::string why;
  Words batches;
};

using Response = std::pair<Acceptance, std::vector<Rejection>>;

void response_fields(Fields& f, Response& response) {
  auto& [acceptance, all] = response;
  f(acceptance.horizon, acceptance.run, acceptance.serial);
  f.until_end(all, [&](Rejection& one) {
    f(one.code, one.why, one.batches);
    f.require(one.code < std::size(kAnswerCodes) && one.why.size() <= kReasonBytesMax &&
              all.size() < kWriteBlockBatchesMax);
  });
}

uint64_t answer_code(Errc code) {
  if (code == Errc::unauthorized) code = Errc::config;
  if (code == Errc::unavailable || code == Errc::no_space) code = Errc::overloaded;
  return static_cast<uint64_t>(std::ranges::find(kAnswerCodes, code) - kAnswerCodes) % std::size(kAnswerCodes);
}

}  // namespace

bool WriteBlockBuilder::add(const UplinkBatch& batch, std::span<const BytesView> ids) {
  MUST(ids.size() == batch.statements.size());
  size_t cells = cells_, bytes = value_bytes_;
  for (const cassandra::Statement& statement : batch.statements) {
    cells += statement.values.size() + 2;
    for (const std::optional<Bytes>& value : statement.values) bytes += value ? value->size() : 0;
  }
  if (cells > kWriteBlockCellsMax || bytes > kWriteBlockValueBytesMax || batches_ == kWriteBlockBatchesMax)
    return false;
  for (size_t i = 0; i < ids.size(); ++i) {
    const cassandra::Statement& statement = batch.statements[i];
    uses_[ids[i]].push_back({&statement, batches_});
    const int32_t ttl =
        statement.expires == kNoExpiry ? 0 : ByteReader(*statement.values[statement.ttl]).big<int32_t>();
    if (ttl > 1 && std::cmp_less(ttl, kTtlSecondsMax)) sent_at_ = statement.expires.raw - ttl;
  }
  cells_ = cells;
  value_bytes_ = bytes;
  ++batches_;
  return true;
}

Bytes WriteBlockBuilder::finish(uint16_t consistency, BlockTable table) const {
  Frame frame{static_cast<uint32_t>(cells_), static_cast<uint32_t>(batches_), consistency, sent_at_};
  frame.table = std::move(table);
  Encoder encoder(frame);
  std::vector<const cassandra::Statement*> rows;
  Words batches;
  for (const auto& [id, uses] : uses_)
    for (size_t i = 0; i < uses.size(); ++i) {
      rows.push_back(uses[i].statement);
      batches.push_back(uses[i].batch);
      // The target chose the IDs, so two statements with one ID need not be alike.
      const bool may_continue = i + 1 < uses.size() && uses[i + 1].statement->text == rows.front()->text;
      if (may_continue && (rows.size() < kGroupRowsLeast || uses[i + 1].batch == batches.back())) continue;
      encoder.add_group(id, rows, batches);
      rows.clear();
      batches.clear();
    }
  encoder.finish();
  return encode_record(frame, frame_fields);
}

Bytes mark_of(std::span<UplinkBatch* const> batches, const UplinkSettings& settings) {
  const UplinkBatch& first = *batches.front();
  RowSpan written;
  for (const UplinkBatch* batch : batches) {
    MUST(batch->is_history == first.is_history);
    written.add({0, batch->oldest, batch->newest});
  }
  if (written.first > written.last) written = {0, first.sent_at, first.sent_at};
  return encode_block_mark({first.is_history, first.sent_at.raw / 1000, written.first.raw / 1000,
                            written.last.raw / 1000, settings.delay_seconds(),
                            first.source ? rollup_seconds(*first.source) : 0});
}

size_t declared_cells(BytesView block) {
  ByteReader in(block);
  in.u8();
  return static_cast<size_t>(std::min<uint64_t>(in.unsigned_vint(), kWriteBlockCellsMax));
}

Status decode_write_block(BytesView block, WriteBlock& out) {
  if (auto frame = decode_record<Frame>(block.substr(0, kCallBytesMax), frame_fields, "")) {
    out.table = std::move(frame->table);
    out.consistency = frame->consistency;
    out.sent_at = Seconds{frame->sent_at};
    out.batches.resize(frame->batches);
    out.strings = std::move(frame->strings);
    if (Decoder(*frame, out).read()) return {};
  }
  return fail(Errc::protocol, "the column block is malformed, exceeds a limit or comes from a newer release");
}

Bytes encode_block_answers(const std::vector<Status>& answers, const Acceptance& acceptance) {
  std::vector<Rejection> all;
  for (size_t i = 0; i < answers.size(); ++i) {
    if (answers[i]) continue;
    Rejection one{answer_code(answers[i].error().code), answers[i].error().detail.substr(0, kReasonBytesMax)};
    if (all.empty() || all.back().code != one.code || all.back().why != one.why) all.push_back(std::move(one));
    all.back().batches.push_back(i);
  }
  return encode_record(Response{acceptance, std::move(all)}, response_fields);
}

Status decode_block_answers(BytesView response, std::span<UplinkBatch* const> batches) {
  TRY(const auto decoded, decode_record<Response>(response, response_fields, "the response to a column block"));
  std::vector<Status> answers(batches.size());
  for (const Rejection& one : decoded.second)
    for (const uint64_t batch : one.batches) {
      if (batch >= batches.size()) return fail(Errc::corrupt, "the target rejected a batch that was not sent");
      const Errc code = kAnswerCodes[one.code];
      answers[static_cast<size_t>(batch)] = fail(
          code, (code == Errc::invalid ? "" : "the target reports: ") + one.why.substr(0, valid_utf8_prefix(one.why)));
    }
  for (size_t i = 0; i < batches.size(); ++i) {
    batches[i]->answer = std::move(answers[i]);
    batches[i]->acceptance = decoded.first;
  }
  return {};
}

}  // namespace ringlet
