// Encodes and decodes the numbers of a reading block. A record lives for minutes, so this packs bits in one pass and does not search for
// the best code as an sstable's blocks do. The encoder asserts what the decoder checks, so that no acknowledged record fails its replay.
#include "core/storage/log/reading_codec.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/storage/columns/bit_stream.h"
#include "core/storage/columns/value_coding.h"
#include "core/storage/log/series_names.h"

namespace ringlet {
namespace {

using Words = std::vector<uint64_t>;

constexpr BytesView kBlockMark{"\0\0", 2};
constexpr uint8_t kReadingVersion = 1;
constexpr size_t kListGroup = 32, kExponentSamples = 12;
constexpr size_t kBitBytesMax = 4u << 20;  // more than the largest block needs
constexpr size_t kKnownBytesMax = 256u << 10, kKnownListsMax = 32, kKnownSeriesLeast = 8, kMissesPerEviction = 8;

uint64_t mask_of_bytes(unsigned bytes) { return bytes >= 8 ? UINT64_MAX : columns::low_bits(8 * bytes); }

bool has_valid_rows(const ReadingBlock& block) {
  const Words &times = block.times, &tails = block.tails;
  if (block.tail_bytes > 8 || tails.size() != times.size()) return false;
  size_t end = 0;
  for (const ReadingBlock::Series& series : block.series) {
    if (series.first_row != end || series.rows == 0 || series.rows > times.size() - end) return false;
    end += series.rows;
    for (size_t row = series.first_row + 1; row < end; ++row)
      if (times[row] <= times[row - 1] && (times[row] < times[row - 1] || tails[row] <= tails[row - 1])) return false;
  }
  uint64_t tail_bits = 0;
  for (const uint64_t tail : tails) tail_bits |= tail;
  return end == times.size() && tail_bits <= mask_of_bytes(block.tail_bytes);
}

template <class T>
bool is_empty_or_complete(const std::vector<T>& values, size_t count, T none) {
  return values.empty() || (values.size() == count && std::ranges::find(values, none) == values.end());
}

bool is_valid(const ReadingBlock& block) {
  const size_t rows = block.rows();
  for (size_t i = 0; i < block.fields.size(); ++i) {
    const ReadingBlock::Field& field = block.fields[i];
    if (field.width > 8 || field.words.size() != rows || (!field.absent.empty() && field.absent.size() != rows) ||
        (i > 0 && field.column <= block.fields[i - 1].column))
      return false;
  }
  return !block.empty() && block.is_within_limits() && has_valid_rows(block) && block.at != kNoTimestamp &&
         (block.ttl == 0) == (block.expires == kNoExpiry) &&
         is_empty_or_complete(block.series_at, block.series.size(), kNoTimestamp) &&
         is_empty_or_complete(block.row_at, rows, kNoTimestamp) &&
         is_empty_or_complete(block.row_expires, block.ttl == 0 ? 0 : rows, kNoExpiry);
}

// A block does not know its columns' types. Words are taken as floating-point values if most of a sample are short decimals.
columns::ValueCoding coding_of(const ReadingBlock::Field& field) {
  columns::ValueCoding coding{columns::ValueKind::floating, field.width};
  const unsigned exponent_max = field.width == 8 ? 9 : 5;
  const size_t step = (field.words.size() / kExponentSamples) | 1;
  int votes = 0;
  for (size_t row = 0; (field.width == 4 || field.width == 8) && row < field.words.size(); ++row) {
    const uint64_t word = field.words[row];
    if (!field.has(row) || word == 0) continue;
    columns::ValueCoding tried = coding;
    while (tried.exponent <= exponent_max && tried.predict(columns::digits_of(tried, word, 0)) != word)
      ++tried.exponent;
    votes += tried.exponent <= exponent_max ? 1 : -1;
    if (tried.exponent <= exponent_max) coding = tried;
    row += step - 1;
  }
  if (votes <= 0) coding.kind = columns::ValueKind::integer;
  return coding;
}

class NumbersWriter {
 public:
  explicit NumbersWriter(const ReadingBlock& block)
      : block_(block), words_(block.rows()), parts_(block.series.size() + block.rows()) {}

  void write(Bytes& out) {
    write_header();
    for (size_t i = 0; i < block_.series.size(); ++i) words_[i] = block_.series[i].rows;
    write_list(words_.data(), block_.series.size());
    if (take(block_.series_at)) write_list(words_.data(), block_.series.size());
    if (take(block_.row_at)) write_column(words_);
    if (take(block_.row_expires)) write_column(words_);
    write_column(block_.times);
    write_column(block_.tails);
    bits_.number(block_.fields.size());
    for (const ReadingBlock::Field& field : block_.fields) write_field(field);
    MUST(block_.names.size() + texts_.size() <= kReadingTextBytesMax);
    ByteWriter(out).sized_bytes(pack_text(texts_));
    bits_.finish(out);
  }

 private:
  void write_header() {
    bits_.number(block_.schema.raw);
    bits_.bits((block_.marks.given ? 1u : 0) | (block_.marks.by_clock ? 2u : 0) | (block_.marks.ahead ? 4u : 0), 3);
    bits_.signed_number(static_cast<uint64_t>(block_.at.raw));
    bits_.number(block_.ttl);
    if (block_.ttl != 0) {
      bits_.signed_number(static_cast<uint64_t>(block_.expires.raw));
      bits_.number(block_.boot);
    }
    bits_.number(block_.tail_bytes);
  }

  // Writes the flag of optional times, and copies them to words_.
  template <class T>
  bool take(const std::vector<T>& times) {
    static_assert(sizeof(T) == sizeof(uint64_t));
    bits_.flag(!times.empty());
    if (!times.empty()) std::memcpy(words_.data(), times.data(), times.size() * sizeof(T));
    return !times.empty();
  }

  [[gnu::noinline]] void write_list(const uint64_t* values, size_t count) {
    uint64_t base = 0;
    for (size_t at = 0; at < count; at += kListGroup) {
      const std::span group(values + at, std::min(kListGroup, count - at));
      auto least = static_cast<int64_t>(group[0]), most = least;
      if (std::memcmp(group.data(), group.data() + 1, group.size_bytes() - sizeof base) != 0)
        for (const uint64_t value : group) {
          least = std::min(least, static_cast<int64_t>(value));
          most = std::max(most, static_cast<int64_t>(value));
        }
      bits_.signed_number(static_cast<uint64_t>(least) - base);
      base = static_cast<uint64_t>(least);
      const unsigned width = columns::width_of(static_cast<uint64_t>(most) - base);
      bits_.number(width);
      if (width == 0) continue;
      for (const uint64_t value : group) bits_.bits(value - base, width);
    }
  }

  [[gnu::noinline]] void write_column(const Words& values, std::span<const uint8_t> absent = {}) {
    if (absent.empty() && block_.series.size() == values.size()) return write_list(values.data(), values.size());
    uint64_t *const firsts = parts_.data(), *const steps = firsts + block_.series.size();
    size_t first_count = 0, step_count = 0;
    for (const ReadingBlock::Series& series : block_.series) {
      size_t row = series.first_row;
      const size_t end = series.end_row();
      while (row < end && !absent.empty() && absent[row] != 0) ++row;
      if (row == end) continue;
      uint64_t last = firsts[first_count++] = values[row];
      while (++row < end) {
        if (!absent.empty() && absent[row] != 0) continue;
        steps[step_count++] = values[row] - last;
        last = values[row];
      }
    }
    write_list(firsts, first_count);
    write_list(steps, step_count);
  }

  void write_field(const ReadingBlock::Field& field) {
    bits_.number(field.column.raw);
    bits_.number(field.width);
    bits_.flag(!field.absent.empty());
    std::ranges::copy(field.absent, words_.begin());
    write_list(words_.data(), field.absent.size());
    const columns::ValueCoding coding = coding_of(field);
    if (coding.kind == columns::ValueKind::floating) return write_floating(field, coding);
    bits_.number(0);
    const unsigned unused = 64 - 8u * field.width;
    for (size_t row = 0; row < words_.size(); ++row) {
      if (field.width != 0) {
        words_[row] = static_cast<uint64_t>(static_cast<int64_t>(field.words[row] << unused) >> unused);
      } else if (field.has(row)) {
        const BytesView text = block_.text(field.words[row]);
        MUST(text.size() <= kReadingValueBytesMax);
        words_[row] = text.size();
        texts_ += text;
      }
    }
    write_column(words_, field.absent);
  }

  void write_floating(const ReadingBlock::Field& field, columns::ValueCoding coding) {
    bits_.number(coding.exponent + 1u);
    columns::BitWriter corrections;
    for (size_t row = 0, corrected = 0, rows = words_.size(); row < rows; ++row) {
      if (!field.has(row)) continue;
      const uint64_t word = field.words[row], digits = words_[row] = columns::digits_of(coding, word, 0);
      const uint64_t correction = word - coding.predict(digits);
      if (correction == 0) continue;
      corrections.number(row + 1 - std::exchange(corrected, row + 1));
      corrections.signed_number(correction);
    }
    write_column(words_, field.absent);
    bits_.append(corrections);
    bits_.number(0);
  }

  const ReadingBlock& block_;
  columns::BitWriter bits_;
  Words words_, parts_;
  Bytes texts_;
};

// Completes a block that has its names and texts.
class NumbersReader {
 public:
  NumbersReader(BytesView bits, ReadingBlock& block)
      : block_(block),
        padded_(Bytes(bits) + Bytes(columns::kBitPaddingBytes, '\0')),
        end_(static_cast<uint32_t>(8 * bits.size())),
        in_(padded_.data(), 0, end_) {}

  bool read() {
    read_header();
    const Words counts = read_list(block_.series.size());
    for (size_t i = 0; i < counts.size(); ++i) {
      if (counts[i] == 0 || counts[i] > kReadingRowsMax - rows_) return false;
      block_.series[i].first_row = rows_;
      rows_ += block_.series[i].rows = static_cast<uint32_t>(counts[i]);
    }
    if (flag()) assign(read_list(counts.size()), block_.series_at);
    if (flag()) assign(read_column(), block_.row_at);
    if (flag()) assign(read_column(), block_.row_expires);
    block_.times = read_column();
    block_.tails = read_column();
    block_.fields.resize(static_cast<size_t>(number(std::min(kReadingFieldsMax, kReadingCellsMax / rows_))));
    for (ReadingBlock::Field& field : block_.fields)
      if (in_.bad() || !read_field(field)) return false;
    return !in_.bad() && end_ - in_.position() < 8 && text_at_ == block_.texts.size();
  }

 private:
  [[gnu::noinline]] bool flag() { return in_.flag(); }
  [[gnu::noinline]] uint64_t number(uint64_t most = UINT64_MAX) {
    const uint64_t value = in_.number();
    return value <= most ? value : in_.fail();
  }
  uint64_t signed_number() { return columns::unfold_sign(number()); }

  template <class T>
  static void assign(const Words& words, std::vector<T>& times) {
    times.resize(words.size());
    std::memcpy(static_cast<void*>(times.data()), words.data(), words.size() * sizeof(T));
  }

  void read_header() {
    block_.schema = SchemaVersion{number()};
    block_.marks = {.given = flag(), .by_clock = flag(), .ahead = flag()};
    block_.at = Timestamp{static_cast<int64_t>(signed_number())};
    block_.ttl = static_cast<uint32_t>(number(UINT32_MAX));
    if (block_.ttl != 0) {
      block_.expires = Seconds{static_cast<int64_t>(signed_number())};
      block_.boot = static_cast<uint32_t>(number(UINT32_MAX));
    }
    block_.tail_bytes = static_cast<uint8_t>(number(8));
  }

  [[gnu::noinline]] Words read_list(size_t count) {
    Words values(count);
    uint64_t base = 0;
    for (size_t at = 0; at < count; at += kListGroup) {
      base += signed_number();
      const auto width = static_cast<unsigned>(number(64));
      const std::span group(&values[at], std::min(kListGroup, count - at));
      if (width == 0)
        std::ranges::fill(group, base);
      else
        for (uint64_t& value : group) value = base + in_.bits(width);
    }
    return values;
  }

  [[gnu::noinline]] Words read_column(std::span<const uint8_t> absent = {}) {
    size_t first_count = block_.series.size(), cells = rows_;
    if (absent.empty() && first_count == cells) return read_list(cells);
    for (size_t i = 0; !absent.empty() && i < block_.series.size(); ++i) {
      const ReadingBlock::Series& series = block_.series[i];
      const auto missing = static_cast<size_t>(std::ranges::count(absent.subspan(series.first_row, series.rows), 1));
      cells -= missing;
      first_count -= missing == series.rows ? 1 : 0;
    }
    const Words firsts = read_list(first_count), steps = read_list(cells - first_count);
    auto first = firsts.begin(), step = steps.begin();
    Words values(rows_);
    for (const ReadingBlock::Series& series : block_.series) {
      uint64_t last = 0;
      bool is_first = true;
      for (size_t row = series.first_row; row < series.end_row(); ++row)
        if (absent.empty() || absent[row] == 0)
          values[row] = last += std::exchange(is_first, false) ? *first++ : *step++;
    }
    return values;
  }

  bool read_field(ReadingBlock::Field& field) {
    field.column = ColumnId{static_cast<uint32_t>(number(UINT32_MAX))};
    field.width = static_cast<uint8_t>(number(8));
    const Words absent = read_list(flag() ? rows_ : 0);
    field.absent.resize(absent.size());
    std::ranges::transform(absent, field.absent.begin(), [](uint64_t word) { return word != 0; });
    const uint64_t exponent = number(field.width == 4 || field.width == 8 ? columns::kExponentMax + 1 : 0);
    field.words = read_column(field.absent);
    if (field.width == 0) return place_texts(field.words);
    if (exponent != 0) {
      const columns::ValueCoding coding{columns::ValueKind::floating, field.width, static_cast<uint8_t>(exponent - 1)};
      for (uint64_t& word : field.words) word = coding.predict(word);
      for (uint64_t corrected = 0, gap = number(rows_); gap != 0; gap = number(rows_ - corrected)) {
        corrected += gap;
        field.words[static_cast<size_t>(corrected - 1)] += signed_number();
      }
    }
    if (const uint64_t mask = mask_of_bytes(field.width); mask != UINT64_MAX)
      for (uint64_t& word : field.words) word &= mask;
    return true;
  }

  bool place_texts(Words& lengths) {
    for (uint64_t& word : lengths) {
      if (word > kReadingValueBytesMax) return false;
      word |= std::exchange(text_at_, text_at_ + word) << 32;
    }
    return true;
  }

  ReadingBlock& block_;
  const Bytes padded_;
  const uint32_t end_;
  columns::BitReader in_;
  uint32_t rows_ = 0;
  uint64_t text_at_ = 0;
};

}  // namespace

bool is_encoded_block(BytesView record) { return record.starts_with(kBlockMark); }

void ReadingCodec::encode(const ReadingBlock& block, Bytes& out) {
  MUST(is_valid(block));
  ByteWriter writer(out);
  writer.bytes(kBlockMark);
  writer.u8(kReadingVersion);
  writer.unsigned_vint(block.series.size());
  write_names(block, writer);
  NumbersWriter(block).write(out);
}

Result<ReadingBlock> ReadingCodec::decode(const TableId& table, BytesView encoded) {
  ByteReader in(encoded);
  if (in.bytes(kBlockMark.size()) != kBlockMark || in.u8() != kReadingVersion)
    return fail(Errc::corrupt, "reading block: unknown version");
  const uint64_t count = in.unsigned_vint();
  const BytesView names = in.sized_bytes(), texts = in.sized_bytes();
  ReadingBlock block{.table = table};
  if (in.bad() || count == 0 || count > kReadingRowsMax || !read_names(names, static_cast<size_t>(count), block))
    return fail(Errc::corrupt, "reading block: malformed list of series");
  if (in.left() > kBitBytesMax || !unpack_text(texts, kReadingTextBytesMax, block.texts) ||
      !NumbersReader(in.rest(), block).read() || !is_valid(block))
    return fail(Errc::corrupt, "reading block: malformed rows");
  return block;
}

void ReadingCodec::write_names(const ReadingBlock& block, ByteWriter& out) {
  const auto is_cut_alike = [](const ReadingBlock::Series& a, const ReadingBlock::Series& b) {
    return a.name_at == b.name_at && a.statics_bytes == b.statics_bytes && a.key_bytes == b.key_bytes &&
           a.head_bytes == b.head_bytes;
  };
  for (const KnownNames& known : known_)
    if (known.names == block.names && std::ranges::equal(known.series, block.series, is_cut_alike))
      return out.sized_bytes(known.encoded);
  const Bytes encoded = encode_series_names(block);
  out.sized_bytes(encoded);
  remember(block, encoded);
}

bool ReadingCodec::read_names(BytesView encoded, size_t count, ReadingBlock& block) {
  for (const KnownNames& known : known_) {
    if (known.series.size() != count || known.encoded != encoded) continue;
    block.series = known.series;
    block.names = known.names;
    return true;
  }
  if (!decode_series_names(encoded, count, block)) return false;
  remember(block, encoded);
  return true;
}

// If more lists take turns than fit, evicting at each miss would copy every list and find none.
void ReadingCodec::remember(const ReadingBlock& block, BytesView encoded) {
  const size_t bytes = block.series.size() * sizeof block.series[0] + block.names.size() + encoded.size();
  const auto is_full = [&] { return known_.size() == kKnownListsMax || known_bytes_ + bytes > kKnownBytesMax; };
  if (block.series.size() < kKnownSeriesLeast || bytes > kKnownBytesMax) return;
  if (is_full() && ++misses_ % kMissesPerEviction != 0) return;
  for (; is_full(); known_.pop_front()) known_bytes_ -= known_.front().bytes;
  known_.push_back({block.series, block.names, Bytes(encoded), bytes});
  known_bytes_ += bytes;
}

}  // namespace ringlet
