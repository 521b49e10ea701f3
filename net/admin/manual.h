// Looks up pages and sections of the embedded manual (web/docs). Pure. Anchors are the ones that GitHub and web/markdown.js give to
// headings, so one link works in the repository, the console and the terminal.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/admin/embedded_files.h"

namespace ringlet::http {

inline constexpr std::string_view kManualPath = "/docs/", kManualContents = "README";

const EmbeddedFile* manual_file(std::string_view name);  // "cluster.md"; null if there is none
std::vector<std::string> manual_pages();                 // names without ".md"
std::optional<std::string> manual_page(std::string_view name);

// Where a former page, or a former section of any page, is now (web/docs/moved.txt). An empty anchor means the whole page.
struct ManualPlace {
  std::string page, anchor;
};
std::optional<ManualPlace> moved_to(std::string_view page, std::string_view anchor);

struct ManualSection {
  std::string anchor;
  std::string_view text;  // from its heading to the next heading of the same or a higher level
};
std::vector<ManualSection> sections_of(std::string_view markdown);  // views into `markdown`

}  // namespace ringlet::http
