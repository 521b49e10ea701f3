// Errors of syntax tell line and column; for those that complain of a name or a constant, the spot is where the statement has it once.
#include "cli/shell/error_spot.h"

#include <algorithm>
#include <charconv>

#include "cli/client/text_table.h"
#include "cli/shell/cql_completion.h"
#include "cli/shell/cql_words.h"
#include "cli/shell/terminal/text_width.h"
#include "cli/words/nearest.h"

namespace ringlet::cli {
namespace {

constexpr std::string_view kAtEnd = "line 0:-1 ";
constexpr size_t kMeantBytesLeast = 4;  // a shorter word may be anything

std::string_view line_of(std::string_view text, size_t number) {
  for (size_t at = 0; number > 0 && at <= text.size();) {
    const size_t end = std::min(text.find('\n', at), text.size());
    if (--number == 0) return text.substr(at, end - at);
    at = end + 1;
  }
  return {};
}

ErrorSpot spot_at_end(std::string_view message, std::string_view statement) {
  while (!statement.empty() && static_cast<unsigned char>(statement.back()) <= ' ') statement.remove_suffix(1);
  return ErrorSpot{1 + static_cast<size_t>(std::ranges::count(statement, '\n')),
                   1 + text_width(statement.substr(statement.rfind('\n') + 1)), std::string(message)};
}

// "line 3:7 mismatched input": lines from 1, columns from 0; 0:-1 is the end.
std::optional<ErrorSpot> spot_in(std::string_view message, std::string_view statement) {
  if (message.starts_with(kAtEnd)) return spot_at_end(message.substr(kAtEnd.size()), statement);
  if (!message.starts_with("line ")) return std::nullopt;
  ErrorSpot spot;
  const char* const end = message.data() + message.size();
  auto [at, error] = std::from_chars(message.data() + 5, end, spot.line);
  if (error != std::errc{} || spot.line == 0 || at == end || *at != ':') return std::nullopt;
  const auto column = std::from_chars(at + 1, end, spot.column);
  if (column.ec != std::errc{} || column.ptr == end || *column.ptr != ' ') return std::nullopt;
  ++spot.column;
  spot.message.assign(column.ptr + 1, end);
  return spot;
}

std::string_view between(std::string_view text, std::string_view before, std::string_view after) {
  const size_t begin = text.find(before);
  if (begin == std::string_view::npos) return {};
  text.remove_prefix(begin + before.size());
  return text.substr(0, std::min(text.find(after), text.size()));
}

// The last name before "does not exist": table nope, Table 'shop.nope', Role nope.
std::string missing_name(std::string_view message) {
  for (const std::string_view end : {" does not exist", " doesn't exist"}) {
    const auto words = cql_words(message.substr(0, message.find(end) == message.npos ? 0 : message.find(end)));
    if (words.empty() || words.back().kind == CqlWord::Kind::mark) continue;
    return words.back().text.substr(words.back().text.rfind('.') + 1);
  }
  return "";
}

std::string name_complained_of(std::string_view message) {
  for (const std::string_view before : {"Undefined column name ", "Unknown identifier ", "Unknown function "}) {
    if (!message.starts_with(before)) continue;
    const auto told = cql_words(message.substr(before.size()));
    return told.empty() ? "" : told[0].text;
  }
  return missing_name(message);
}

// Where a text stands that is a whole name, number or string, if it does so once.
std::optional<size_t> only_place_of(std::string_view text, std::string_view statement) {
  const auto is_part = [&](size_t at) {
    const char c = at < statement.size() ? statement[at] : ' ';
    return c == '_' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  };
  std::optional<size_t> found;
  for (size_t at = statement.find(text); !text.empty() && at != statement.npos; at = statement.find(text, at + 1)) {
    if ((at > 0 && is_part(at - 1)) || is_part(at + text.size())) continue;
    if (found) return std::nullopt;  // which of them?
    found = at;
  }
  return found;
}

std::optional<size_t> place_of_constant(std::string_view message, std::string_view statement) {
  const std::string_view invalid = between(message, " constant (", ") for \"");
  return only_place_of(invalid.empty() ? between(message, " from '", "'") : invalid, statement);
}

std::optional<size_t> place_of_name(std::string_view message, std::string_view statement) {
  const std::string name = upper_case(name_complained_of(message));
  std::optional<size_t> found;
  for (const CqlWord& word : cql_words(statement)) {
    if (word.kind == CqlWord::Kind::string || upper_case(word.text) != name) continue;
    if (found) return std::nullopt;
    found = word.begin;
  }
  return found;
}

std::optional<ErrorSpot> spot_of_words(std::string_view message, std::string_view statement) {
  auto place = place_of_name(message, statement);
  if (!place) place = place_of_constant(message, statement);
  if (!place) return std::nullopt;
  const std::string_view up_to = statement.substr(0, *place);
  return ErrorSpot{1 + static_cast<size_t>(std::ranges::count(up_to, '\n')),
                   1 + text_width(up_to.substr(up_to.rfind('\n') + 1)), std::string(message)};
}

}  // namespace

std::optional<ErrorSpot> error_spot(std::string_view message, std::string_view statement) {
  auto spot = spot_in(message, statement);
  return spot ? spot : spot_of_words(message, statement);
}

std::string readable_error(std::string_view message) {
  std::string text(message);
  if (message.starts_with(kAtEnd)) text.replace(0, kAtEnd.size(), "the statement is incomplete: ");
  const std::string typed = upper_case(between(message, " input '", "'"));
  if (typed.size() < kMeantBytesLeast) return text;
  std::string meant;
  size_t nearest = typed.size() < 6 ? 2 : 3;  // letters: it may as well be a name of somebody's
  for (const std::string& keyword : cql_keywords()) {
    const size_t distance = typing_distance(typed, keyword);
    if (distance >= nearest) continue;
    nearest = distance;
    meant = keyword;
  }
  return nearest == 0 || meant.empty() ? text : text + ": did you mean " + meant + "?";
}

bool complains_of_name(std::string_view message) { return !name_complained_of(message).empty(); }

std::string name_meant(std::string_view message, const SchemaNames& names) {
  const std::string name = name_complained_of(message);
  if (name.size() < 2) return "";
  const std::string_view of_table = between(message, " in table ", " ");
  std::vector<std::string> known;
  for (const auto& [keyspace, tables] : names.keyspaces) {
    if (of_table.empty()) known.push_back(keyspace);
    for (const auto& [table, columns] : tables) {
      if (of_table.empty()) known.push_back(table);
      if (keyspace + "." + table == of_table || table == of_table)
        known.insert(known.end(), columns.begin(), columns.end());
    }
  }
  return did_you_mean(name, known);
}

std::string point_at(const ErrorSpot& spot, std::string_view statement, size_t width) {
  std::string line = printable(line_of(statement, spot.line));
  if (text_width(line) + 1 < spot.column) return "";  // beyond its end: there is nothing to point at
  size_t column = spot.column - 1;
  const size_t room = std::max<size_t>(width, 24) - 8;
  if (line.size() > room) {
    size_t begin = column > room / 2 ? column - room / 2 : 0;
    while (begin > 0 && begin < line.size() && (static_cast<unsigned char>(line[begin]) & 0xC0) == 0x80) --begin;
    line = (begin > 0 ? "..." : "") + line.substr(std::min(begin, line.size()), room);
    column = column - begin + (begin > 0 ? 3 : 0);
  }
  return "  " + line + "\n  " + std::string(column, ' ') + "^\n";
}

}  // namespace ringlet::cli
