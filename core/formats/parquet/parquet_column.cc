// A page is made from its levels and values when it is full, packed, and appended to those before it.
#include "core/formats/parquet/parquet_column.h"

#include <lz4.h>

#include <algorithm>
#include <bit>
#include <cmath>

#include "core/base/checksum.h"
#include "core/base/crc32.h"
#include "core/base/must.h"

namespace ringlet {
namespace {

constexpr size_t kRangeBytesMax = 64;  // longer texts are not told as least or greatest

void append_varint(uint64_t value, Bytes& out) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

template <class T>
T number(BytesView value) {
  return std::bit_cast<T>(load_little<std::conditional_t<sizeof(T) == 4, uint32_t, uint64_t>>(value.data()));
}

bool is_below(ParquetType type, BytesView a, BytesView b) {
  switch (type) {
    case ParquetType::int32:
      return number<int32_t>(a) < number<int32_t>(b);
    case ParquetType::int64:
      return number<int64_t>(a) < number<int64_t>(b);
    case ParquetType::float_:
      return number<float>(a) < number<float>(b);
    case ParquetType::double_:
      return number<double>(a) < number<double>(b);
    default:
      return a < b;
  }
}

bool has_order(ParquetType type, BytesView value) {
  if (type == ParquetType::float_) return !std::isnan(number<float>(value));
  if (type == ParquetType::double_) return !std::isnan(number<double>(value));
  return value.size() <= kRangeBytesMax;
}

}  // namespace

// --- levels and dictionary -----------------------------------------------------------------------------------------------

void ParquetLevels::add(uint8_t level) {
  if (level != level_) end_run();
  level_ = level;
  ++count_;
}

void ParquetLevels::end_run() {
  if (count_ == 0) return;
  append_varint(count_ << 1, runs_);
  runs_.push_back(static_cast<char>(level_));
  count_ = 0;
}

void ParquetLevels::take(Bytes& out) {
  end_run();
  ByteWriter writer(out);
  writer.little(static_cast<uint32_t>(runs_.size()));
  writer.bytes(runs_);
  runs_.clear();
}

size_t ParquetDictionary::slot_of(BytesView value) const {
  size_t slot = hash64(value) & (slots_.size() - 1);
  while (slots_[slot] != 0 && plain(slots_[slot] - 1).substr(prefix_bytes_) != value)
    slot = (slot + 1) & (slots_.size() - 1);
  return slot;
}

void ParquetDictionary::grow() {
  slots_.assign(std::max<size_t>(64, slots_.size() * 2), 0);
  for (uint32_t index = 0; index < begins_.size(); ++index)
    slots_[slot_of(plain(index).substr(prefix_bytes_))] = index + 1;
}

uint32_t ParquetDictionary::index_of(BytesView value) {
  if (2 * begins_.size() >= slots_.size()) grow();
  const size_t slot = slot_of(value);
  if (slots_[slot] != 0) return slots_[slot] - 1;
  begins_.push_back(static_cast<uint32_t>(values_.size()));
  ByteWriter out(values_);
  if (prefix_bytes_ != 0) out.little(static_cast<uint32_t>(value.size()));
  out.bytes(value);
  slots_[slot] = static_cast<uint32_t>(begins_.size());
  return slots_[slot] - 1;
}

void ParquetDictionary::clear() {
  values_.clear();
  begins_.clear();
  slots_.clear();
}

// --- the column ------------------------------------------------------------------------------------------------------------

ParquetColumn::ParquetColumn(Leaf leaf, ParquetCodec codec)
    : leaf_(std::move(leaf)),
      codec_(codec),
      dictionary_(leaf_.type == ParquetType::byte_array),
      by_dictionary_(leaf_.type != ParquetType::boolean) {}

void ParquetColumn::add(uint8_t repetition, uint8_t definition, BytesView value) {
  ++entries_;
  if (leaf_.repetition_max > 0) repetitions_.add(repetition);
  if (leaf_.definition_max > 0) definitions_.add(definition);
  if (definition < leaf_.definition_max) return;
  note_range(value);
  if (by_dictionary_)
    indexes_.push_back(dictionary_.index_of(value));
  else
    append_plain(value);
  ++value_count_;
  value_bytes_ += value.size();
}

void ParquetColumn::note_range(BytesView value) {
  if (!ranged_) return;
  ranged_ = has_order(leaf_.type, value);
  if (!ranged_) return;
  if (!least_ || is_below(leaf_.type, value, *least_)) least_ = value;
  if (!greatest_ || is_below(leaf_.type, *greatest_, value)) greatest_ = value;
}

void ParquetColumn::append_plain(BytesView value) {
  if (leaf_.type == ParquetType::boolean) {
    const size_t bit = value_count_ % 8;
    if (bit == 0) plain_.push_back('\0');
    plain_.back() = static_cast<char>(plain_.back() | (value[0] != 0 ? 1 << bit : 0));
    return;
  }
  ByteWriter out(plain_);
  if (leaf_.type == ParquetType::byte_array) out.little(static_cast<uint32_t>(value.size()));
  out.bytes(value);
}

void ParquetColumn::end_row() {
  if (++rows_ == kParquetPageRows || value_bytes_ >= kParquetPageBytes) end_page();
}

size_t ParquetColumn::bytes() const {
  return pages_.size() + dictionary_.bytes() + plain_.size() + 4 * indexes_.size();
}

void ParquetColumn::leave_dictionary() {
  by_dictionary_ = false;
  for (const uint32_t index : indexes_) plain_.append(dictionary_.plain(index));
  indexes_.clear();
  if (dictionary_pages_ == 0) dictionary_.clear();
}

void ParquetColumn::append_indexes() {
  const int bits = std::max(1, static_cast<int>(std::bit_width(dictionary_.size() - 1)));
  body_.push_back(static_cast<char>(bits));
  const size_t groups = (indexes_.size() + 7) / 8;
  append_varint(groups << 1 | 1, body_);
  const size_t end = body_.size() + groups * static_cast<size_t>(bits);
  uint64_t waiting = 0;
  int waiting_bits = 0;
  for (const uint32_t index : indexes_) {
    waiting |= uint64_t{index} << waiting_bits;
    for (waiting_bits += bits; waiting_bits >= 8; waiting_bits -= 8, waiting >>= 8)
      body_.push_back(static_cast<char>(waiting));
  }
  if (waiting_bits > 0) body_.push_back(static_cast<char>(waiting));
  body_.resize(end, '\0');
  indexes_.clear();
}

void ParquetColumn::end_page() {
  if (entries_ == 0) return;
  group_entries_ += entries_;
  group_values_ += value_count_;
  if (by_dictionary_ &&
      (dictionary_.plain().size() > kParquetDictionaryBytes || 2 * dictionary_.size() > group_values_))
    leave_dictionary();
  body_.clear();
  if (leaf_.repetition_max > 0) repetitions_.take(body_);
  if (leaf_.definition_max > 0) definitions_.take(body_);
  const bool indexed = by_dictionary_ && value_count_ > 0;
  if (indexed) append_indexes();
  body_.append(plain_);
  plain_.clear();
  append_page(false, entries_, indexed ? ParquetEncoding::dictionary : ParquetEncoding::plain, body_, pages_);
  ++(indexed ? dictionary_pages_ : plain_pages_);
  rows_ = entries_ = 0;
  value_count_ = value_bytes_ = 0;
}

void ParquetColumn::append_page(bool is_dictionary, uint32_t values, ParquetEncoding encoding, BytesView body,
                                Bytes& out) {
  BytesView stored = body;
  if (codec_ == ParquetCodec::lz4_raw) {
    MUST(body.size() <= LZ4_MAX_INPUT_SIZE);
    const int size = static_cast<int>(body.size()), bound = LZ4_compressBound(size);
    resize_for_overwrite(packed_, static_cast<size_t>(bound));
    const int packed = LZ4_compress_default(body.data(), packed_.data(), size, bound);
    MUST(packed > 0);
    stored = BytesView(packed_).substr(0, static_cast<size_t>(packed));
  }
  const size_t before = out.size();
  ThriftWriter header(out);
  header.i32(1, is_dictionary ? 2 : 0);
  header.i32(2, static_cast<int32_t>(body.size()));
  header.i32(3, static_cast<int32_t>(stored.size()));
  header.i32(4, static_cast<int32_t>(crc32_of(stored)));
  header.begin(is_dictionary ? 7 : 5);
  header.i32(1, static_cast<int32_t>(values));
  header.i32(2, static_cast<int32_t>(encoding));
  if (!is_dictionary) {
    header.i32(3, static_cast<int32_t>(ParquetEncoding::levels));
    header.i32(4, static_cast<int32_t>(ParquetEncoding::levels));
  }
  header.end();
  header.end();
  plain_size_ += out.size() - before + body.size();
  out.append(stored);
}

Result<ParquetColumn::Sizes> ParquetColumn::end_group(PartFile& file, ThriftWriter& metadata) {
  end_page();
  const uint64_t begin = file.bytes();
  if (dictionary_pages_ > 0) {
    Bytes dictionary;
    append_page(true, static_cast<uint32_t>(dictionary_.size()), ParquetEncoding::plain, dictionary_.plain(),
                dictionary);
    TRY_STATUS(file.append(dictionary));
  }
  const uint64_t data_begin = file.bytes();
  TRY_STATUS(file.append(pages_));
  const Sizes sizes{plain_size_, file.bytes() - begin};

  metadata.begin_element();
  metadata.i64(2, static_cast<int64_t>(begin));
  metadata.begin(3);
  metadata.i32(1, static_cast<int32_t>(leaf_.type));
  std::vector<ParquetEncoding> encodings = {ParquetEncoding::levels};
  if (plain_pages_ > 0 || dictionary_pages_ > 0) encodings.push_back(ParquetEncoding::plain);
  if (dictionary_pages_ > 0) encodings.push_back(ParquetEncoding::dictionary);
  metadata.list(2, ThriftWriter::Of::i32, encodings.size());
  for (const ParquetEncoding encoding : encodings) metadata.element(static_cast<int32_t>(encoding));
  metadata.list(3, ThriftWriter::Of::text, leaf_.path.size());
  for (const std::string& name : leaf_.path) metadata.element(BytesView(name));
  metadata.i32(4, static_cast<int32_t>(codec_));
  metadata.i64(5, static_cast<int64_t>(group_entries_));
  metadata.i64(6, static_cast<int64_t>(sizes.plain));
  metadata.i64(7, static_cast<int64_t>(sizes.packed));
  metadata.i64(9, static_cast<int64_t>(data_begin));
  if (data_begin != begin) metadata.i64(11, static_cast<int64_t>(begin));
  metadata.begin(12);
  metadata.i64(3, static_cast<int64_t>(group_entries_ - group_values_));
  if (ranged_ && least_) {
    metadata.text(5, *greatest_);
    metadata.text(6, *least_);
  }
  metadata.end();
  metadata.end();
  metadata.end();

  dictionary_.clear();
  by_dictionary_ = leaf_.type != ParquetType::boolean;
  dictionary_pages_ = plain_pages_ = 0;
  pages_.clear();
  plain_size_ = group_entries_ = group_values_ = 0;
  ranged_ = true;
  least_.reset();
  greatest_.reset();
  return sizes;
}

}  // namespace ringlet
