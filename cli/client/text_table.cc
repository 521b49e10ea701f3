// Cells stand on the right, as numbers do; widths are those that a terminal shows, not bytes.
#include "cli/client/text_table.h"

#include <algorithm>

#include "cli/shell/terminal/text_width.h"

namespace ringlet::cli {
namespace {

void append_line(const std::vector<std::string>& cells, const std::vector<size_t>& widths, std::string& out) {
  for (size_t i = 0; i < cells.size(); ++i) {
    out += i == 0 ? " " : " | ";
    out.append(widths[i] - text_width(cells[i]), ' ').append(cells[i]);
  }
  out += '\n';
}

}  // namespace

std::string in_columns(const std::vector<std::string>& names, size_t width) {
  constexpr size_t kBetween = 2;
  std::vector<size_t> widths;
  size_t lines = 0, total = width + 1;
  while (total > width && lines < names.size()) {
    ++lines;
    widths.assign((names.size() + lines - 1) / lines, 0);
    for (size_t i = 0; i < names.size(); ++i) widths[i / lines] = std::max(widths[i / lines], text_width(names[i]));
    total = kBetween * (widths.size() - 1);
    for (const size_t one : widths) total += one;
  }
  std::string out;
  for (size_t line = 0; line < lines; ++line) {
    for (size_t i = line; i < names.size(); i += lines) {
      out += names[i];
      if (i + lines < names.size()) out.append(widths[i / lines] + kBetween - text_width(names[i]), ' ');
    }
    out += '\n';
  }
  return out;
}

size_t text_table_width(std::string_view table) {
  const size_t rule = table.find('\n') + 1;  // below the header, all of it ASCII
  return table.find('\n', rule) - rule;
}

std::string text_table(const std::vector<std::string>& header, const std::vector<std::vector<std::string>>& rows) {
  std::vector<size_t> widths;
  for (const std::string& cell : header) widths.push_back(text_width(cell));
  for (const auto& row : rows)
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], text_width(row[i]));
  std::string out;
  append_line(header, widths, out);
  for (size_t i = 0; i < widths.size(); ++i) out.append(i == 0 ? "-" : "+-").append(widths[i] + 1, '-');
  out += '\n';
  for (const auto& row : rows) append_line(row, widths, out);
  return out;
}

}  // namespace ringlet::cli
