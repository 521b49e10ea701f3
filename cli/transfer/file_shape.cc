// The shape of a table is the delimiter and the number of fields that most of the first lines agree on.
#include "cli/transfer/file_shape.h"

#include <algorithm>
#include <map>
#include <vector>

#include "cli/transfer/import_columns.h"
#include "core/base/ascii.h"
#include "core/base/blanks.h"

namespace ringlet::cli {
namespace {

constexpr size_t kShapeLinesMax = 500;
constexpr const char* kOneColumnAdvice = "; if the file does have one column, add --columns NAME --skip-header";

struct TableShape {
  size_t lines = 0, fields = 0;  // so many lines have so many fields
  size_t first_line = 0, last_line = 0;
};

TableShape commonest_shape(CsvFormat format, std::span<const BytesView> lines) {
  TableShape best;
  for (const char delimiter : {',', ';', '\t', '|'}) {
    format.delimiter = delimiter;
    std::map<size_t, TableShape> by_fields;
    for (size_t i = 0; i < lines.size(); ++i) {
      const size_t fields = first_record(format, lines[i], true).value_or(CsvRecord{}).fields.size();
      if (fields < 2) continue;
      TableShape& shape = by_fields.try_emplace(fields, TableShape{.fields = fields, .first_line = i}).first->second;
      ++shape.lines;
      shape.last_line = i;
      if (std::pair(shape.lines, shape.fields) >= std::pair(best.lines, best.fields)) best = shape;
    }
  }
  return best;
}

bool has_words_and_number(BytesView line) {
  const size_t blank = line.find_last_of(" \t");
  return blank != BytesView::npos && line.find_first_not_of("0123456789.+-", blank + 1) == BytesView::npos;
}

// Only its words tell a message from a short list of names. `title` is the first of `lines` that are not empty.
bool is_message(BytesView title, size_t lines, bool has_phrases) {
  constexpr size_t kMessageLinesMax = 30;
  if (lines > kMessageLinesMax) return false;
  const std::string text = lower_case(title);
  const bool has_status = text.size() >= 3 && (text[0] == '4' || text[0] == '5') &&
                          std::min(text.find_first_not_of("0123456789"), text.size()) == 3;
  const bool is_sentence = std::ranges::count(text, ' ') > 1 && (text.ends_with('.') || text.ends_with('!'));
  if (has_status || is_sentence || text.starts_with("http/") || text.contains("error:")) return true;
  const auto has_any = [&text](std::initializer_list<const char*> words) {
    return std::ranges::any_of(words, [&text](const char* word) { return text.contains(word); });
  };
  if (has_any({"access denied", "permission denied", "server error", "bad gateway", "bad request", "gateway time",
               "service unavailable", "too many requests", "please ", "went wrong", "error occurred"}))
    return true;
  const bool is_error = text == "error" || text.starts_with("error 4") || text.starts_with("error 5");
  return has_phrases &&
         (is_error || has_any({"denied", "forbidden", "unauthori", "not authori", "not found", "not allowed",
                               "unavailable", "expired", "exceeded", "invalid ", " failed", " required", "timed out",
                               "log in", "sign in", "sorry", "for maintenance", "under maintenance"}));
}

}  // namespace

std::optional<char> stated_delimiter(BytesView text) {
  constexpr BytesView kWord = "sep=";
  if (text.starts_with('"')) text.remove_prefix(1);
  if (!text.starts_with(kWord) || text.size() == kWord.size()) return std::nullopt;
  return text[kWord.size()];
}

Status refuse_other_formats(BytesView text) {
  constexpr size_t kTarMarkAt = 257, kTagBytes = 16;
  if (text.size() > kTarMarkAt && text.substr(kTarMarkAt).starts_with("ustar") && text[kTarMarkAt - 1] == '\0')
    return fail(Errc::invalid, "this is a tar archive, not CSV; unpack it with tar -xf first");
  if (text.starts_with("%PDF-")) return fail(Errc::invalid, "this is a PDF document, not CSV; export the data as CSV");
  if (text.starts_with("version ") && text.substr(0, text.find('\n')).contains("/git-lfs."))
    return fail(Errc::invalid,
                "this is a Git LFS pointer, not the data; run `git lfs pull`, or download the raw file instead");
  const std::string tag = lower_case(without_blanks(text, " \t\r\n").substr(0, kTagBytes));
  for (const char* known :
       {"<!doctype", "<!--", "<?xml", "<html", "<head>", "<meta ", "<style", "<body", "<div", "<table"})
    if (tag.starts_with(known))
      return fail(Errc::invalid, "this is HTML or XML, not CSV; open it in a spreadsheet, and save it as CSV");
  return {};
}

Status check_single_column(CsvFormat format, BytesView text, uint64_t lines_skipped) {
  std::vector<BytesView> lines;
  while (!text.empty() && lines.size() < kShapeLinesMax) {
    const size_t end = std::min(text.find('\n'), text.size() - 1) + 1;
    lines.push_back(text.substr(0, end));
    text.remove_prefix(end);
  }
  size_t filled = 0, last_filled = 0, spaced = 0;
  BytesView title;
  bool has_phrases = false;
  for (size_t i = 0; i < lines.size(); ++i) {
    const BytesView line = without_blanks(lines[i], " \t\r\n");
    if (line.empty()) continue;
    has_phrases |= filled > 0 && line.contains(' ');
    if (filled++ == 0) title = line;
    last_filled = i;
    spaced += has_words_and_number(line) ? 1 : 0;
  }
  const TableShape shape = commonest_shape(format, lines);
  if (shape.lines > 1 && (2 * shape.lines > filled || shape.last_line == last_filled)) {
    const uint64_t above = lines_skipped + shape.first_line;
    return fail(Errc::invalid, "the first row has one field, but line " + std::to_string(above + 1) + " has " +
                                   std::to_string(shape.fields) + " and looks like the header; add --skip-lines " +
                                   std::to_string(above) + kOneColumnAdvice);
  }
  if (filled < 2) return {};
  if (lines.front().contains('\0')) return fail(Errc::invalid, "this is binary data, not CSV; export the data as CSV");
  if (is_message(title, filled, has_phrases))
    return fail(Errc::invalid, "this seems to be a message, not CSV, because it begins with " + quoted_excerpt(title) +
                                   "; download or export the data again" + kOneColumnAdvice);
  if (std::ranges::all_of(lines, [](BytesView line) {
        return line.find_first_of(",;\t") != line.npos || without_blanks(line).empty();
      }))
    return fail(Errc::invalid, std::string("each line is one field in quotes, as a spreadsheet saves a file that it "
                                           "has not split into columns; use the original file") +
                                   kOneColumnAdvice);
  if (spaced == 0 || 2 * spaced < filled) return {};
  return fail(Errc::invalid,
              std::string("the fields seem to be separated by blanks; add --delimiter ' ' if there is always "
                          "one blank, or else save the file as CSV") +
                  kOneColumnAdvice);
}

}  // namespace ringlet::cli
