// Finds headings line by line; a line inside a fenced code block is never a heading.
#include "net/admin/manual.h"

#include <algorithm>
#include <map>

namespace ringlet::http {
namespace {

constexpr std::string_view kExtension = ".md";

struct Heading {
  size_t offset = 0, level = 0;
  std::string_view title;
};

std::vector<Heading> headings_of(std::string_view markdown) {
  std::vector<Heading> headings;
  bool in_code = false;
  for (size_t offset = 0; offset < markdown.size();) {
    const std::string_view line = markdown.substr(offset, markdown.find('\n', offset) - offset);
    const size_t level = line.find_first_not_of('#');
    if (line.starts_with("```")) in_code = !in_code;
    if (!in_code && level > 0 && level < line.size() && line[level] == ' ')
      headings.push_back({offset, level, line.substr(level + 1)});
    offset += line.size() + 1;
  }
  return headings;
}

std::string anchor_of(std::string_view title) {
  std::string anchor;
  for (const char c : title) {
    if (c >= 'A' && c <= 'Z') anchor += static_cast<char>(c - 'A' + 'a');
    if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-') anchor += c;
    if (c == ' ') anchor += '-';
  }
  return anchor;
}

}  // namespace

const EmbeddedFile* manual_file(std::string_view name) {
  for (const EmbeddedFile& file : manual_files())
    if (file.path.substr(kManualPath.size()) == name) return &file;
  return nullptr;
}

std::vector<std::string> manual_pages() {
  std::vector<std::string> names;
  for (const EmbeddedFile& file : manual_files()) {
    const std::string_view name = file.path.substr(kManualPath.size());
    if (name.ends_with(kExtension)) names.emplace_back(name.substr(0, name.size() - kExtension.size()));
  }
  return names;
}

std::optional<std::string> manual_page(std::string_view name) {
  const EmbeddedFile* file = manual_file(std::string(name).append(name.ends_with(kExtension) ? "" : kExtension));
  return file == nullptr ? std::nullopt : std::optional(file->content());
}

std::optional<ManualPlace> moved_to(std::string_view page, std::string_view anchor) {
  if (page.ends_with(kExtension)) page.remove_suffix(kExtension.size());
  const std::string moves = manual_file("moved.txt")->content();
  const std::string start = "\n" + std::string(page) + (anchor.empty() ? "" : "#") + std::string(anchor) + " ";
  const size_t found = moves.find(start);
  if (found == std::string::npos) return std::nullopt;
  const size_t begin = found + start.size();
  const std::string place = moves.substr(begin, moves.find('\n', begin) - begin);
  const size_t mark = place.find('#');
  return ManualPlace{place.substr(0, mark), mark == std::string::npos ? "" : place.substr(mark + 1)};
}

std::vector<ManualSection> sections_of(std::string_view markdown) {
  const std::vector<Heading> headings = headings_of(markdown);
  std::vector<ManualSection> sections;
  std::map<std::string, int> uses;
  for (auto heading = headings.begin(); heading != headings.end(); ++heading) {
    const auto ends_it = [&](const Heading& later) { return later.level <= heading->level; };
    const auto next = std::find_if(heading + 1, headings.end(), ends_it);
    const size_t end = next == headings.end() ? markdown.size() : next->offset;
    std::string anchor = anchor_of(heading->title);
    if (const int earlier = uses[anchor]++; earlier > 0) anchor += "-" + std::to_string(earlier);
    sections.push_back({std::move(anchor), markdown.substr(heading->offset, end - heading->offset)});
  }
  return sections;
}

}  // namespace ringlet::http
