// Values stay text here, so that they are converted like the fields of CSV.
#include "cli/transfer/json_rows.h"

#include "cli/transfer/column_types.h"
#include "cli/transfer/dataset/json_records.h"
#include "cli/transfer/split_time.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/ingest/mqtt/json_members.h"
#include "core/series/description.h"

namespace ringlet::cli {

std::vector<FileField> fields_for_json(std::span<const TableColumn> columns, std::span<const std::string> skipped,
                                       BytesView head) {
  std::vector<FileField> fields(columns.size());
  for (size_t i = 0; i < columns.size(); ++i) {
    const TableColumn& column = columns[i];
    const bool is_from_time = column.role == ColumnRole::clustering && column.name == series::kNanosColumn &&
                              !head.contains(json_quoted(column.name));
    if (!is_from_time && !column.is_constant && !is_among(column.name, skipped)) fields[i].column = i;
  }
  return fields;
}

Status read_json_row(BytesView object, std::span<const std::string> skipped, bool adds_columns,
                     std::vector<TableColumn>& columns, std::vector<FileField>& fields, CsvRecord& row,
                     std::span<const std::string> joined_time) {
  TRY(const JsonValue json, parse_record(object));
  TRY(const std::vector<ingest::JsonMember> members, ingest::leaves_of(json, nullptr));
  CsvRecord names, texts;
  for (const ingest::JsonMember& member : members) {
    names.fields.emplace_back(member.name);
    texts.fields.emplace_back(member.value->items.empty() ? member.value->text : to_text(*member.value));
  }
  if (!joined_time.empty()) {
    TRY(const SplitTime split, SplitTime::find(joined_time, columns, adds_columns, names));
    TRY_STATUS(split.join(texts));
  }
  row.fields.assign(columns.size(), std::nullopt);
  for (size_t i = 0; i < members.size(); ++i) {
    if (!names.fields[i] || is_among(*names.fields[i], skipped)) continue;
    const std::string& name = *names.fields[i];
    auto column = find_column(name, columns);
    if (!column && adds_columns) {
      TRY_STATUS(ingest::check_name(column_name_of(name), "member"));
      TRY_STATUS(check_column_count(columns.size() + 1));
      column = columns.size();
      columns.push_back({column_name_of(name)});
      fields.push_back({column});
      row.fields.emplace_back();
    }
    if (!column)
      return fail(Errc::invalid, column_named(name, columns).error().detail + std::string(kSkipColumnsAdvice));
    if (!fields[*column].column || row.fields[*column])
      return fail(Errc::invalid, "the member " + quoted_excerpt(name) + " is a second value for the column " +
                                     columns[*column].name + std::string(kSkipColumnsAdvice));
    row.fields[*column] = std::move(texts.fields[i]);
  }
  for (size_t i = 0; i < columns.size(); ++i)
    if (!row.fields[i] && columns[i].is_key() && names_identifier(columns[i].name)) row.fields[i] = "";
  return {};
}

}  // namespace ringlet::cli
