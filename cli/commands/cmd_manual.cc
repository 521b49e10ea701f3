// ringlet manual: prints a page or a section of the embedded manual as Markdown. It needs no running node.
#include <cstdio>

#include "cli/command.h"
#include "cli/words/nearest.h"
#include "net/admin/manual.h"

namespace ringlet::cli {
namespace {

struct Topic {
  std::string page, section;
};

int print(std::string_view text) {
  const bool is_written = std::fwrite(text.data(), 1, text.size(), stdout) == text.size();
  return is_written ? kDone : kFailed;
}

int show(Topic topic) {
  if (const size_t mark = topic.page.find('#'); mark != std::string::npos && topic.section.empty())
    topic = {topic.page.substr(0, mark), topic.page.substr(mark + 1)};  // a link, as the pages write it
  const auto page = http::manual_page(topic.page.empty() ? http::kManualContents : topic.page);
  if (!page) {
    const std::string meant = did_you_mean(topic.page, http::manual_pages());
    return wrong_usage("the manual has no page '" + topic.page + "'" +
                       (meant.empty() ? "; `ringlet manual` lists the pages" : meant));
  }
  if (topic.section.empty()) return print(*page);
  std::string anchors;
  for (const http::ManualSection& section : http::sections_of(*page)) {
    if (section.anchor == topic.section) return print(section.text);
    anchors += (anchors.empty() ? "" : ", ") + section.anchor;
  }
  return wrong_usage("the page has no section '" + topic.section + "'; its sections are " + anchors);
}

}  // namespace

void add_manual(CommandLine& line) {
  Verb* command = line.add_verb("manual", "print a page of the built-in manual, which the console also shows");
  auto topic = std::make_shared<Topic>();
  command->add_option("page", &topic->page, "page to print (default: the table of contents)")->type_name("PAGE");
  command->add_option("section", &topic->section, "section to print (default: the whole page)")->type_name("SECTION");
  command->add_examples({{"ringlet manual tutorial | less", "read the tutorial"},
                         {"ringlet manual troubleshooting disk_full", "explain a health finding"}});
  command->runs([topic] { return show(*topic); });
}

}  // namespace ringlet::cli
