// A field is null where it is missing, is the word for null, or holds nothing but blanks for a column that is no text.
#include "cli/transfer/import_values.h"

#include <algorithm>

#include "cli/client/cell_text.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"

namespace ringlet::cli {
namespace {

std::string advice_on_width(const CsvRecord& record, size_t expected) {
  if (record.fields.size() > expected) return {};
  for (const char other : {';', '\t', '|', ','}) {
    size_t count = 0;
    for (const auto& text : record.fields) count += text ? static_cast<size_t>(std::ranges::count(*text, other)) : 0;
    if (count > 0 && count + 1 >= record.fields.size() &&
        (record.fields.size() == 1 || (other != ',' && count + 1 >= expected)))
      return "; if the file has another delimiter, add --delimiter '" +
             (other == '\t' ? "tab" : std::string(1, other)) + "'";
  }
  return std::string(kShortRowsAdvice);
}

}  // namespace

Result<std::optional<Bytes>> value_of(const std::optional<std::string>& field, const TableColumn& column,
                                      const Type& type, const FileOptions& options, bool gives_advice) {
  // cqlsh means an empty text where nothing stands, once null has a word of its own.
  if (!field && options.of_cqlsh && !options.nulls.empty() && !options.is_null("") && is_text(type)) return Bytes{};
  if (!field || options.is_null(*field)) return std::nullopt;
  // Nothing but blanks, or quoted as all fields are by some programs: no number, and no date.
  if (!is_text(type) && field->find_first_not_of(" \t") == std::string::npos) return std::nullopt;
  const auto wrong = [&](const std::string& what) {
    return fail(Errc::invalid, "column " + column.name + ": " + what);
  };
  const auto advice = [&] { return gives_advice ? advice_for(options.forms, type, *field) : ""; };
  if (!is_valid_utf8(*field)) return wrong("not valid UTF-8; for a file from Windows, try --encoding windows-1252");
  if (type.kind == TypeKind::text && !options.of_cqlsh) return *field;  // no other form applies to text
  if (options.forms.dates.empty())
    if (const Status meant = refuse_mistaken_number(type, *field); !meant) return wrong(meant.error().detail);
  const auto text = as_cql_writes(options.forms, type, options.of_cqlsh ? without_ways_of_cqlsh(type, *field) : *field);
  if (!text) return wrong(text.error().detail + advice());
  auto bytes = parse_cell(type, *text);
  if (!bytes) return wrong(bytes.error().detail + advice());
  return std::move(*bytes);
}

Status check_fields(const CsvRecord& record, std::span<const FileField> fields) {
  const auto& texts = record.fields;
  const bool has_more = std::any_of(texts.begin() + static_cast<ptrdiff_t>(std::min(texts.size(), fields.size())),
                                    texts.end(), [](const auto& text) { return text.has_value(); });
  if (texts.size() < fields.size() || has_more)
    return fail(Errc::invalid, counted(texts.size(), "field") + " for " + counted(fields.size(), "column") +
                                   advice_on_width(record, fields.size()));
  for (size_t i = 0; i < fields.size(); ++i)
    if (!fields[i].column && texts[i] && !texts[i]->empty() && !fields[i].may_hold_text)
      return fail(Errc::invalid, "field " + std::to_string(i + 1) + " contains " + quoted_excerpt(*texts[i]) +
                                     ", but its column has no name");
  return {};
}

Result<CqlValues> values_of(const CsvRecord& record, std::span<const FileField> fields, const FileColumns& file,
                            const FileOptions& options) {
  TRY_STATUS(check_fields(record, fields));
  CqlValues values;
  values.reserve(file.columns.size());
  for (size_t i = 0; i < fields.size(); ++i) {
    if (!fields[i].column) continue;
    const size_t at = values.size();
    TRY(auto value, value_of(record.fields[i], file.columns[at], *file.types[at], options));
    values.push_back(std::move(value));
  }
  return values;
}

std::vector<std::string> notes_on(const CsvRecord& record, std::span<const FileField> fields, const FileColumns& file,
                                  const FileOptions& options, ValueNotes& notes) {
  std::vector<std::string> found;
  for (size_t i = 0, value = 0; i < fields.size(); ++i) {
    if (!fields[i].column && !fields[i].is_index) continue;
    const size_t at = fields[i].column ? value++ : 0;
    const std::optional<std::string>& field = record.fields[i];
    if (!field || options.is_null(*field)) continue;
    std::string note = fields[i].is_index ? notes.note_for_index(*field)
                                          : notes.note_for(options.forms, file.columns[at], *file.types[at], *field);
    if (!note.empty()) found.push_back(std::move(note));
  }
  return found;
}

std::vector<RecordPart> parts_of(std::span<const TableColumn> columns, bool is_dense) {
  std::vector<RecordPart> parts;
  const auto add = [&](uint32_t clustering_max, bool is_row) {
    RecordPart& part = parts.emplace_back(RecordPart{{}, is_row});
    for (size_t i = 0; i < columns.size(); ++i) {
      if (columns[i].role == ColumnRole::clustering && columns[i].position >= clustering_max) continue;
      if (is_row || columns[i].role != ColumnRole::regular) part.values.push_back(i);
    }
  };
  add(UINT32_MAX, true);
  const auto clustering =
      static_cast<uint32_t>(std::ranges::count(columns, ColumnRole::clustering, &TableColumn::role));
  if (clustering > 0 && std::ranges::count(columns, ColumnRole::static_column, &TableColumn::role) > 0) add(0, false);
  for (uint32_t kept = 1; is_dense && kept < clustering; ++kept) add(kept, true);
  return parts;
}

Result<size_t> part_of(const CqlValues& values, std::span<const TableColumn> columns,
                       std::span<const RecordPart> parts) {
  const auto lacks_key = [&](size_t i) { return !values[i] && columns[i].is_key(); };
  for (size_t at = 0; at < parts.size(); ++at) {
    const std::vector<size_t>& named = parts[at].values;
    bool fits = true;
    for (size_t i = 0, next = 0; fits && i < columns.size(); ++i) {
      const bool is_named = next < named.size() && named[next] == i;
      next += is_named ? 1 : 0;
      fits = is_named ? !lacks_key(i) : !values[i];
    }
    if (fits) return at;
  }
  const size_t missing = *std::ranges::find_if(parts.front().values, lacks_key);
  return fail(Errc::invalid, "column " + columns[missing].name + ": the key is empty");
}

}  // namespace ringlet::cli
