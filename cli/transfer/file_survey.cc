// Each pass opens the file again, so a gzipped one is never stored uncompressed.
#include "cli/transfer/file_survey.h"

#include "cli/transfer/column_types.h"
#include "cli/transfer/import_values.h"
#include "cli/transfer/local_times.h"
#include "cli/transfer/repeat_counter.h"
#include "cli/transfer/unpadded_times.h"
#include "cli/transfer/value_advice.h"
#include "core/base/checksum.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {
namespace {

constexpr size_t kSampleRowsMax = 50'000, kSampleBytesMax = 4u << 20, kTitleLinesMax = 30;

Result<ImportSource> open_source(const SurveyInput& input, FileOptions options) {
  if (input.text) {
    options.path = "-";
    options.encoding = Encoding::utf8;
    options.pieces = [rest = *input.text](const IdleWork&) mutable -> Result<std::string> {
      return std::string(std::exchange(rest, {}));
    };
  }
  TRY(ImportSource source, ImportSource::open(options));
  if (!input.is_all) source.ignore_unfinished_record();
  TRY_STATUS(source.find_own_columns(options));
  return source;
}

// Under the names that --points takes.
void add_arrays(const std::string& prefix, const JsonValue& object, std::vector<std::string>& names) {
  constexpr size_t kNamesMax = 8;
  for (size_t i = 0; i < object.names.size() && names.size() < kNamesMax; ++i) {
    const std::string name = prefix + object.names[i];
    if (object.items[i].kind == JsonValue::Kind::array && std::ranges::count(names, name) == 0) names.push_back(name);
    add_arrays(name + '_', object.items[i], names);
  }
}

// An object without the array is one row, so a misspelled --points would make one row of each.
Status check_points(const SurveyInput& input) {
  FileOptions whole = input.options;
  whole.points.clear();
  whole.joined_time.clear();
  whole.rows_skipped = 0;
  TRY(ImportSource source, open_source(input, whole));
  std::vector<std::string> arrays;
  for (size_t objects = 0, bytes = 0; objects < kSampleRowsMax && bytes <= kSampleBytesMax; ++objects) {
    TRY(const CsvReader::Next next, source.next());
    if (next == CsvReader::Next::end && objects == 0) return {};
    if (next == CsvReader::Next::end) break;
    bytes += source.text().size();
    auto json = parse_record(source.text());
    if (!json && objects == 0) return {};  // the sample reports it
    if (!json) continue;
    ingest::JsonPoints points;
    TRY_STATUS(points.find(*json, input.options.points, /*is_message=*/false));
    if (points.has_member()) return {};
    add_arrays("", *json, arrays);
  }
  std::string advice;
  for (const std::string& name : arrays)
    advice += (advice.empty() ? "add" : " or") + (" --points " + quoted_excerpt(name));
  return fail(Errc::invalid, "--points names " + quoted_excerpt(input.options.points) +
                                 ", but the file's first objects have " +
                                 (arrays.empty() ? "no array; " : "no such array; " + advice + " instead, or ") +
                                 "leave out --points to import each object as one row");
}

// The rows of a file by its own columns. Those that no table could take are skipped and counted.
class Rows {
 public:
  static Result<Rows> open(const SurveyInput& input) {
    TRY(ImportSource source, open_source(input, input.options));
    return Rows(std::move(source), input.errors_max);
  }

  Result<bool> next() {
    while (true) {
      if (was_interrupted()) return fail(Errc::cancelled, "interrupted");
      TRY(const CsvReader::Next next, source_.next());
      if (next == CsvReader::Next::end) return false;
      if (next == CsvReader::Next::bad) {
        TRY_STATUS(reject(source_.problem()));
      } else if (const Status placed = check_fields(source_.record(), source_.fields()); !placed) {
        TRY_STATUS(reject(placed.error().detail + advice_on_fields()));
      } else {
        if (field_of_.empty() || block_ != source_.block()) find_fields();
        return true;
      }
    }
  }

  Status reject(const std::string& problem) {
    if (rejected_++ == 0) first_problem_ = "line " + std::to_string(line()) + ": " + problem;
    if (rejected_ <= errors_max_) return {};
    if (errors_max_ == 0)
      return fail(Errc::invalid, first_problem_ + " (use --max-errors N to tolerate N rejected rows)");
    return fail(Errc::invalid,
                "more than " + counted(errors_max_, "row") + " would be rejected, the first at " + first_problem_);
  }

  const std::optional<std::string>& field(size_t column) const {
    return column < field_of_.size() && field_of_[column] ? source_.record().fields[*field_of_[column]] : absent_;
  }
  // As --columns takes them.
  std::string names() const {
    std::string text;
    for (const std::string& name : source_.header()) text += ',' + column_name_of(name);
    return text.empty() ? text : text.substr(1);
  }
  uint64_t line() const { return source_.line(); }
  uint64_t rejected() const { return rejected_; }
  const std::string& first_problem() const { return first_problem_; }
  const ImportSource& source() const { return source_; }

 private:
  Rows(ImportSource source, uint64_t errors_max) : source_(std::move(source)), errors_max_(errors_max) {}

  void find_fields() {
    block_ = source_.block();
    field_of_.assign(source_.columns().size(), std::nullopt);
    for (size_t i = 0; i < source_.fields().size(); ++i)
      if (const auto column = source_.fields()[i].column) field_of_[*column] = i;
  }

  std::string advice_on_fields() const {
    const size_t names_count = source_.header().size(), fields = source_.record().fields.size();
    if (names_count == 0 || source_.annotated() || fields < names_count || line() > kTitleLinesMax) return {};
    if (fields == names_count + 1 && names_count > 1 && field_of_.empty())
      return "; if the rows begin with a row name, as R writes them, add --columns '," + names() + "' --skip-header";
    return "; skip a title with --skip-lines, or name the fields with --columns and --skip-header";
  }

  ImportSource source_;
  uint64_t errors_max_, rejected_ = 0, block_ = 0;
  std::string first_problem_;
  std::vector<std::optional<size_t>> field_of_;  // by column
  std::optional<std::string> absent_;
};

Result<std::optional<Bytes>> value_as(TypeKind kind, const std::optional<std::string>& field,
                                      const FileOptions& options) {
  return value_of(field, {}, *native_type(kind), options, false);
}

// Most values of a file are such as -12 or 21.5, and need no conversion to be checked.
bool is_short_number(std::string_view text, bool may_have_fraction) {
  if (text.starts_with('-')) text.remove_prefix(1);
  if (text.empty() || text.size() > kExactDigits || text.front() == '.' || text.back() == '.') return false;
  for (const char c : text)
    if ((c < '0' || c > '9') && !(c == '.' && std::exchange(may_have_fraction, false))) return false;
  return true;
}

void add_new_columns(const ImportSource& source, const FileOptions& options, Survey& survey) {
  for (size_t i = survey.columns.size(); i < source.columns().size(); ++i) {
    SurveyedColumn& column = survey.columns.emplace_back(SurveyedColumn{.name = source.columns()[i].name});
    column.nulls = survey.rows;
    if (source.is_json()) {
      column.may_be_absent = names_identifier(column.name);
      // A member that first appears after the sample has only this value to show its type.
      if (i < source.record().fields.size()) column.values = {source.record().fields[i]};
      column.type = type_of(column, options);
      column.values.assign(survey.lines.size(), column.may_be_absent ? std::optional<std::string>("") : std::nullopt);
      if (column.may_be_absent) column.nulls = 0;
    }
    if (!source.annotated()) continue;
    column.declared = source.annotated()->added()[i];
    column.type = column.declared->type;
  }
}

// pandas writes its index into a first field without a name. That is often the time.
Status check_index(const Rows& rows) {
  const std::optional<std::string>& text = rows.source().record().fields.front();
  if (!rows.source().fields().front().is_index || !text || is_row_number(*text)) return {};
  return fail(Errc::invalid, "field 1 has values such as " + quoted_excerpt(*text) +
                                 " but no name; add --columns 'NAME" + rows.names() +
                                 "' --skip-header to keep it, or the same without NAME to skip it");
}

bool repeats_header(const Rows& rows, const Survey& survey) {
  for (size_t i = 0; i < survey.columns.size(); ++i)
    if (column_name_of(rows.field(i).value_or("")) != survey.columns[i].name) return false;
  return true;
}

// nullopt: the import would reject the row.
std::optional<uint64_t> hash_with(uint64_t hash, KeyPart part, const Rows& rows, const Survey& survey,
                                  const FileOptions& options) {
  const SurveyedColumn& column = survey.columns[part.column];
  const std::optional<std::string>& field = rows.field(part.column);
  if (part.is_nanos) return hash64(std::to_string(field ? nanos_of(options.forms, *field) : 0), hash);
  if (column.type == TypeKind::text && !field && (survey.is_annotated || column.may_be_absent)) return hash64({}, hash);
  if (column.type == TypeKind::text && field && !options.of_cqlsh && !options.is_null(*field))
    return hash64(*field, hash);
  const auto value = value_as(column.type, field, options);
  if (!value || !*value) return std::nullopt;
  if (const auto time = column.type == TypeKind::timestamp ? zoned_time_of(field, options) : std::nullopt) {
    // The import keeps the rows of a repeated hour apart, or rejects them.
    if (time->kind == ZonedTime::Kind::repeated) hash += rows.source().record().end;
    Bytes utc;
    ByteWriter(utc).big(time->first_ms);
    return hash64(utc, hash);
  }
  return hash64(**value, hash);
}

std::optional<uint64_t> hash_of_key(const KeyParts& key, const Rows& rows, const Survey& survey,
                                    const FileOptions& options) {
  std::optional<uint64_t> hash = 0;
  for (size_t i = 0; hash && i < key.size(); ++i) hash = hash_with(*hash, key[i], rows, survey, options);
  return hash;
}

// Whether the value fits the column, which may become a double for it.
bool take_value(SurveyedColumn& column, const std::string& text, uint64_t line, bool is_known_to_fit,
                const FileOptions& options) {
  const auto remember = [&](OddValue& first) {
    if (first.line == 0) first = {line, text};
  };
  if (column.type == TypeKind::text) return true;
  const std::string_view word = without_blanks(text);
  if (is_known_to_fit || fits(text, column.type, options)) {
    if (column.type == TypeKind::timestamp) column.has_nanos |= nanos_of(options.forms, word) != 0;
    if (column.type != TypeKind::bigint) return true;
    column.has_long_integer |= word.size() > kExactDigits;
    if (is_code(word)) remember(column.first_code);
    return true;
  }
  const bool is_integer = word.find_first_not_of("-0123456789") == word.npos;  // and too large
  if (column.type == TypeKind::bigint && !column.declared && !column.is_chosen && !is_integer &&
      fits(text, TypeKind::double_, options)) {
    column.type = TypeKind::double_;
    return true;
  }
  ++column.misfits;
  remember(column.first_misfit);
  return false;
}

// An error: the import would reject the row whatever the types.
Status take_row(const Rows& rows, Survey& survey, const KeyParts& key, bool does_key_fit, const FileOptions& options) {
  bool has_misfit = false;
  for (size_t i = 0; i < survey.columns.size(); ++i) {
    SurveyedColumn& column = survey.columns[i];
    const std::optional<std::string>& field = rows.field(i);
    if (column.declared && describes_query(column.name)) continue;
    if (column.may_be_absent && column.type == TypeKind::text && !field) continue;
    if (column.is_untyped && column.first_value.line == 0 && field && !options.is_null(*field) &&
        !without_blanks(*field).empty()) {
      column.first_value = {rows.line(), *field};
      column.type = type_of({.name = column.name, .values = {field}}, options);
    }
    if (const auto time = column.type == TypeKind::timestamp ? zoned_time_of(field, options) : std::nullopt)
      TRY_STATUS(check_not_skipped(*field, *time));
    const bool is_key = std::ranges::find(key, KeyPart{i}) != key.end();
    if (!field || options.is_null(*field) || (column.type != TypeKind::text && without_blanks(*field).empty())) {
      if (is_key)
        return fail(Errc::invalid, "column " + column.name + ": the key is empty; correct it, or use another --key");
      ++column.nulls;
    } else if (!is_valid_utf8(*field) || !take_value(column, *field, rows.line(), is_key && does_key_fit, options)) {
      if (column.declared || column.is_chosen || !is_valid_utf8(*field))
        TRY_STATUS(value_of(field, {.name = column.name}, *native_type(column.type), options));
      has_misfit = true;
    }
  }
  survey.misfit_rows += has_misfit ? 1 : 0;
  return {};
}

}  // namespace

bool is_code(std::string_view text) {
  return text.starts_with('+') || (text.size() > 1 && text[0] == '0' && text[1] >= '0' && text[1] <= '9');
}

bool fits(const std::string& text, TypeKind kind, const FileOptions& options) {
  const bool is_plain = !options.forms.decimal_comma && options.forms.thousands == '\0';
  if (is_plain && (kind == TypeKind::bigint || kind == TypeKind::double_) &&
      is_short_number(text, kind == TypeKind::double_))
    return true;
  return value_as(kind, text, options).has_value();
}

Result<Survey> read_sample(const SurveyInput& input) {
  TRY(Rows rows, Rows::open(input));
  if (!input.options.points.empty()) TRY_STATUS(check_points(input));
  if (joins_time_of_day(input.options)) {
    TRY(ImportSource ahead, open_source(input, input.options));
    TRY_STATUS(refuse_unpadded_times(ahead, input.options));
  }
  Survey survey{.is_annotated = rows.source().annotated().has_value()};
  while (survey.lines.size() + rows.rejected() < kSampleRowsMax || survey.lines.empty()) {
    TRY(const bool has_row, rows.next());
    if (!has_row || (rows.source().record().end > kSampleBytesMax && !survey.lines.empty())) break;
    if (survey.is_annotated) return survey;
    add_new_columns(rows.source(), input.options, survey);
    if (survey.lines.empty() && repeats_header(rows, survey)) continue;
    TRY_STATUS(check_index(rows));
    survey.has_row_numbers |= rows.source().fields().front().is_index && rows.source().record().fields.front();
    if (survey.lines.empty() && rows.source().is_json()) survey.first_object = rows.source().text();
    survey.lines.push_back(rows.line());
    for (size_t i = 0; i < survey.columns.size(); ++i) {
      const std::optional<std::string>& field = rows.field(i);
      const bool is_null = !field || input.options.is_null(*field) || without_blanks(*field).empty();
      survey.columns[i].values.push_back(is_null ? std::nullopt : field);
      if (!field && survey.columns[i].may_be_absent) survey.columns[i].values.back() = "";
    }
  }
  if (!survey.lines.empty()) return survey;
  if (rows.rejected() > 0) return fail(Errc::invalid, "no row can be read; " + rows.first_problem());
  if (!input.is_all) return fail(Errc::invalid, "no row ends in the first part of the input; import it from a file");
  if (!input.options.points.empty())
    return fail(Errc::invalid, "the file has no rows, because the array " + quoted_excerpt(input.options.points) +
                                   " is empty; create the table from a file that has some");
  if (!survey.is_annotated && !rows.source().is_json() && rows.source().columns().empty())
    return fail(Errc::invalid, "no field of the file has a name; name the fields with --columns NAME,...");
  return fail(Errc::invalid, "the file has no rows");
}

Result<uint64_t> check_rows(const SurveyInput& input, Survey& survey, const KeyParts& key) {
  TRY(Rows rows, Rows::open(input));
  RepeatCounter keys;
  while (true) {
    TRY(const bool has_row, rows.next());
    if (!has_row) break;
    add_new_columns(rows.source(), input.options, survey);
    ++survey.rows;
    const auto hash = hash_of_key(key, rows, survey, input.options);
    if (const Status taken = take_row(rows, survey, key, hash.has_value(), input.options); !taken) {
      TRY_STATUS(rows.reject(taken.error().detail));
    } else if (hash && !key.empty()) {
      keys.add(*hash);
    }
  }
  add_new_columns(rows.source(), input.options, survey);  // of a last block without rows
  survey.rejected_rows = rows.rejected();
  if (const auto& annotated = rows.source().annotated())
    for (size_t i = 0; i < survey.columns.size(); ++i) survey.columns[i].declared = annotated->added()[i];
  return keys.finish();
}

Result<std::vector<uint64_t>> count_repeats(const SurveyInput& input, const Survey& survey, const KeyParts& key,
                                            const KeyParts& more) {
  TRY(Rows rows, Rows::open(input));
  std::vector<RepeatCounter> counters;
  for (size_t i = 0; i <= more.size(); ++i) counters.emplace_back(RepeatCounter::kRunHashes / (1 + more.size() / 2));
  while (true) {
    TRY(const bool has_row, rows.next());
    if (!has_row) break;
    std::optional<uint64_t> hash = hash_of_key(key, rows, survey, input.options);
    for (size_t i = 0; hash && i <= more.size(); ++i) {
      counters[i].add(*hash);
      if (i < more.size()) hash = hash_with(*hash, more[i], rows, survey, input.options).value_or(*hash);
    }
  }
  std::vector<uint64_t> repeats;
  for (RepeatCounter& counter : counters) {
    TRY(const uint64_t count, counter.finish());
    repeats.push_back(count);
  }
  return repeats;
}

Result<uint64_t> count_copies(const SurveyInput& input, const Survey& survey, const KeyParts& key) {
  TRY(Rows rows, Rows::open(input));
  RepeatCounter copies;
  while (true) {
    TRY(const bool has_row, rows.next());
    if (!has_row) return copies.finish();
    const std::optional<uint64_t> of_key = hash_of_key(key, rows, survey, input.options);
    if (!of_key) continue;
    uint64_t hash = *of_key;
    for (size_t i = 0; i < survey.columns.size(); ++i)
      if (const SurveyedColumn& column = survey.columns[i]; !column.declared || !describes_query(column.name))
        hash = hash_with(hash + 1, {i}, rows, survey, input.options).value_or(hash + 1);
    copies.add(hash);
  }
}

Result<std::vector<std::string>> words_among_numbers(const SurveyInput& input, const Survey& survey) {
  constexpr size_t kWordsMax = 8, kWordBytesMax = 40;
  const auto is_word = [](const std::string& text) {
    return text.size() <= kWordBytesMax &&
           (text.starts_with('#') || text.find_first_of("0123456789") == std::string::npos);
  };
  std::vector<size_t> numeric;
  for (size_t i = 0; i < survey.columns.size(); ++i) {
    const SurveyedColumn& column = survey.columns[i];
    if (column.is_chosen || column.type == TypeKind::timestamp || names_identifier(column.name)) continue;
    size_t numbers = 0, others = 0;
    for (const auto& text : column.values)
      if (text && !may_mean_null(without_blanks(*text)))
        ++(fits(*text, TypeKind::double_, input.options) ? numbers : others);
    if (numbers > 0 && numbers >= others) numeric.push_back(i);
  }
  TRY(Rows rows, Rows::open(input));
  std::vector<std::string> words;
  while (true) {
    TRY(const bool has_row, rows.next());
    if (!has_row) return words;
    for (const size_t i : numeric)
      if (const std::optional<std::string>& text = rows.field(i);
          text && is_word(*text) && !without_blanks(*text).empty() && !input.options.is_null(*text) &&
          !fits(*text, TypeKind::double_, input.options) && std::ranges::count(words, *text) == 0 &&
          words.size() < kWordsMax)
        words.push_back(*text);
  }
}

}  // namespace ringlet::cli
