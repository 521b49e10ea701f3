// A value may be several words of CQL: -1, 0.25.
#include "cli/transfer/copy_request.h"

#include <algorithm>
#include <charconv>

#include "cli/transfer/import_columns.h"
#include "cli/words/nearest.h"
#include "core/base/ascii.h"

namespace ringlet::cli {
namespace {

template <class Number>
Status take_number(const CopySetting& setting, Number& into) {
  const std::string& text = setting.value;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), into);
  if (error == std::errc{} && end == text.data() + text.size()) return {};
  return fail(Errc::invalid, setting.name + " must be an integer, not '" + text + "'");
}

// -1 stands for "no bound".
Status take_bound(const CopySetting& setting, uint64_t& into) {
  if (setting.value != "-1") return take_number(setting, into);
  into = UINT64_MAX;
  return {};
}

Status take_token(const CopySetting& setting, std::optional<int64_t>& into) {
  if (setting.value.empty()) return {};
  return take_number(setting, into.emplace());
}

Status take_digits(const CopySetting& setting, int& into) {
  uint64_t digits = 0;
  TRY_STATUS(take_number(setting, digits));
  into = static_cast<int>(std::min<uint64_t>(digits, 50));
  return {};
}

Status take_mark(const CopySetting& setting, char& into) {
  if (setting.value.size() != 1)
    return fail(Errc::invalid, setting.name + " must be one character, not '" + setting.value + "'");
  into = setting.value[0];
  return {};
}

Status take_switch(const CopySetting& setting, bool& into) {
  into = equal_ignoring_case(setting.value, "true");
  return {};
}

Status take_names(const CopySetting& setting, std::vector<std::string>& into) {
  into = names_in(setting.value);
  return {};
}

Status take_decimal_mark(const CopySetting& setting, bool& is_comma) {
  is_comma = setting.value == ",";
  if (is_comma || setting.value == ".") return {};
  return fail(Errc::invalid, "DECIMALSEP must be a comma or a period, not '" + setting.value + "'");
}

Status take_delimiter(const CopySetting& setting, char& into) {
  const auto delimiter = delimiter_named(setting.value);
  if (!delimiter) return fail(Errc::invalid, "DELIMITER must be one character, not '" + setting.value + "'");
  into = *delimiter;
  return {};
}

Status take_encoding(const CopySetting& setting, Encoding& into) {
  const auto encoding = encoding_named(setting.value);
  if (!encoding)
    return fail(Errc::invalid, "ENCODING must be utf-8, utf-16 or windows-1252, not '" + setting.value + "'");
  into = *encoding;
  return {};
}

Status take_truth(const CopySetting& setting, ForeignForms& forms) {
  const std::vector<std::string> words = names_in(setting.value);
  if (words.size() != 2 || words[0] == words[1])
    return fail(Errc::invalid, "BOOLSTYLE must be two different words, such as 'yes, no', not '" + setting.value + "'");
  forms.yes = words[0];
  forms.no = words[1];
  return {};
}

Status take_ttl(const CopySetting& setting, std::optional<uint32_t>& into) {
  int64_t seconds = 0;
  TRY_STATUS(take_number(setting, seconds));
  if (seconds > 0) into = static_cast<uint32_t>(std::min<int64_t>(seconds, UINT32_MAX));
  return {};
}

Status take_text(const CopySetting& setting, std::string& into) {
  into = setting.value;
  return {};
}

struct Known {
  std::string_view name;
  Status (*take)(const CopySetting& setting, CopyOptions& copy);  // nullptr: it has no effect here
  const char* help = nullptr;
};
constexpr Known kKnown[] = {
    {"HEADER", [](auto& given, auto& copy) { return take_switch(given, copy.header); },
     "the first row names the columns"},
    {"DELIMITER", [](auto& given, auto& copy) { return take_delimiter(given, copy.format.delimiter); },
     "field delimiter (default: ',')"},
    {"QUOTE", [](auto& given, auto& copy) { return take_mark(given, copy.format.quote); },
     "quote character (default: '\"')"},
    {"ESCAPE", [](auto& given, auto& copy) { return take_mark(given, copy.format.escape); },
     "escape character for quotes in a quoted field (default: '\\')"},
    {"ENCODING", [](auto& given, auto& copy) { return take_encoding(given, copy.encoding); },
     "FROM: utf-8, utf-16 or windows-1252"},
    {"NULL", [](auto& given, auto& copy) { return take_text(given, copy.null); },
     "text that represents null (default: '')"},
    {"DATETIMEFORMAT", [](auto& given, auto& copy) { return take_text(given, copy.forms.dates); },
     "date format as in date(1) (default: '%Y-%m-%d %H:%M:%S%z')"},
    {"DECIMALSEP", [](auto& given, auto& copy) { return take_decimal_mark(given, copy.forms.decimal_comma); },
     "decimal separator: '.' or ','"},
    {"THOUSANDSSEP",
     [](auto& given, auto& copy) { return given.value.empty() ? Status{} : take_mark(given, copy.forms.thousands); },
     "thousands separator (default: none)"},
    {"BOOLSTYLE", [](auto& given, auto& copy) { return take_truth(given, copy.forms); },
     "words for true and false (default: 'true, false')"},
    {"MAXPARSEERRORS", [](auto& given, auto& copy) { return take_bound(given, copy.unreadable_max); },
     "FROM: unparsable rows to tolerate; -1 means no limit"},
    {"MAXINSERTERRORS", [](auto& given, auto& copy) { return take_bound(given, copy.errors_max); },
     "FROM: rows rejected by the node to tolerate (default: 1000)"},
    {"SKIPLINES", [](auto& given, auto& copy) { return take_number(given, copy.lines_skipped); },
     "FROM: lines to skip above the header, such as a title"},
    {"SKIPROWS", [](auto& given, auto& copy) { return take_number(given, copy.rows_skipped); },
     "FROM: rows to skip at the start"},
    {"MAXROWS", [](auto& given, auto& copy) { return take_bound(given, copy.rows_max); },
     "FROM: maximum number of rows to import"},
    {"SKIPCOLS", [](auto& given, auto& copy) { return take_names(given, copy.columns_left); },
     "FROM: columns to skip, such as 'a, b'"},
    {"TTL", [](auto& given, auto& copy) { return take_ttl(given, copy.ttl_seconds); },
     "FROM: time to live of the rows in seconds"},
    {"INGESTRATE", [](auto& given, auto& copy) { return take_bound(given, copy.rows_per_second_max); },
     "FROM: maximum rows per second"},
    {"ERRFILE", [](auto& given, auto& copy) { return take_text(given, copy.errors_file); },
     "FROM: file for rejected rows (default: import_KEYSPACE_TABLE.err)"},
    {"RATEFILE", [](auto& given, auto& copy) { return take_text(given, copy.rate_file); },
     "file for the number of rows and the rate"},
    {"FLOATPRECISION", [](auto& given, auto& copy) { return take_digits(given, copy.forms.float_digits); },
     "TO: digits of a float (default: all significant digits)"},
    {"DOUBLEPRECISION", [](auto& given, auto& copy) { return take_digits(given, copy.forms.double_digits); },
     "TO: digits of a double"},
    {"ESCAPEFORMULAS", [](auto& given, auto& copy) { return take_switch(given, copy.escapes_formulas); },
     "TO: put an apostrophe before text that a spreadsheet would run"},
    {"BEGINTOKEN", [](auto& given, auto& copy) { return take_token(given, copy.after_token); },
     "TO: only partitions with a token greater than this"},
    {"ENDTOKEN", [](auto& given, auto& copy) { return take_token(given, copy.last_token); },
     "TO: only partitions with a token up to and including this"},
    {"MAXOUTPUTSIZE", [](auto& given, auto& copy) { return take_bound(given, copy.file_rows_max); },
     "TO: maximum rows per file; the rest go to FILE.1, FILE.2 and so on"},
    {"CONFIGFILE", nullptr, "cqlshrc-style file with options under [copy], [copy-to], [copy-from:ks.table] and so on"},
    {"CHUNKSIZE", nullptr},
    {"MAXBATCHSIZE", nullptr},
    {"MINBATCHSIZE", nullptr},
    {"NUMPROCESSES", nullptr},
    {"PAGESIZE", nullptr},
    {"PAGETIMEOUT", nullptr},
    {"REPORTFREQUENCY", nullptr},
    {"MAXATTEMPTS", nullptr},
    {"MAXREQUESTS", nullptr},
    {"PREPAREDSTATEMENTS", nullptr},
    {"MAXINFLIGHTMESSAGES", nullptr},
    {"MAXBACKOFFATTEMPTS", nullptr},
    {"MAXPENDINGCHUNKS", nullptr},
    {"REQUESTTIMEOUT", nullptr},
    {"CHILDTIMEOUT", nullptr}};

// Names without quotes are in small letters.
std::string name_of(const CqlWord& word) {
  return word.kind == CqlWord::Kind::word ? lower_case(word.text) : word.text;
}

}  // namespace

std::vector<std::string> names_in(const std::string& list) {
  std::vector<std::string> names;
  for (size_t at = 0; at < list.size();) {
    const size_t end = std::min(list.find(',', at), list.size());
    if (const auto name = without_blanks(std::string_view(list).substr(at, end - at)); !name.empty())
      names.emplace_back(name);
    at = end + 1;
  }
  return names;
}

Result<CopyRequest> read_copy(std::span<const CqlWord> words, const std::string& keyspace) {
  const auto wrong = [] {
    return fail(Errc::invalid, "usage: COPY TABLE [(COLUMNS)] TO | FROM 'FILE' [WITH HEADER = true]");
  };
  CopyRequest copy;
  size_t at = 0;
  const auto left = [&](size_t count) { return at + count <= words.size(); };
  if (!left(3)) return wrong();
  const bool names_keyspace = words[at + 1].is_mark('.');
  copy.keyspace = names_keyspace ? name_of(words[at]) : keyspace;
  if (copy.keyspace.empty()) return fail(Errc::invalid, "specify the table as KEYSPACE.TABLE, or USE a keyspace first");
  if (names_keyspace) at += 2;
  copy.table = name_of(words[at]);
  ++at;
  if (left(1) && words[at].is_mark('('))
    for (++at; left(1) && !words[at].is_mark(')'); ++at)
      if (!words[at].is_mark(',')) copy.columns.push_back(name_of(words[at]));
  if (left(1) && words[at].is_mark(')')) ++at;
  if (!left(2) || (!words[at].is("TO") && !words[at].is("FROM"))) return wrong();
  copy.from = words[at].is("FROM");
  const CqlWord& file = words[at + 1];
  copy.path = file.is("STDIN") || file.is("STDOUT") ? "-" : file.text;
  at += 2;
  for (bool first = true; left(1); first = false) {
    if (!words[at].is(first ? "WITH" : "AND") || !left(4) || !words[at + 2].is_mark('=')) return wrong();
    copy.settings.push_back({upper_case(words[at + 1].text), ""});
    for (at += 3; left(1) && !words[at].is("AND"); ++at) copy.settings.back().value += words[at].text;
  }
  return copy;
}

Result<std::vector<CopySetting>> copy_settings_in(std::string_view text, const CopyRequest& request) {
  const std::string direction = request.from ? "copy-from" : "copy-to", table = request.keyspace + "." + request.table;
  const std::string wanted[] = {"copy", direction, "copy:" + table, direction + ":" + table};
  std::vector<CopySetting> settings;
  for (const std::string& section : wanted) {
    bool is_meant = false;
    size_t line_number = 0;
    for (size_t at = 0; at < text.size(); ++line_number) {
      const size_t end = std::min(text.find('\n', at), text.size());
      const std::string_view line = without_blanks(text.substr(at, end - at));
      at = end + 1;
      if (line.empty() || line[0] == '#' || line[0] == ';') continue;
      if (line[0] == '[') {
        is_meant = line == "[" + section + "]";
        continue;
      }
      if (!is_meant) continue;
      const size_t mark = line.find_first_of("=:");
      if (mark == line.npos)
        return fail(Errc::invalid, "line " + std::to_string(line_number + 1) + ": expected NAME = VALUE, not '" +
                                       std::string(line) + "'");
      settings.push_back(
          {upper_case(without_blanks(line.substr(0, mark))), std::string(without_blanks(line.substr(mark + 1)))});
    }
  }
  return settings;
}

Result<CopyOptions> copy_options(std::span<const CopySetting> settings) {
  CopyOptions options;
  for (const CopySetting& setting : settings) {
    const auto* known = std::ranges::find(kKnown, std::string_view(setting.name), &Known::name);
    if (known == std::end(kKnown)) {
      std::vector<std::string> names;
      for (const Known& one : kKnown) names.emplace_back(one.name);
      return fail(Errc::invalid, "COPY has no option " + setting.name + did_you_mean(setting.name, names));
    }
    if (known->take != nullptr) TRY_STATUS(known->take(setting, options));
  }
  if (options.after_token && options.last_token && *options.after_token > *options.last_token)
    return fail(Errc::invalid, "BEGINTOKEN must not be greater than ENDTOKEN");
  for (uint64_t* bound : {&options.file_rows_max, &options.rows_per_second_max})
    if (*bound == 0) *bound = UINT64_MAX;
  return options;
}

std::string copy_help() {
  std::string text;
  for (const Known& one : kKnown) {
    if (one.help == nullptr) continue;
    text.append("  ").append(one.name).append(17 - one.name.size(), ' ').append(one.help).append("\n");
  }
  return text;
}

std::string in_words_of_copy(std::string text) {
  constexpr std::pair<std::string_view, std::string_view> kWords[] = {
      {"; for a file without a header, use --columns NAME,...; for a header with other names, add --skip-header",
       "; for a file without a header, use HEADER = false"},
      {"; to rename or skip fields, use --columns NAME,,NAME --skip-header",
       "; or list the columns in parentheses after the table name"},
      {"; if this line is a header, add --skip-header", ""},
      {" (use --cqlsh for files written by cqlsh's COPY TO)", ""},
      {" (use --max-errors N to tolerate N rejected rows)", ""},
      {kShortRowsAdvice, ""},
      {"add --time-zone", "use ringlet import with --time-zone"},
      {"--skip-columns NAME", "SKIPCOLS = 'NAME'"},
      {"--skip-lines ", "SKIPLINES = "},
      {"--delimiter ", "DELIMITER = "},
      {"--null ", "NULL = "},
      {"--thousands ", "THOUSANDSSEP = "},
      {"--booleans ", "BOOLSTYLE = "},
      {"--date-format '", "DATETIMEFORMAT = '"},
      {"add --decimal-comma", "add DECIMALSEP = ','"},
      {"with --decimal-comma", "with DECIMALSEP = ','"},
      {"--columns", "the column list"},
      {"--encoding", "ENCODING"},
      {"--date-format", "DATETIMEFORMAT"},
      {"--decimal-comma", "DECIMALSEP"}};
  for (const auto& [flag, word] : kWords)
    for (size_t at = text.find(flag); at != text.npos; at = text.find(flag, at + word.size()))
      text.replace(at, flag.size(), word);
  return text;
}

}  // namespace ringlet::cli
