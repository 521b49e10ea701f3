// The first field of a line is the annotation's name, and empty in headers and rows.
#include "cli/transfer/annotated_csv.h"

#include <algorithm>
#include <bit>
#include <charconv>

#include "cli/transfer/foreign_forms.h"
#include "core/base/numbers.h"
#include "core/data/time_text.h"
#include "core/series/description.h"

namespace ringlet::cli {
namespace {

constexpr std::pair<std::string_view, TypeKind> kDatatypes[] = {{"string", TypeKind::text},
                                                                {"double", TypeKind::double_},
                                                                {"long", TypeKind::bigint},
                                                                {"unsignedLong", TypeKind::varint},
                                                                {"boolean", TypeKind::boolean},
                                                                {"dateTime", TypeKind::timestamp},
                                                                {"dateTime:RFC3339", TypeKind::timestamp},
                                                                {"dateTime:RFC3339Nano", TypeKind::timestamp},
                                                                {"duration", TypeKind::text},
                                                                {"base64Binary", TypeKind::text}};

std::string text_at(const std::vector<std::optional<std::string>>& texts, size_t i) {
  return i < texts.size() ? texts[i].value_or("") : "";
}

std::string typed_name(const AnnotatedField& field) {
  return column_name_of(field.name) + '_' + to_cql(*native_type(field.type));
}

}  // namespace

bool is_annotated(BytesView text) {
  text.remove_prefix(std::min(text.find_first_not_of("\r\n\""), text.size()));
  if (text.starts_with("#group") && text.substr(0, text.find('\n')).contains("false")) return true;
  return text.starts_with("#datatype") ||
         ((text.starts_with("#default") || text.starts_with("#constant")) && text.contains("\n#datatype"));
}

bool describes_query(std::string_view name) {
  return name == kInfluxResult || name == "_table" || name == "_start" || name == "_stop";
}

bool is_exact_as_double(std::string_view integer) {
  constexpr int kMantissaBits = 53;
  if (integer.starts_with('-')) integer.remove_prefix(1);
  uint64_t size = 0;
  const auto parsed = std::from_chars(integer.begin(), integer.end(), size);
  return parsed.ec != std::errc::result_out_of_range && std::bit_width(size) - std::countr_zero(size) <= kMantissaBits;
}

Result<AnnotatedCsv::Line> AnnotatedCsv::take(const CsvRecord& record) {
  const std::string first = text_at(record.fields, 0);
  if (first.starts_with("#datatype ") || first.starts_with("#constant"))
    return fail(Errc::invalid,
                "these are the annotations of `influx write`, which import does not read; convert the file to line "
                "protocol with `influx write dryrun`, or skip them with --skip-lines");
  if (first.starts_with('#')) {
    Texts* const annotation = first == "#datatype"  ? &datatypes_
                              : first == "#group"   ? &groups_
                              : first == "#default" ? &defaults_
                                                    : nullptr;
    if (annotation == nullptr) return Line::other;
    if (!expects_header_) datatypes_ = groups_ = defaults_ = {};
    expects_header_ = true;
    *annotation = record.fields;
    return Line::other;
  }
  if (!expects_header_ && is_error_)
    return fail(Errc::invalid, "the export is incomplete, because InfluxDB reported the error " +
                                   quoted_excerpt(text_at(record.fields, 1)) + "; export the data again");
  if (!expects_header_ && !header_.empty()) return record.fields == header_ ? Line::other : Line::row;
  TRY_STATUS(take_header(record));
  return is_error_ ? Line::other : Line::header;
}

Status AnnotatedCsv::take_header(const CsvRecord& record) {
  expects_header_ = false;
  header_ = record.fields;
  is_error_ = text_at(header_, 1) == "error" && text_at(header_, 2) == "reference";
  if (!text_at(header_, 0).empty())
    return fail(Errc::invalid,
                "a header below annotations must begin with an empty field; skip them with --skip-lines");
  TRY_STATUS(check_column_count(header_.size()));
  fields_.assign(header_.size(), {});
  time_field_.reset();
  for (size_t i = 1; i < header_.size(); ++i) {
    AnnotatedField& field = fields_[i];
    field.name = text_at(header_, i);
    if (field.name.empty()) continue;
    if ((i == 1 && field.name == "result") || (i == 2 && field.name == "table")) field.name.insert(0, "_");
    const std::string datatype = text_at(datatypes_, i);
    const auto* known = std::ranges::find(kDatatypes, datatype, &std::pair<std::string_view, TypeKind>::first);
    if (known == std::end(kDatatypes))
      return fail(Errc::invalid, "the field " + field.name + " has the unknown #datatype " + quoted_excerpt(datatype) +
                                     "; export the file with `influx query --raw`");
    field.type = known->second;
    field.is_grouped = text_at(groups_, i) == "true";
    if (std::string fallback = text_at(defaults_, i); !fallback.empty()) field.fallback = std::move(fallback);
    if (field.name == kInfluxTime) time_field_ = i;
  }
  return {};
}

Status AnnotatedCsv::add_columns(std::vector<TableColumn>& columns, std::span<const std::string> skipped) {
  for (const AnnotatedField& field : fields_) {
    if (field.name.empty() || is_among(field.name, skipped)) continue;
    std::string name = column_name_of(field.name);
    auto column = find_column(name, columns);
    if (column && added_[*column].type != field.type) {
      name = typed_name(field);
      column = find_column(name, columns);
    }
    if (column) {
      added_[*column].is_grouped |= field.is_grouped;
      continue;
    }
    columns.push_back({std::move(name)});
    added_.push_back(field);
  }
  return check_column_count(columns.size());
}

Result<std::vector<FileField>> AnnotatedCsv::map_to(std::span<const TableColumn> columns,
                                                    std::span<const std::string> skipped) {
  std::vector<FileField> mapped;
  const auto is_mapped = [&mapped](size_t column) {
    return std::ranges::find(mapped, std::optional(column), &FileField::column) != mapped.end();
  };
  for (AnnotatedField& field : fields_) {
    auto column = find_column(typed_name(field), columns);
    if (!column) column = find_column(field.name, columns);
    if (field.name.empty() || is_among(field.name, skipped) || (!column && describes_query(field.name))) {
      mapped.push_back({std::nullopt, !field.name.empty()});
      continue;
    }
    if (!column)
      return fail(Errc::invalid, column_named(field.name, columns).error().detail + std::string(kSkipColumnsAdvice));
    if (const std::string& first = field_of_column_.try_emplace(columns[*column].name, field.name).first->second;
        first != field.name)
      return fail(Errc::invalid, "the fields " + quoted_excerpt(first) + " and " + quoted_excerpt(field.name) +
                                     " would share the column " + columns[*column].name +
                                     "; rename one in the export's query");
    if (is_mapped(*column)) return fail(Errc::invalid, "two fields map to column " + columns[*column].name);
    if (columns[*column].is_key() && !field.fallback) field.fallback = "";
    mapped.push_back({column});
  }
  for (size_t i = 0; i < columns.size(); ++i) {
    if (!columns[i].is_key() || columns[i].name == series::kNanosColumn || is_mapped(i)) continue;
    fields_.push_back({.name = columns[i].name, .fallback = ""});
    mapped.push_back({i});
  }
  return mapped;
}

Status AnnotatedCsv::read_row(const CsvRecord& record) {
  row_ = record;
  while (row_.fields.size() > width() && !row_.fields.back()) row_.fields.pop_back();
  if (row_.fields.size() != width())
    return fail(Errc::invalid, counted(record.fields.size(), "field") + " for " + counted(width(), "column"));
  row_.fields.resize(fields_.size());
  for (size_t i = 0; i < fields_.size(); ++i) {
    std::optional<std::string>& text = row_.fields[i];
    if (fields_[i].fallback && (!text || text->empty())) text = fields_[i].fallback;
    if (fields_[i].type == TypeKind::double_ && (text == "+Inf" || text == "-Inf"))
      text = text == "+Inf" ? "Infinity" : "-Infinity";
  }
  return {};
}

std::optional<int64_t> AnnotatedCsv::time_micros() const {
  constexpr int64_t kMsMax = INT64_MAX / 1000 - 1;
  if (!time_field_ || !row_.fields[*time_field_]) return std::nullopt;
  const std::string& text = *row_.fields[*time_field_];
  const auto ms = parse_timestamp_ms(text);
  if (!ms) return std::nullopt;
  return std::clamp(*ms, -kMsMax, kMsMax) * 1000 + nanos_of({}, text) / 1000;
}

}  // namespace ringlet::cli
