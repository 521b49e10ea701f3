// Each page is laid out by itself: rows are shown as they come, whatever follows.
#include "cli/shell/result_printer.h"

#include <unistd.h>

#include <algorithm>
#include <bit>

#include "cli/client/cell_text.h"
#include "cli/client/text_table.h"
#include "cli/shell/cql_words.h"
#include "cli/transfer/csv.h"
#include "core/base/numbers.h"
#include "core/data/json.h"
#include "core/data/json_value.h"

namespace ringlet::cli {
namespace {

std::string shown(const CqlColumn& column, const std::optional<Bytes>& cell) {
  return cell ? printable(show_cell(*column.type, *cell)) : "null";
}

// The same JSON, with \uXXXX for each character that printable() escapes. All of those are below U+10000.
std::string json_for_terminal(std::string_view json) {
  std::string out;
  for (size_t at = 0; at < json.size();) {
    const auto lead = static_cast<uint8_t>(json[at]);
    std::string_view character = json.substr(at, static_cast<size_t>(std::max(1, std::countl_one(lead))));
    uint32_t code = character.size() == 1 ? lead : lead & (0x7Fu >> character.size());
    for (const char tail : character.substr(1)) code = code << 6 | (static_cast<uint8_t>(tail) & 0x3Fu);
    if (!is_valid_utf8(character)) {
      character = character.substr(0, 1);
      code = 0xFFFD;
    }
    at += character.size();
    if (lead == '\n' || printable(character) == character) {
      out += character;
      continue;
    }
    char escape[16];
    std::snprintf(escape, sizeof escape, "\\u%04X", code);
    out += escape;
  }
  return out;
}

// DESCRIBE answers with statements: as text, they can be pasted and run.
bool holds_statements(const CqlRows& rows) {
  return !rows.columns.empty() && rows.columns.back().name == "create_statement";
}

// DESCRIBE TABLES and its like: every row is a name.
bool holds_names(const CqlRows& rows) {
  return rows.columns.size() == 3 && rows.columns[0].name == "keyspace_name" && rows.columns[1].name == "type" &&
         rows.columns[2].name == "name";
}

}  // namespace

std::optional<ResultFormat> result_format_named(std::string_view name) {
  const std::string upper = upper_case(name);
  if (upper == "TABLE") return ResultFormat::table;
  if (upper == "CSV") return ResultFormat::csv;
  if (upper == "JSON") return ResultFormat::json;
  return std::nullopt;
}

void ResultPrinter::begin() {
  count_ = 0;
  first_ = true;
  expanded_ = expand;
  to_terminal_ = ::isatty(::fileno(out)) == 1;
}

void ResultPrinter::print(const CqlRows& page) {
  if (first_) as_text_ = format == ResultFormat::table && !expand && (holds_statements(page) || holds_names(page));
  if (format == ResultFormat::json)
    print_json(page);
  else if (format == ResultFormat::csv)
    print_csv(page);
  else if (as_text_)
    holds_names(page) ? print_names(page) : print_statements(page);
  else if (expanded_)
    print_expanded(page);
  else if (first_ || !page.rows.empty())
    print_table(page);
  count_ += page.rows.size();
  first_ = false;
}

void ResultPrinter::end() const {
  if (format == ResultFormat::table && !as_text_)
    std::fprintf(out, "\n(%llu row%s)\n", static_cast<unsigned long long>(count_), count_ == 1 ? "" : "s");
  std::fflush(out);
}

void ResultPrinter::print_table(const CqlRows& rows) {
  std::vector<std::string> header;
  for (const CqlColumn& column : rows.columns) header.push_back(printable(column.name));
  std::vector<std::vector<std::string>> cells;
  for (const auto& row : rows.rows) {
    auto& line = cells.emplace_back();
    for (size_t i = 0; i < row.size(); ++i) line.push_back(shown(rows.columns[i], row[i]));
  }
  const std::string text = text_table(header, cells);
  if (first_ && width_max > 0 && !rows.rows.empty() && text_table_width(text) > width_max) {
    expanded_ = true;
    return print_expanded(rows);
  }
  if (first_) std::fputs("\n", out);
  std::fputs(text.c_str(), out);
}

void ResultPrinter::print_expanded(const CqlRows& rows) const {
  std::vector<std::string> names;
  size_t widest = 0;
  for (const CqlColumn& column : rows.columns) {
    names.push_back(printable(column.name));
    widest = std::max(widest, names.back().size());
  }
  uint64_t number = count_;
  for (const auto& row : rows.rows) {
    std::fprintf(out, "\n@ Row %llu\n", static_cast<unsigned long long>(++number));
    for (size_t i = 0; i < row.size(); ++i)
      std::fprintf(out, " %-*s | %s\n", static_cast<int>(widest), names[i].c_str(),
                   shown(rows.columns[i], row[i]).c_str());
  }
}

void ResultPrinter::print_csv(const CqlRows& rows) const {
  const auto field = [this](const std::string& cell) { return to_terminal_ ? printable(cell) : cell; };
  Bytes text;
  if (first_) {
    for (size_t i = 0; i < rows.columns.size(); ++i) append_csv_field(field(rows.columns[i].name), i == 0, text);
    end_csv_record(text);
  }
  for (const auto& row : rows.rows) {
    for (size_t i = 0; i < row.size(); ++i)
      append_csv_field(row[i] ? std::optional(field(show_cell(*rows.columns[i].type, *row[i]))) : std::nullopt, i == 0,
                       text);
    end_csv_record(text);
  }
  std::fwrite(text.data(), 1, text.size(), out);
}

// One object a row, one row a line: what a program can read while it comes.
void ResultPrinter::print_json(const CqlRows& rows) const {
  std::string text;
  for (const auto& row : rows.rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      text += i == 0 ? "{" : ", ";
      text += json_quoted(rows.columns[i].name) + ": " + (row[i] ? to_json(*rows.columns[i].type, *row[i]) : "null");
    }
    text += "}\n";
  }
  std::fputs((to_terminal_ ? json_for_terminal(text) : text).c_str(), out);
}

void ResultPrinter::print_names(const CqlRows& rows) const {
  constexpr size_t kWidth = 80;
  for (size_t at = 0; at < rows.rows.size();) {
    const auto& first = rows.rows[at];
    const bool are_keyspaces = first[1] == "keyspace";
    std::vector<std::string> names;
    for (; at < rows.rows.size() && (are_keyspaces || rows.rows[at][0] == first[0]); ++at)
      names.push_back(printable(rows.rows[at][2].value_or("")));
    const std::string heading = are_keyspaces ? "" : "Keyspace " + printable(first[0].value_or(""));
    if (!are_keyspaces) std::fprintf(out, "\n%s\n%s", heading.c_str(), std::string(heading.size(), '-').c_str());
    std::fprintf(out, "\n%s", in_columns(names, width_max > 0 ? width_max : kWidth).c_str());
  }
  std::fputs("\n", out);
}

void ResultPrinter::print_statements(const CqlRows& rows) const {
  for (const auto& row : rows.rows) {
    const std::string text = row.back().value_or("");
    for (size_t from = 0; from <= text.size();) {
      const size_t end = std::min(text.find('\n', from), text.size());
      std::fprintf(out, "%s\n", printable(text.substr(from, end - from)).c_str());
      from = end + 1;
    }
    std::fputs("\n", out);
  }
}

}  // namespace ringlet::cli
