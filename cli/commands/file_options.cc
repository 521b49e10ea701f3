// Flags whose values need parsing are taken as text and converted in one of the verb's checks.
#include "cli/commands/file_options.h"

#include <memory>

#include "cli/transfer/copy_request.h"

namespace ringlet::cli {
namespace {

struct FileFlagTexts {
  std::string delimiter, quote, thousands, booleans, columns_left;
};

Status take_file_flags(const FileFlagTexts& texts, FileOptions& into) {
  const auto wrong = [](const std::string& rule, const std::string& text) {
    return fail(Errc::config, rule + ", not '" + text + "'");
  };
  into.delimiter = delimiter_named(texts.delimiter);
  if (!texts.delimiter.empty() && !into.delimiter)
    return wrong("--delimiter must be one character or the word tab", texts.delimiter);
  if (texts.quote.size() > 1 || texts.quote == "\n" || (into.delimiter && texts.quote.starts_with(*into.delimiter)))
    return wrong("--quote must be one character other than the delimiter", texts.quote);
  if (!texts.quote.empty()) into.quote = texts.quote[0];
  const std::string_view marks = into.forms.decimal_comma ? ". '_" : ", '_";
  if (texts.thousands.size() > 1 || !marks.contains(texts.thousands))
    return wrong("--thousands must be a comma, a space, an apostrophe or, with --decimal-comma, a period",
                 texts.thousands);
  if (!texts.thousands.empty()) into.forms.thousands = texts.thousands[0];
  into.columns_left = names_in(texts.columns_left);
  if (texts.booleans.empty()) return {};
  const std::vector<std::string> words = names_in(texts.booleans);
  if (words.size() != 2 || words[0] == words[1])
    return wrong("--booleans must be two different words, such as on,off", texts.booleans);
  into.forms.yes = words[0];
  into.forms.no = words[1];
  return {};
}

}  // namespace

void add_encoding_flag(Verb& command, Encoding& into, const std::string& prefix) {
  const auto name = std::make_shared<std::string>("utf-8");
  command.add_option("--encoding", name.get(),
                     prefix + "utf-8, utf-16 or windows-1252, for files without a byte order mark");
  command.checks([name, &into]() -> Status {
    const auto encoding = encoding_named(*name);
    if (!encoding) return fail(Errc::config, "--encoding must be utf-8, utf-16 or windows-1252, not '" + *name + "'");
    into = *encoding;
    return {};
  });
}

void add_file_flags(Verb& command, FileOptions& into, const std::string& prefix) {
  const auto texts = std::make_shared<FileFlagTexts>();
  const auto add = [&](const char* name, Argument::Target target, const char* help) {
    return command.add_option(name, target, prefix + help);
  };
  add("--columns", &into.columns,
      "comma-separated names of the table's columns, in the order of the CSV file's fields; an empty name skips that "
      "field");
  command.add_flag("--skip-header", into.passes_header,
                   prefix + "with --columns, the first row is a header, whatever names it has");
  add("--skip-lines", &into.lines_skipped, "number of lines to skip above the header, such as a title");
  add("--skip-rows", &into.rows_skipped,
      "number of data rows to skip at the start; to skip a header, use --skip-header");
  add("--skip-columns", &texts->columns_left, "comma-separated names of the file's columns to ignore");
  command.add_flag("--short-rows", into.has_short_rows,
                   prefix + "read the fields that a row leaves out at its end as null");
  add("--delimiter", &texts->delimiter,
      "field delimiter: one character or the word tab (default: comma, semicolon, tab or |, detected from the first "
      "row)");
  add("--quote", &texts->quote, "quote character (default: a double quote)")->type_name("CHAR");
  add("--null", &into.nulls, "additional text to read as null, such as \\N or NULL; can be repeated");
  command.add_flag("--cqlsh", into.of_cqlsh, prefix + "the file was written by cqlsh's COPY TO");
  add_encoding_flag(command, into.encoding, prefix);
  add("--date-format", &into.forms.dates,
      "date format as in date(1), such as %d.%m.%Y %H:%M, with %s for seconds since 1970 and %f for a fraction of a "
      "second; separate alternatives with |");
  command.add_flag("--decimal-comma", into.forms.decimal_comma, prefix + "read numbers written as 1.234,5");
  add("--thousands", &texts->thousands, "separator between thousands, such as the comma of 1,234.5")->type_name("CHAR");
  add("--booleans", &texts->booleans, "words for true and false, such as on,off")->type_name("TRUE,FALSE");
  command.checks([texts, &into] { return take_file_flags(*texts, into); });
}

}  // namespace ringlet::cli
