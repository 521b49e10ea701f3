// Numbers of fields, meanings and repetitions are those of Parquet's metadata.
#include "core/formats/parquet/parquet_reader.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>

#include "core/data/json_value.h"
#include "core/data/text_value.h"
#include "core/data/value.h"
#include "core/formats/parquet/thrift_reader.h"

namespace ringlet {
namespace {

constexpr size_t kTailBytes = 8, kMetadataBytesMax = 64u << 20;
constexpr size_t kElementsMax = 1'000'000;  // of one list
constexpr int64_t kJulianDayOf1970 = 2440588, kDayMs = 86'400'000;

enum Repetition : int64_t { required = 0, optional = 1, repeated = 2 };
enum Meaning : int64_t {  // of the union LogicalType
  none = 0,
  text = 1,
  map = 2,
  enumeration = 4,
  decimal = 5,
  date = 6,
  time = 7,
  timestamp = 8,
  integer = 10,
  json = 12,
  uuid = 14,
  float16 = 15
};

struct Element {  // of the schema, which is a tree in preorder
  std::string name;
  uint8_t type = 0;
  int64_t value_bytes = 0, repetition = required, children = 0;
  int64_t meaning = none, scale = 0, unit = 1;  // unit: 1 milliseconds, 2 micro, 3 nano
  bool is_unsigned = false, has_name = false;
};

// The older way to say it.
void take_converted(int64_t converted, Element& element) {
  constexpr int64_t kMeanings[] = {text,    map,     map,       none,      enumeration, decimal, date,
                                   time,    time,    timestamp, timestamp, integer,     integer, integer,
                                   integer, integer, integer,   integer,   integer,     json};
  if (converted < 0 || converted >= std::ssize(kMeanings)) return;
  element.meaning = kMeanings[converted];
  element.unit = converted == 8 || converted == 10 ? 2 : 1;
  element.is_unsigned = 11 <= converted && converted <= 14;
}

void take_meaning(ThriftReader& in, Element& element) {
  in.begin();
  while (const int meaning = in.next_field()) {
    element.meaning = meaning;
    in.begin();
    while (const int field = in.next_field()) {
      if (meaning == integer && field == 2) {
        element.is_unsigned = in.number() == 0;
      } else if ((meaning == time || meaning == timestamp) && field == 2) {
        in.begin();
        while (const int unit = in.next_field()) {
          element.unit = unit;
          in.skip();
        }
      } else {
        in.skip();  // a decimal's scale is told beside it, too
      }
    }
  }
}

Element read_element(ThriftReader& in) {
  Element element;
  int64_t converted = -1;
  in.begin();
  while (const int field = in.next_field()) {
    element.has_name |= field == 4;
    if (field == 1)
      element.type = in.code();
    else if (field == 2)
      element.value_bytes = in.number();
    else if (field == 3)
      element.repetition = in.number();
    else if (field == 4)
      element.name = in.text();
    else if (field == 5)
      element.children = in.number();
    else if (field == 6)
      converted = in.number();
    else if (field == 7)
      element.scale = in.number();
    else if (field == 10)
      take_meaning(in, element);
    else
      in.skip();
  }
  if (element.meaning == none) take_converted(converted, element);
  return element;
}

bool read_has_nulls(ThriftReader& in) {  // from Statistics
  bool has_nulls = false;
  in.begin();
  while (const int field = in.next_field())
    if (field == 3)
      has_nulls = in.number() > 0;
    else
      in.skip();
  return has_nulls;
}

size_t read_definition_levels(ThriftReader& in) {  // from SizeStatistics, which has a count for each level
  size_t levels = 0;
  in.begin();
  while (const int field = in.next_field()) {
    if (field != 3) {
      in.skip();
      continue;
    }
    levels = in.list();
    for (size_t i = 0; i < levels && !in.bad(); ++i) in.skip();
  }
  return levels;
}

ParquetChunk read_chunk(ThriftReader& in) {
  ParquetChunk chunk;
  uint64_t dictionary = 0;
  in.begin();
  while (const int field = in.next_field()) {
    if (field != 3) {
      in.skip();
      continue;
    }
    in.begin();
    while (const int one = in.next_field()) {
      if (one == 1)
        chunk.type = static_cast<ParquetType>(in.code());
      else if (one == 4)
        chunk.codec = static_cast<ParquetCodec>(in.code());
      else if (one == 5)
        chunk.entries = static_cast<uint64_t>(in.number());
      else if (one == 7)
        chunk.bytes = static_cast<uint64_t>(in.number());
      else if (one == 9)
        chunk.offset = static_cast<uint64_t>(in.number());
      else if (one == 11)
        dictionary = static_cast<uint64_t>(in.number());
      else if (one == 12)
        chunk.has_nulls = read_has_nulls(in);
      else if (one == 16)
        chunk.definition_levels = read_definition_levels(in);
      else
        in.skip();
    }
  }
  if (dictionary != 0) chunk.offset = std::min(chunk.offset, dictionary);
  return chunk;
}

// IEEE 754 binary16: a sign, 5 bits of exponent and 10 of fraction.
double from_half(uint16_t bits) {
  const int exponent = bits >> 10 & 0x1F, fraction = bits & 0x3FF;
  double magnitude = exponent == 0 ? std::ldexp(fraction, -24) : std::ldexp(0x400 + fraction, exponent - 25);
  if (exponent == 0x1F) magnitude = fraction == 0 ? HUGE_VAL : std::numeric_limits<double>::quiet_NaN();
  return (bits & 0x8000) != 0 ? -magnitude : magnitude;
}

// A row has one entry in each column, or more in a list or a map.
bool agrees(const ParquetChunk& chunk, const ParquetLeaf& leaf, uint64_t rows) {
  if (chunk.type.value_or(leaf.type) != leaf.type || (chunk.has_nulls && leaf.definition_max == 0)) return false;
  if (chunk.definition_levels != 0 && chunk.definition_levels != leaf.definition_max + 1U) return false;
  return leaf.repetition_max == 0 ? chunk.entries == rows : chunk.entries >= rows;
}

bool is_text(const Type& type) { return type.kind == TypeKind::text || type.kind == TypeKind::ascii; }

}  // namespace

// Makes fields and leaves of the elements.
class ParquetReader::Schema {
 public:
  Schema(std::vector<Element> elements, ParquetReader& reader) : elements_(std::move(elements)), reader_(reader) {}

  bool take() {  // false: it is no tree
    if (elements_.empty()) return false;
    for (at_ = 1; at_ < elements_.size();) {
      const size_t top = at_;
      Field field = field_at(top);
      field.first_leaf = reader_.leaves_.size();
      if (!add_leaves(0, 0, 0)) return false;
      reader_.fields_.push_back(std::move(field));
    }
    return std::ssize(reader_.fields_) == elements_.front().children;
  }

 private:
  static constexpr int kDepthMax = 32;

  bool is_value(size_t at) const {
    return at < elements_.size() && elements_[at].children == 0 && elements_[at].repetition != repeated;
  }

  Field field_at(size_t top) const {
    const Element& element = elements_[top];
    Field field{.name = element.name};
    if (is_value(top)) return field;
    if (element.children == 0) {  // repeated by itself
      field.shape = ParquetField::Shape::list;
      field.element_from = 1;
      return field;
    }
    const Element* const inner = top + 1 < elements_.size() ? &elements_[top + 1] : nullptr;
    field.null_below = element.repetition == required ? 0 : 1;
    field.element_from = field.null_below + 1;
    const bool has_elements =
        element.repetition != repeated && element.children == 1 && inner != nullptr && inner->repetition == repeated;
    if (has_elements && (inner->children == 0 || (inner->children == 1 && is_value(top + 2))))
      field.shape = ParquetField::Shape::list;
    else if (has_elements && element.meaning == map && inner->children == 2 && is_value(top + 2) && is_value(top + 3))
      field.shape = ParquetField::Shape::map;
    else
      field.problem = "it is a struct, or nested: write it as JSON text";
    return field;
  }

  bool add_leaves(int repetitions, int definitions, int depth) {
    if (at_ == elements_.size() || depth == kDepthMax) return false;
    const Element& element = elements_[at_++];
    if (!element.has_name || element.repetition < required || element.repetition > repeated) return false;
    repetitions += element.repetition == repeated ? 1 : 0;
    definitions += element.repetition != required ? 1 : 0;
    for (int64_t child = 0; child < element.children; ++child)
      if (!add_leaves(repetitions, definitions, depth + 1)) return false;
    if (element.children != 0) return true;
    const auto type = static_cast<ParquetType>(element.type);
    if (type > ParquetType::fixed_bytes) return false;
    if (type == ParquetType::fixed_bytes && (element.value_bytes <= 0 || element.value_bytes > INT32_MAX)) return false;
    Leaf leaf{.stored = {type, static_cast<uint32_t>(element.value_bytes), static_cast<uint8_t>(repetitions),
                         static_cast<uint8_t>(definitions)},
              .is_unsigned = element.is_unsigned};
    set_kind(element, leaf);
    reader_.leaves_.push_back(leaf);
    return true;
  }

  static void set_kind(const Element& element, Leaf& leaf) {
    constexpr TypeKind kOfNumbers[] = {TypeKind::boolean, TypeKind::int_,    TypeKind::bigint, TypeKind::timestamp,
                                       TypeKind::float_,  TypeKind::double_, TypeKind::blob,   TypeKind::blob};
    constexpr int64_t kThousands[] = {1, 1, 1000, 1'000'000, 1'000'000};
    const int64_t parts = kThousands[std::clamp<int64_t>(element.unit, 1, 3)];  // of a millisecond
    leaf.kind = kOfNumbers[element.type];
    leaf.unit = parts;
    if (element.meaning == text || element.meaning == enumeration || element.meaning == json) {
      leaf.kind = TypeKind::text;
    } else if (element.meaning == decimal) {
      leaf.kind = TypeKind::decimal;
      leaf.unit = element.scale;
    } else if (element.meaning == date) {
      leaf.kind = TypeKind::date;
    } else if (element.meaning == time) {
      leaf.kind = TypeKind::time;
      leaf.unit = 1'000'000 / parts;
    } else if (element.meaning == timestamp) {
      leaf.kind = TypeKind::timestamp;
    } else if (element.meaning == uuid) {
      leaf.kind = TypeKind::uuid;
    } else if (element.meaning == float16 && leaf.stored.type == ParquetType::fixed_bytes && element.value_bytes == 2) {
      leaf.kind = TypeKind::double_;
    } else if (leaf.kind == TypeKind::int_ && leaf.is_unsigned) {
      leaf.kind = TypeKind::bigint;
    }
  }

  const std::vector<Element> elements_;
  ParquetReader& reader_;
  size_t at_ = 0;
};

Result<std::unique_ptr<ParquetReader>> ParquetReader::open(std::unique_ptr<File> file, std::string name) {
  std::unique_ptr<ParquetReader> reader(new ParquetReader(std::move(file), std::move(name)));
  const auto wrong = [&reader] { return fail(Errc::corrupt, reader->name_ + " is corrupt or not a Parquet file"); };
  TRY(const uint64_t size, reader->file_->size_now());
  char tail[kTailBytes];
  if (size < kTailBytes + kParquetMagic.size()) return wrong();
  TRY(size_t read, reader->file_->read_now(size - kTailBytes, tail));
  const uint32_t bytes = load_little<uint32_t>(tail);
  if (read != kTailBytes || BytesView(tail + 4, 4) != kParquetMagic || bytes > size - kTailBytes) return wrong();
  if (bytes > kMetadataBytesMax) return fail(Errc::invalid, reader->name_ + " has more than 64 MiB of metadata");
  Bytes metadata;
  resize_for_overwrite(metadata, bytes);
  TRY(read, reader->file_->read_now(size - kTailBytes - bytes, metadata));
  if (read != bytes || !reader->read_metadata(metadata)) return wrong();
  return reader;
}

// The metadata has no checksum, so whatever it says twice must agree.
Status ParquetReader::read_metadata(BytesView metadata) {
  const auto wrong = [] { return fail(Errc::corrupt, ""); };
  ThriftReader in(metadata);
  std::vector<Element> elements;
  std::optional<uint64_t> stated_rows;
  bool has_groups = false;
  while (const int field = in.next_field()) {
    if (field == 2) {
      for (size_t n = in.list(); n > 0 && !in.bad(); --n) elements.push_back(read_element(in));
    } else if (field == 3) {
      stated_rows = static_cast<uint64_t>(in.number());
    } else if (field == 4) {
      has_groups = true;
      for (size_t n = in.list(); n > 0 && !in.bad(); --n) {
        Group& group = groups_.emplace_back();
        in.begin();
        while (const int one = in.next_field()) {
          if (one == 1)
            for (size_t chunks = in.list(); chunks > 0 && !in.bad(); --chunks) group.chunks.push_back(read_chunk(in));
          else if (one == 3)
            group.rows = static_cast<uint64_t>(in.number());
          else
            in.skip();
        }
      }
    } else {
      in.skip();
    }
  }
  if (in.bad() || !Schema(std::move(elements), *this).take()) return wrong();
  if (!has_groups || !stated_rows) return wrong();
  if (*stated_rows != 0 && *stated_rows != rows()) return wrong();  // some writers leave it at 0
  for (const Group& group : groups_) {
    if (group.chunks.size() != leaves_.size()) return wrong();
    for (size_t i = 0; i < leaves_.size(); ++i)
      if (!agrees(group.chunks[i], leaves_[i].stored, group.rows)) return wrong();
  }
  return {};
}

uint64_t ParquetReader::rows() const {
  uint64_t rows = 0;
  for (const Group& group : groups_) rows += group.rows;
  return rows;
}

Status ParquetReader::want(std::vector<size_t> fields) {
  for (const size_t number : fields) {
    const Field& field = fields_[number];
    if (!field.problem.empty())
      return fail(Errc::invalid, name_ + ": column " + field.name + " cannot be read: " + field.problem);
    Wanted& wanted = wanted_.emplace_back(Wanted{.field = number});
    const size_t leaves = field.shape == ParquetField::Shape::map ? 2 : 1;
    for (size_t i = 0; i < leaves; ++i) wanted.pages.emplace_back(*file_, name_, leaves_[field.first_leaf + i].stored);
    wanted.elements.resize(leaves);
  }
  return {};
}

Result<bool> ParquetReader::next() {
  bool is_first = false;
  for (; rows_left_ == 0; is_first = true) {
    if (group_ == groups_.size()) return false;
    const Group& group = groups_[group_++];
    rows_left_ = group.rows;
    for (Wanted& wanted : wanted_)
      for (size_t i = 0; i < wanted.pages.size(); ++i)
        TRY_STATUS(wanted.pages[i].begin(group.chunks[fields_[wanted.field].first_leaf + i]));
  }
  --rows_left_;
  for (Wanted& wanted : wanted_) {
    const bool is_one = fields_[wanted.field].shape == ParquetField::Shape::one;
    if (is_one && !is_first) TRY_STATUS(wanted.pages[0].advance());
    for (const ParquetPages& pages : wanted.pages)
      if (pages.ended())
        return fail(Errc::corrupt, name_ + " is corrupt: a column has fewer values than there are rows");
    if (!is_one) TRY_STATUS(read_elements(wanted));
  }
  return true;
}

// They end where the next row begins.
Status ParquetReader::read_elements(Wanted& wanted) {
  const Field& field = fields_[wanted.field];
  for (size_t i = 0; i < wanted.pages.size(); ++i) {
    ParquetPages& pages = wanted.pages[i];
    const Leaf& leaf = leaves_[field.first_leaf + i];
    auto& elements = wanted.elements[i];
    elements.clear();
    wanted.is_null = pages.definition() < field.null_below;
    do {
      if (elements.size() == kElementsMax) return fail(Errc::corrupt, name_ + ": a list exceeds the maximum length");
      if (pages.definition() == leaf.stored.definition_max) {
        TRY(Bytes value, convert(leaf, pages.value()));
        elements.emplace_back(std::move(value));
      } else if (pages.definition() >= field.element_from) {
        elements.emplace_back();
      }
      TRY_STATUS(pages.advance());
    } while (!pages.ended() && pages.repetition() != 0);
  }
  return {};
}

Result<std::optional<Bytes>> ParquetReader::value(size_t number, const Type& type) const {
  const Wanted& wanted = wanted_[number];
  const Field& field = fields_[wanted.field];
  const Leaf* const leaf = &leaves_[field.first_leaf];
  if (field.shape == ParquetField::Shape::one) {
    const ParquetPages& pages = wanted.pages[0];
    if (pages.definition() != leaf->stored.definition_max) return std::nullopt;
    TRY(Bytes value, convert(*leaf, pages.value()));
    return as_type(*leaf, std::move(value), type);
  }
  if (wanted.is_null) return std::nullopt;
  const size_t leaves = wanted.pages.size();
  const bool fits = leaves == 2 ? type.kind == TypeKind::map
                                : type.kind == TypeKind::list || type.kind == TypeKind::set ||
                                      (type.kind == TypeKind::vector && type.dimension == wanted.elements[0].size());
  if (!fits || wanted.elements.front().size() != wanted.elements.back().size())
    return fail(Errc::invalid,
                std::string("a ") + (leaves == 2 ? "map" : "list") + " cannot be converted to " + to_cql(type));
  std::vector<std::optional<Bytes>> parts;
  for (size_t i = 0; i < wanted.elements[0].size(); ++i)
    for (size_t k = 0; k < leaves; ++k) {
      const auto& element = wanted.elements[k][i];
      std::optional<Bytes> part;
      if (element) {
        TRY(part, as_type(leaf[k], *element, *type.parameters[k]));
      }
      if (!part) return fail(Errc::invalid, "null is not allowed as an element of " + to_cql(type));
      parts.push_back(std::move(part));
    }
  return normalize(type, join_elements(type, std::vector<std::optional<BytesView>>(parts.begin(), parts.end())));
}

bool ParquetReader::holds_text(size_t wanted) const {
  const Field& field = fields_[wanted_[wanted].field];
  return field.shape == ParquetField::Shape::one && leaves_[field.first_leaf].kind == TypeKind::text;
}

// As CQL has a value of the leaf's own kind.
Result<Bytes> ParquetReader::convert(const Leaf& leaf, BytesView value) {
  const ParquetType stored = leaf.stored.type;
  int64_t number = 0;
  if (stored == ParquetType::int32) {
    const auto small = load_little<int32_t>(value.data());
    number = leaf.is_unsigned ? int64_t{static_cast<uint32_t>(small)} : small;
  } else if (stored == ParquetType::int64) {
    number = load_little<int64_t>(value.data());
    if (leaf.is_unsigned && number < 0) return fail(Errc::invalid, "a number above 9223372036854775807");
  }
  Bytes bytes;
  ByteWriter out(bytes);
  switch (leaf.kind) {
    case TypeKind::int_:
      out.big(static_cast<int32_t>(number));
      return bytes;
    case TypeKind::bigint:
      out.big(number);
      return bytes;
    case TypeKind::float_:
      out.big(load_little<uint32_t>(value.data()));
      return bytes;
    case TypeKind::double_:
      out.big(stored == ParquetType::fixed_bytes
                  ? std::bit_cast<uint64_t>(from_half(load_little<uint16_t>(value.data())))
                  : load_little<uint64_t>(value.data()));
      return bytes;
    case TypeKind::date:
      out.big(static_cast<uint32_t>(number) + (uint32_t{1} << 31));
      return bytes;
    case TypeKind::time:
      out.big(static_cast<int64_t>(static_cast<uint64_t>(number) * static_cast<uint64_t>(leaf.unit)));
      return bytes;
    case TypeKind::timestamp:
      if (stored == ParquetType::int96)
        number = (load_little<int32_t>(value.data() + 8) - kJulianDayOf1970) * kDayMs +
                 load_little<int64_t>(value.data()) / 1'000'000;
      else
        number = number / leaf.unit - (number % leaf.unit < 0 ? 1 : 0);
      out.big(number);
      return bytes;
    case TypeKind::decimal:
      out.big(static_cast<int32_t>(leaf.unit));
      if (stored == ParquetType::int32 || stored == ParquetType::int64)
        out.big(number);
      else
        out.bytes(value);
      return bytes;
    default:
      return Bytes(value);
  }
}

// pandas keeps whole numbers beside nulls as doubles, and days as timestamps. From 2^53 on a double may be a rounded number.
static std::string text_for(TypeKind wanted, TypeKind stored, BytesView value) {
  using enum TypeKind;
  std::string shown = show_text(stored, value);
  if (stored == timestamp && wanted == date && load_big<int64_t>(value.data()) % kDayMs == 0)
    return shown.substr(0, shown.find_first_of(" T"));
  const bool wants_integer =
      wanted == tinyint || wanted == smallint || wanted == int_ || wanted == bigint || wanted == varint;
  if (!wants_integer) return shown;
  if (stored == decimal && shown.contains('.') && shown.find_first_not_of('0', shown.find('.') + 1) == shown.npos)
    return shown.substr(0, shown.find('.'));
  if (stored != double_ && stored != float_) return shown;
  const double number = stored == float_ ? std::bit_cast<float>(load_big<uint32_t>(value.data()))
                                         : std::bit_cast<double>(load_big<uint64_t>(value.data()));
  const bool is_exact = std::abs(number) < (stored == float_ ? 0x1p24 : 0x1p53) && number == std::trunc(number);
  return is_exact ? std::to_string(static_cast<int64_t>(number)) : shown;
}

Result<std::optional<Bytes>> ParquetReader::as_type(const Leaf& leaf, Bytes value, const Type& type) {
  const bool is_16 = leaf.kind == TypeKind::blob && value.size() == 16;
  const bool as_it_is = (leaf.kind == type.kind && type.kind != TypeKind::decimal) ||
                        (leaf.kind == TypeKind::blob && is_text(type)) ||
                        (is_16 && (type.kind == TypeKind::uuid || type.kind == TypeKind::timeuuid));
  if (as_it_is) {
    TRY_STATUS(validate(type, value));
    return value;
  }
  TRY_STATUS(validate(*native_type(leaf.kind), value));
  if (leaf.kind == TypeKind::text && !type.parameters.empty()) {
    TRY(const JsonValue json, parse_json(value));
    return from_json(type, json);
  }
  if (!type.parameters.empty()) return fail(Errc::invalid, "a single value cannot be converted to " + to_cql(type));
  const std::string shown = text_for(type.kind, leaf.kind, value);
  if (!is_text(type) && shown.find_first_not_of(" \t") == std::string::npos) return std::nullopt;
  TRY(Bytes parsed, parse_text(type.kind, shown));
  return parsed;
}

}  // namespace ringlet
