// Levels say how deep a value is there: of a list 0 it is null, 1 empty, 2 an element is null, 3 an element is there; of a map the
// same, but keys cannot be null.
#include "core/formats/parquet/parquet_writer.h"

#include "core/base/must.h"

namespace ringlet {
namespace {

using Shape = ParquetField::Shape;

constexpr int kOptional = 1, kRepeated = 2;  // a field's repetition; 0: required

// What old readers and new ones go by: converted_type, and a field of the union logicalType.
void write_meaning(ParquetMeaning meaning, ThriftWriter& out) {
  const auto of_integer = [&out](int8_t bits, int converted) {
    out.i32(6, converted);
    out.begin(10);
    out.begin(10);
    out.i8(1, bits);
    out.flag(2, true);  // signed
    out.end();
    out.end();
  };
  const auto simple = [&out](int converted, int logical) {
    out.i32(6, converted);
    out.begin(10);
    out.empty_struct(logical);
    out.end();
  };
  switch (meaning) {
    case ParquetMeaning::none:
      return;
    case ParquetMeaning::text:
      return simple(0, 1);
    case ParquetMeaning::date:
      return simple(6, 6);
    case ParquetMeaning::int8:
      return of_integer(8, 15);
    case ParquetMeaning::int16:
      return of_integer(16, 16);
    case ParquetMeaning::timestamp_ms:
      out.i32(6, 9);
      out.begin(10);
      out.begin(8);
      out.flag(1, true);  // of UTC
      out.begin(2);
      out.empty_struct(1);  // milliseconds
      out.end();
      out.end();
      out.end();
      return;
  }
}

void write_leaf(const std::string& name, const ParquetValue& value, int repetition, ThriftWriter& out) {
  out.begin_element();
  out.i32(1, static_cast<int32_t>(value.type));
  out.i32(3, repetition);
  out.text(4, name);
  write_meaning(value.meaning, out);
  out.end();
}

void write_group(const std::string& name, int repetition, int children, ThriftWriter& out) {
  out.begin_element();
  out.i32(3, repetition);
  out.text(4, name);
  out.i32(5, children);
  out.end();
}

// An outer group whose meaning is that of a list or a map.
void write_collection(const std::string& name, bool is_map, ThriftWriter& out) {
  out.begin_element();
  out.i32(3, kOptional);
  out.text(4, name);
  out.i32(5, 1);
  out.i32(6, is_map ? 1 : 3);
  out.begin(10);
  out.empty_struct(is_map ? 2 : 3);
  out.end();
  out.end();
}

void write_field(const ParquetField& field, ThriftWriter& out) {
  if (field.shape == Shape::one) return write_leaf(field.name, field.value, field.required ? 0 : kOptional, out);
  const bool is_map = field.shape == Shape::map;
  write_collection(field.name, is_map, out);
  write_group(is_map ? "key_value" : "list", kRepeated, is_map ? 2 : 1, out);
  if (is_map) write_leaf("key", field.key, 0, out);
  write_leaf(is_map ? "value" : "element", field.value, kOptional, out);
}

size_t schema_elements(const ParquetField& field) {
  return field.shape == Shape::one ? 1 : field.shape == Shape::list ? 3 : 4;
}

}  // namespace

ParquetWriter::ParquetWriter(PartFile& file, std::vector<ParquetField> fields, const ParquetOptions& options)
    : file_(file), fields_(std::move(fields)), options_(options) {
  for (const ParquetField& field : fields_) {
    first_column_.push_back(columns_.size());
    const auto add_column = [&](std::vector<std::string> path, ParquetType type, int repetition, int definition) {
      columns_.emplace_back(ParquetColumn::Leaf{std::move(path), type, static_cast<uint8_t>(repetition),
                                                static_cast<uint8_t>(definition)},
                            options.codec);
    };
    if (field.shape == Shape::one) add_column({field.name}, field.value.type, 0, field.required ? 0 : 1);
    if (field.shape == Shape::list) add_column({field.name, "list", "element"}, field.value.type, 1, 3);
    if (field.shape != Shape::map) continue;
    add_column({field.name, "key_value", "key"}, field.key.type, 1, 2);
    add_column({field.name, "key_value", "value"}, field.value.type, 1, 3);
  }
}

Result<std::unique_ptr<ParquetWriter>> ParquetWriter::begin(PartFile& file, std::vector<ParquetField> fields,
                                                            const ParquetOptions& options) {
  TRY_STATUS(file.append(kParquetMagic));
  return std::unique_ptr<ParquetWriter>(new ParquetWriter(file, std::move(fields), options));
}

void ParquetWriter::add_null(size_t field) {
  MUST(!fields_[field].required);
  const size_t column = first_column_[field];
  columns_[column].add(0, 0, {});
  if (fields_[field].shape == Shape::map) columns_[column + 1].add(0, 0, {});
}

void ParquetWriter::add(size_t field, std::optional<BytesView> value) {
  if (!value) return add_null(field);
  MUST(fields_[field].shape == Shape::one);
  columns_[first_column_[field]].add(0, fields_[field].required ? 0 : 1, *value);
}

void ParquetWriter::add_elements(size_t field, std::span<const std::optional<BytesView>> elements) {
  const bool is_map = fields_[field].shape == Shape::map;
  ParquetColumn* const column = &columns_[first_column_[field]];
  if (elements.empty()) {
    column->add(0, 1, {});
    if (is_map) column[1].add(0, 1, {});
    return;
  }
  for (size_t i = 0; i < elements.size(); ++i) {
    const uint8_t repetition = i < (is_map ? 2 : 1) ? 0 : 1;
    const bool is_key = is_map && i % 2 == 0;
    const uint8_t definition = is_key ? 2 : elements[i] ? 3 : 2;
    MUST(!is_key || elements[i]);
    column[is_map && !is_key ? 1 : 0].add(repetition, definition, elements[i].value_or(BytesView{}));
  }
}

Status ParquetWriter::end_row() {
  ++rows_;
  ++rows_in_group_;
  size_t held = 0;
  for (ParquetColumn& column : columns_) {
    column.end_row();
    held += column.bytes();
  }
  return held < options_.group_bytes ? Status{} : end_group();
}

Status ParquetWriter::end_group() {
  if (rows_in_group_ == 0) return {};
  const uint64_t begin = file_.bytes();
  ThriftWriter out(groups_);
  out.list(1, ThriftWriter::Of::structure, columns_.size());
  ParquetColumn::Sizes sum;
  for (ParquetColumn& column : columns_) {
    TRY(const ParquetColumn::Sizes sizes, column.end_group(file_, out));
    sum.plain += sizes.plain;
    sum.packed += sizes.packed;
  }
  out.i64(2, static_cast<int64_t>(sum.plain));
  out.i64(3, static_cast<int64_t>(rows_in_group_));
  out.i64(5, static_cast<int64_t>(begin));
  out.i64(6, static_cast<int64_t>(sum.packed));
  out.i16(7, static_cast<int16_t>(group_count_));
  out.end();
  ++group_count_;
  rows_in_group_ = 0;
  return {};
}

Status ParquetWriter::finish() {
  TRY_STATUS(end_group());
  Bytes metadata;
  ThriftWriter out(metadata);
  out.i32(1, 2);  // version
  size_t elements = 1;
  for (const ParquetField& field : fields_) elements += schema_elements(field);
  out.list(2, ThriftWriter::Of::structure, elements);
  out.begin_element();
  out.text(4, "schema");
  out.i32(5, static_cast<int32_t>(fields_.size()));
  out.end();
  for (const ParquetField& field : fields_) write_field(field, out);
  out.i64(3, static_cast<int64_t>(rows_));
  out.list(4, ThriftWriter::Of::structure, group_count_);
  metadata.append(groups_);
  out.text(
      6, "ringlet version 1 (build 0)");  // some readers trust no statistics of writers whose version they cannot read
  out.list(7, ThriftWriter::Of::structure, columns_.size());
  for (size_t i = 0; i < columns_.size(); ++i) {  // least and greatest follow the order of each type
    out.begin_element();
    out.empty_struct(1);
    out.end();
  }
  out.end();
  ByteWriter(metadata).little(static_cast<uint32_t>(metadata.size()));
  metadata.append(kParquetMagic);
  return file_.append(metadata);
}

}  // namespace ringlet
