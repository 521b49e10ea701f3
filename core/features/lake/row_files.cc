// value_of() says which of Parquet's types stands for one of CQL's, and convert() makes the bytes to match.
#include "core/features/lake/row_files.h"

#include <algorithm>

#include "core/data/json_value.h"
#include "core/data/text_value.h"
#include "core/data/value.h"

namespace ringlet {
namespace {

using Shape = ParquetField::Shape;

bool is_simple(const Type& type) { return type.parameters.empty(); }
bool is_text(const Type& type) {
  return type.kind == TypeKind::text || type.kind == TypeKind::ascii || type.kind == TypeKind::blob;
}

ParquetValue value_of(const Type& type) {
  switch (type.kind) {
    case TypeKind::blob:
      return {ParquetType::byte_array, ParquetMeaning::none};
    case TypeKind::boolean:
      return {ParquetType::boolean, ParquetMeaning::none};
    case TypeKind::tinyint:
      return {ParquetType::int32, ParquetMeaning::int8};
    case TypeKind::smallint:
      return {ParquetType::int32, ParquetMeaning::int16};
    case TypeKind::int_:
      return {ParquetType::int32, ParquetMeaning::none};
    case TypeKind::bigint:
    case TypeKind::counter:
      return {ParquetType::int64, ParquetMeaning::none};
    case TypeKind::float_:
      return {ParquetType::float_, ParquetMeaning::none};
    case TypeKind::double_:
      return {ParquetType::double_, ParquetMeaning::none};
    case TypeKind::timestamp:
      return {ParquetType::int64, ParquetMeaning::timestamp_ms};
    case TypeKind::date:
      return {ParquetType::int32, ParquetMeaning::date};
    default:
      return {ParquetType::byte_array, ParquetMeaning::text};
  }
}

ParquetField field_of(const Column& column) {
  const Type& type = *column.type;
  if (!type.is_collection() || !std::ranges::all_of(type.parameters, [](const TypeRef& t) { return is_simple(*t); }))
    return {.name = column.name, .value = value_of(type)};
  if (type.kind != TypeKind::map)
    return {.name = column.name, .shape = Shape::list, .value = value_of(*type.parameters[0])};
  return {.name = column.name,
          .shape = Shape::map,
          .value = value_of(*type.parameters[1]),
          .key = value_of(*type.parameters[0])};
}

// CQL's bytes as Parquet has them. False: null, as the empty value of a number is.
bool convert(const Type& type, BytesView bytes, Bytes& out) {
  out.clear();
  if (is_text(type)) {
    out = bytes;
    return true;
  }
  if (bytes.empty()) return false;
  ByteWriter writer(out);
  switch (type.kind) {
    case TypeKind::boolean:
      writer.u8(bytes[0] != 0 ? 1 : 0);
      return true;
    case TypeKind::tinyint:
      writer.little(int32_t{static_cast<int8_t>(bytes[0])});
      return true;
    case TypeKind::smallint:
      writer.little(int32_t{load_big<int16_t>(bytes.data())});
      return true;
    case TypeKind::int_:
    case TypeKind::float_:
      writer.little(load_big<uint32_t>(bytes.data()));
      return true;
    case TypeKind::date:
      writer.little(load_big<uint32_t>(bytes.data()) - (uint32_t{1} << 31));
      return true;
    case TypeKind::bigint:
    case TypeKind::counter:
    case TypeKind::double_:
    case TypeKind::timestamp:
      writer.little(load_big<uint64_t>(bytes.data()));
      return true;
    default:
      out = is_simple(type) ? show_text(type.kind, bytes) : to_json(type, bytes);
      return true;
  }
}

class ParquetRows final : public RowFile {
 public:
  explicit ParquetRows(TableRef table) : table_(std::move(table)), columns_(table_->star()) {
    for (const Column* column : columns_) fields_.push_back(field_of(*column));
  }
  Status begin(PartFile& file, const ParquetOptions& options) {
    std::vector<ParquetField> fields = fields_;
    fields.push_back({.name = deleted_column(*table_), .value = {ParquetType::boolean}, .required = true});
    TRY(writer_, ParquetWriter::begin(file, std::move(fields), options));
    return {};
  }

  Status add(const LakeRow& row, bool is_deleted) override {
    for (size_t i = 0; i < columns_.size(); ++i) {
      const bool is_key = columns_[i]->kind <= ColumnKind::clustering;
      if (!row.values[i] || (is_deleted && !is_key))
        writer_->add(i, std::nullopt);
      else if (fields_[i].shape != Shape::one)
        TRY_STATUS(add_collection(i, *row.values[i]));
      else if (convert(*columns_[i]->type, *row.values[i], converted_))
        writer_->add(i, converted_);
      else
        writer_->add(i, std::nullopt);
    }
    writer_->add(columns_.size(), BytesView(is_deleted ? "\1" : "\0", 1));
    return writer_->end_row();
  }
  Status finish() override { return writer_->finish(); }

 private:
  Status add_collection(size_t at, BytesView value) {
    const Type& type = *columns_[at]->type;
    TRY(const auto parts, split_elements(type, value));
    const size_t types = type.parameters.size();
    parts_.resize(std::max(parts_.size(), parts.size()));
    elements_.clear();
    for (size_t i = 0; i < parts.size(); ++i) {
      const bool there = parts[i] && convert(*type.parameters[i % types], *parts[i], parts_[i]);
      if (!there && types == 2 && i % 2 == 0) {  // Parquet has no null keys: an empty number among them is left out
        ++i;
        continue;
      }
      elements_.push_back(there ? std::optional<BytesView>(parts_[i]) : std::nullopt);
    }
    writer_->add_elements(at, elements_);
    return {};
  }

  const TableRef table_;
  const std::vector<const Column*> columns_;
  std::vector<ParquetField> fields_;
  std::unique_ptr<ParquetWriter> writer_;
  Bytes converted_;
  std::vector<Bytes> parts_;
  std::vector<std::optional<BytesView>> elements_;
};

class JsonRows final : public RowFile {
 public:
  JsonRows(PartFile& file, TableRef table) : file_(file), table_(std::move(table)), columns_(table_->star()) {
    for (const Column* column : columns_) names_.push_back(json_quoted(column->name) + ": ");
    names_.push_back(json_quoted(deleted_column(*table_)) + ": ");
  }

  Status add(const LakeRow& row, bool is_deleted) override {
    line_ = "{";
    for (size_t i = 0; i < columns_.size(); ++i) {
      const Type& type = *columns_[i]->type;
      const bool is_told = !is_deleted || columns_[i]->kind <= ColumnKind::clustering;
      const bool is_null = !is_told || !row.values[i] || (row.values[i]->empty() && !is_text(type));
      line_ += names_[i] + (is_null ? "null" : to_json(type, *row.values[i])) + ", ";
    }
    line_ += names_.back() + (is_deleted ? "true}\n" : "false}\n");
    return file_.append(line_);
  }
  Status finish() override { return {}; }

 private:
  PartFile& file_;
  const TableRef table_;
  const std::vector<const Column*> columns_;
  std::vector<std::string> names_;
  std::string line_;
};

}  // namespace

std::string deleted_column(const Table& table) {
  std::string name = "_deleted";
  while (table.find(name) != nullptr) name.insert(0, 1, '_');
  return name;
}

Result<std::unique_ptr<RowFile>> parquet_rows(PartFile& file, TableRef table, const ParquetOptions& options) {
  auto rows = std::make_unique<ParquetRows>(std::move(table));
  TRY_STATUS(rows->begin(file, options));
  return rows;
}

std::unique_ptr<RowFile> json_rows(PartFile& file, TableRef table) {
  return std::make_unique<JsonRows>(file, std::move(table));
}

}  // namespace ringlet
