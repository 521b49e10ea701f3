// The types come first, column by column. The key is then chosen among the columns that can identify a row.
#include "cli/transfer/table_proposal.h"

#include <algorithm>
#include <set>

#include "cli/shell/cql_words.h"
#include "cli/transfer/import_values.h"
#include "core/data/identifier.h"

namespace ringlet::cli {
namespace {

constexpr size_t kRowsMax = 50'000;
constexpr size_t kSecondsDigits = 10, kMillisecondsDigits = 13, kExactDigits = 15;
constexpr std::string_view kDigits = "0123456789";

struct Sample {
  std::string name;
  std::vector<std::optional<std::string>> values;  // one for each row
  TypeKind type = TypeKind::text;

  bool all(const auto& holds) const {
    return std::ranges::all_of(values, [&](const auto& value) { return !value || holds(without_blanks(*value)); });
  }
  bool is_complete() const {
    return std::ranges::all_of(values, [](const auto& value) { return value.has_value(); });
  }
};

char widest_delimiter(CsvFormat format, BytesView text) {
  char best = ',';
  size_t most = 1;
  for (const char delimiter : {',', ';', '\t', '|'}) {
    format.delimiter = delimiter;
    const size_t fields = first_record(format, text, true).value_or(CsvRecord{}).fields.size();
    if (fields <= most) continue;
    most = fields;
    best = delimiter;
  }
  return best;
}

BytesView without_lines(BytesView text, uint64_t lines) {
  for (; lines > 0 && !text.empty(); --lines) text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  return text;
}

// Only the first field may have values without a name: pandas writes its index there.
Status check_named(const CsvRecord& header, const CsvRecord& row) {
  const auto is_blank = [](const auto& field) { return !field || without_blanks(*field).empty(); };
  for (size_t i = 1; i < header.fields.size(); ++i)
    if (is_blank(header.fields[i]) && !is_blank(row.fields[i]))
      return fail(Errc::invalid, "field " + std::to_string(i + 1) +
                                     " has values but no name; skip a title with --skip-lines, or name the fields with "
                                     "--columns and --skip-header");
  return {};
}

// One for each field. A field that is not imported has no name.
Result<std::vector<Sample>> read_samples(BytesView text, bool is_all, const FileOptions& options) {
  text = without_lines(text, options.lines_skipped);
  CsvFormat format{.quote = options.quote, .escape = options.escape.value_or(options.of_cqlsh ? '\\' : '\0')};
  const bool says_delimiter = text.starts_with("sep=") && text.size() > 4;
  format.delimiter = options.delimiter.value_or(says_delimiter ? text[4] : widest_delimiter(format, text));
  text = without_lines(text, says_delimiter ? 1 : 0);
  format.blank_after_delimiter = has_blanks_after(format.delimiter, text);
  CsvReader reader(format);
  reader.feed(text);
  if (is_all) reader.finish();
  if ((options.columns.empty() || options.passes_header) && reader.next() != CsvReader::Next::record)
    return fail(Errc::invalid, "the file has no header row");
  const CsvRecord header =
      options.columns.empty() ? reader.record() : first_record({}, options.columns, true).value_or(CsvRecord{});
  std::vector<Sample> samples;
  for (const auto& field : header.fields) {
    std::string name = column_name_of(field.value_or(""));
    if (!name.empty() && name.find_first_not_of("0123456789._:") == name.npos)
      return fail(Errc::invalid, "the first row holds data, not names; name the fields with --columns NAME,...");
    if (!name.empty() && std::ranges::find(samples, name, &Sample::name) != samples.end())
      return fail(Errc::invalid, "two fields are named " + name + "; rename them with --columns and --skip-header");
    samples.push_back({is_among(name, options.columns_left) ? "" : std::move(name), {}});
  }
  for (uint64_t row = 0; row < options.rows_skipped + kRowsMax; ++row) {
    const CsvReader::Next next = reader.next();
    if (next == CsvReader::Next::end || next == CsvReader::Next::more_bytes) break;
    const auto& fields = reader.record().fields;
    if (next == CsvReader::Next::bad || row < options.rows_skipped || fields.size() < samples.size()) continue;
    if (row == 0 && fields == header.fields) continue;
    if (options.columns.empty()) TRY_STATUS(check_named(header, reader.record()));
    for (size_t i = 0; i < samples.size(); ++i) {
      const bool is_null = !fields[i] || fields[i] == options.null || without_blanks(*fields[i]).empty();
      samples[i].values.push_back(is_null ? std::nullopt : fields[i]);
    }
  }
  std::erase_if(samples, [](const Sample& sample) { return sample.name.empty(); });
  if (samples.empty() || samples.front().values.empty()) return fail(Errc::invalid, "the file has no rows");
  return samples;
}

bool has_word(const std::string& name, std::initializer_list<const char*> words) {
  const std::string padded = '_' + name + '_';
  return std::ranges::any_of(words, [&](const char* word) { return padded.contains('_' + std::string(word) + '_'); });
}
bool names_time(const std::string& name) {
  return has_word(name, {"time", "ts", "timestamp", "date", "datetime", "epoch", "at"});
}
bool names_identifier(const std::string& name) {
  return has_word(name, {"id"}) || name == "sensor" || name == "device" || name == "channel" || name == "station";
}

bool is_digits(std::string_view text) { return text.find_first_not_of(kDigits) == text.npos; }
bool has_digits(const Sample& sample, size_t count) {
  return sample.all([count](std::string_view text) { return text.size() == count && is_digits(text); });
}

bool fits(const Sample& sample, TypeKind kind, const FileOptions& options) {
  return sample.all(
      [&](std::string_view text) { return value_of(std::string(text), {}, *native_type(kind), options).has_value(); });
}

// Any integer is a valid timestamp, so plain numbers need a column name that says so.
bool is_time(const Sample& sample, const FileOptions& options) {
  const bool has_number = !sample.all([](std::string_view text) {
    return text.substr(text.starts_with('-') ? 1 : 0).find_first_not_of("0123456789.") != text.npos;
  });
  if (has_number && !names_time(sample.name)) return false;
  if (has_number && options.forms.dates.empty())
    return has_digits(sample, kSecondsDigits) || has_digits(sample, kMillisecondsDigits);
  return fits(sample, TypeKind::timestamp, options);
}

TypeKind type_of(const Sample& sample, const FileOptions& options) {
  if (sample.all([](std::string_view) { return false; })) return TypeKind::text;
  if (is_time(sample, options)) return TypeKind::timestamp;
  // A code such as 007 or +4930 would lose its first character as a number.
  const bool is_code = !sample.all([](std::string_view text) {
    return !text.starts_with('+') && !(text.size() > 1 && text[0] == '0' && kDigits.contains(text[1]));
  });
  const char point = options.forms.decimal_comma ? ',' : '.';
  const bool is_whole = sample.all([point](std::string_view text) { return !text.contains(point); });
  if (!is_code && is_whole && fits(sample, TypeKind::bigint, options)) return TypeKind::bigint;
  const bool is_huge =
      is_whole && !sample.all([](std::string_view text) { return text.size() <= kExactDigits || !is_digits(text); });
  if (!is_code && !is_huge && fits(sample, TypeKind::double_, options)) return TypeKind::double_;
  // "t" and "f" are too often something else.
  const bool has_words =
      !options.forms.yes.empty() || sample.all([](std::string_view text) { return text.size() > 1; });
  if (has_words && fits(sample, TypeKind::boolean, options)) return TypeKind::boolean;
  return fits(sample, TypeKind::uuid, options) ? TypeKind::uuid : TypeKind::text;
}

// Whether the first value is a date in another notation. With a short year, it could as well be a version number.
bool begins_with_date(const Sample& sample, const FileOptions& options) {
  const auto first = std::ranges::find_if(sample.values, [](const auto& text) { return text.has_value(); });
  if (first == sample.values.end() || is_digits(**first)) return false;
  const auto value = value_of(*first, {}, *native_type(TypeKind::timestamp), options);
  return !value && value.error().detail.contains("add --date-format") && value.error().detail.contains("%Y");
}

// A type cannot be changed later, so a column of dates or numbers must not silently become text because of its notation or a few odd values.
Status check_notation(const Sample& sample, const FileOptions& options) {
  if (sample.type != TypeKind::text || names_identifier(sample.name)) return {};
  const bool is_date = names_time(sample.name) || begins_with_date(sample, options);
  const auto has_form = [is_date](const std::optional<std::string>& text) {
    return text && text->find_first_of(kDigits) != text->npos &&
           (is_date || text->find_first_not_of("0123456789.,-' ") == text->npos);
  };
  if (2 * static_cast<size_t>(std::ranges::count_if(sample.values, has_form)) <= sample.values.size()) return {};
  const TypeRef type = native_type(is_date ? TypeKind::timestamp : TypeKind::double_);
  const std::string or_text = "; or, to keep it as text, name the primary key with --key";
  std::string first_misfit;
  size_t fitting = 0;
  for (const auto& text : sample.values) {
    const auto value = value_of(text, {.name = sample.name}, *type, options);
    if (!value && value.error().detail.contains("add --")) return fail(Errc::invalid, value.error().detail + or_text);
    if (!value && first_misfit.empty()) first_misfit = value.error().detail;
    fitting += value && text ? 1 : 0;
  }
  if (first_misfit.empty() || fitting <= sample.values.size() * 9 / 10) return {};
  return fail(Errc::invalid, first_misfit + "; correct it, or add --null if it stands for a missing value" + or_text);
}

using Key = std::vector<const Sample*>;

size_t count_replaced(const Key& key, size_t rows) {
  std::set<std::string> seen;
  for (size_t row = 0; row < rows; ++row) {
    std::string text;
    for (const Sample* column : key) text += column->values[row].value_or("") + '\0';
    seen.insert(std::move(text));
  }
  return rows - seen.size();
}

bool can_name_series(const Sample& sample) {
  return sample.is_complete() && (sample.type == TypeKind::text || sample.type == TypeKind::uuid ||
                                  (sample.type == TypeKind::bigint && names_identifier(sample.name)));
}

// Labels before the first measurement name the series. A later one, such as a status, joins only if it tells rows apart.
Key series_key(const std::vector<Sample>& samples, const Sample& time, bool has_constants) {
  const size_t rows = time.values.size();
  Key key{&time};
  size_t replaced = count_replaced(key, rows);
  bool is_past_measurement = false;
  for (const Sample& sample : samples) {
    is_past_measurement |= is_number(sample.type) && !can_name_series(sample);
    if (!can_name_series(sample)) continue;
    const bool is_row_number = sample.type == TypeKind::bigint && rows > 10 && count_replaced({&sample}, rows) == 0;
    if (is_row_number) continue;
    key.insert(key.end() - 1, &sample);
    const size_t with_it = count_replaced(key, rows);
    const bool is_only_name = key.size() == 2 && !has_constants && names_identifier(sample.name);
    if (is_past_measurement && with_it == replaced && !is_only_name) key.erase(key.end() - 2);
    replaced = with_it;
  }
  return key;
}

Result<Key> choose_key(const std::vector<Sample>& samples, const ProposalWishes& wishes) {
  Key key;
  for (const std::string& name : wishes.key) {
    if (is_among(name, wishes.constants)) continue;
    const auto sample = std::ranges::find(samples, column_name_of(name), &Sample::name);
    if (sample == samples.end()) return fail(Errc::invalid, "--key names " + name + ", which the file does not have");
    key.push_back(&*sample);
  }
  if (!wishes.key.empty()) return key;
  for (const Sample& sample : samples)
    if (sample.type == TypeKind::timestamp && sample.is_complete()) {
      const Sample& first = samples.front();
      const bool is_entity = first.name == "id" && first.type != TypeKind::bigint && first.is_complete() &&
                             first.values.size() > 10 && count_replaced({&first}, first.values.size()) == 0;
      if (!is_entity) return series_key(samples, sample, !wishes.constants.empty());
    }
  for (const Sample& sample : samples) {
    if (!sample.is_complete() || sample.type == TypeKind::double_) break;
    key.push_back(&sample);
    if (count_replaced(key, sample.values.size()) == 0) return key;
  }
  return fail(Errc::invalid,
              "its first columns do not identify a row; name the primary key with --key NAME,..., or skip a title or a "
              "row of units with --skip-lines or --skip-rows");
}

// The constants lead the key, unless the user has named its columns.
std::vector<std::string> key_names(const Key& key, const std::vector<std::string>& constants,
                                   const ProposalWishes& wishes) {
  std::vector<std::string> names;
  if (wishes.key.empty()) {
    names = constants;
    for (const Sample* column : key) names.push_back(column->name);
  }
  for (const std::string& name : wishes.key) {
    const auto constant = std::ranges::find(constants, column_name_of(name), column_name_of);
    names.push_back(constant != constants.end() ? *constant : column_name_of(name));
  }
  return names;
}

}  // namespace

std::string TableProposal::statement(const std::string& table) const {
  std::string text = "CREATE TABLE " + table + " (", key;
  for (const ProposedColumn& column : columns)
    text += quote_if_needed(column.name) + ' ' + to_cql(*native_type(column.type)) + ", ";
  for (const std::string& name : partition_key) key += (key.empty() ? "" : ", ") + quote_if_needed(name);
  text += "PRIMARY KEY (" + (partition_key.size() > 1 ? '(' + key + ')' : key);
  if (clustering.empty()) return text + "))";
  text += ", " + quote_if_needed(clustering) + "))";
  if (std::ranges::find(columns, clustering, &ProposedColumn::name)->type != TypeKind::timestamp) return text;
  return text + " WITH CLUSTERING ORDER BY (" + quote_if_needed(clustering) + " DESC)";
}

Result<TableProposal> propose_table(BytesView text, bool is_all, const FileOptions& options,
                                    const ProposalWishes& wishes) {
  TRY(std::vector<Sample> samples, read_samples(text, is_all, options));
  for (Sample& sample : samples) sample.type = type_of(sample, options);
  if (wishes.key.empty())
    for (const Sample& sample : samples) TRY_STATUS(check_notation(sample, options));
  TRY(const Key key, choose_key(samples, wishes));
  TableProposal proposal{.sampled_rows = samples.front().values.size()};
  proposal.replaced_rows = count_replaced(key, proposal.sampled_rows);
  const bool is_series = !key.empty() && key.back()->type == TypeKind::timestamp;
  const auto need = [&](const char* flag) {
    proposal.needed_flags += (proposal.needed_flags.empty() ? "" : " ") + std::string(flag);
  };
  std::vector<std::string> constants = wishes.constants;
  if (is_series && key.size() == 1 && constants.empty() && wishes.key.empty()) {
    constants = {"series"};
    need("--set series=NAME");
  }
  for (const std::string& name : constants) proposal.columns.push_back({name, TypeKind::text});
  proposal.partition_key = key_names(key, constants, wishes);
  if (!key.empty() && proposal.partition_key.size() > 1) {
    proposal.clustering = proposal.partition_key.back();
    proposal.partition_key.pop_back();
  }
  bool has_seconds = false;
  for (const Sample& sample : samples) {
    // Readings that are whole numbers so far often have fractions later.
    const bool is_reading = is_series && sample.type == TypeKind::bigint && !names_identifier(sample.name) &&
                            std::ranges::find(key, &sample) == key.end() &&
                            sample.all([](std::string_view value) { return value.size() <= kExactDigits; });
    proposal.columns.push_back({sample.name, is_reading ? TypeKind::double_ : sample.type});
    has_seconds |= sample.type == TypeKind::timestamp && has_digits(sample, kSecondsDigits);
  }
  if (has_seconds && options.forms.dates.empty()) need("--date-format %s");
  return proposal;
}

}  // namespace ringlet::cli
