// ringlet manual: prints a page or a section of the embedded manual as Markdown, or searches it. It needs no running node.
#include <algorithm>
#include <array>
#include <cstdio>
#include <span>
#include <tuple>

#include "cli/command.h"
#include "cli/words/nearest.h"
#include "core/base/ascii.h"
#include "net/admin/manual.h"

namespace ringlet::cli {
namespace {

constexpr size_t kMatchesShown = 15;
// Search ranks the guides above these pages.
constexpr std::array<std::string_view, 5> kRankedLower = {http::kManualContents, "example", "commands", "http-api",
                                                          "specification"};

struct Topic {
  std::string page;
  std::vector<std::string> words;
};

struct ManualMatch {
  std::string arguments, title, text;  // the arguments of `ringlet manual` that print the text
  size_t points = 0;
  bool has_that_title = false;
};

int print(std::string_view text) {
  const bool is_written = std::fwrite(text.data(), 1, text.size(), stdout) == text.size();
  return is_written ? kDone : kFailed;
}

// The manual's comments are for its contributors. Each is a paragraph of its own.
std::optional<std::string> page_for_reading(std::string_view name) {
  auto page = http::manual_page(name);
  constexpr std::string_view kEnd = "-->\n";
  for (size_t at = 0; page && (at = page->find("\n<!--", at)) != std::string::npos;) {
    const size_t end = page->find(kEnd, at);
    if (end == std::string::npos) break;
    page->erase(at, end + kEnd.size() - at);
  }
  return page;
}

// The anchor of a heading with this title. An anchor is its own anchor.
std::string anchor_for(const std::string& title) { return http::sections_of("# " + title).front().anchor; }

// The text in lower case, and again without its hyphens, so that "email" finds "e-mail" and "rollup" finds "roll-up".
std::string searchable(std::string_view text) {
  const std::string lower = lower_case(text);
  std::string joined = lower;
  std::erase(joined, '-');
  return lower + "\n" + joined;
}

bool has_word_starting_with(const std::string& text, const std::string& start) {
  for (size_t at = text.find(start); at != std::string::npos; at = text.find(start, at + 1))
    if (at == 0 || text[at - 1] < 'a' || text[at - 1] > 'z') return true;
  return false;
}

// 0 unless the section has every word. The title counts most, then the whole phrase. The middle of a word counts least.
size_t points_of(const std::string& title, const std::string& text, const std::string& phrase) {
  size_t points = text.contains(phrase) ? 6 : 0;
  for (size_t begin = 0; begin < phrase.size();) {
    const std::string word = phrase.substr(begin, phrase.find(' ', begin) - begin);
    if (!text.contains(word)) return 0;
    points += 1;
    if (has_word_starting_with(text, word)) points += 1;
    if (has_word_starting_with(title, word)) points += 10;
    begin += word.size() + 1;
  }
  return points;
}

std::vector<ManualMatch> search_manual(const std::string& phrase) {
  std::vector<ManualMatch> matches;
  const std::string anchor = anchor_for(phrase), wanted = lower_case(phrase);
  for (const std::string& name : http::manual_pages()) {
    const std::string page = page_for_reading(name).value_or("");
    const std::vector<http::ManualSection> sections = http::sections_of(page);
    const size_t weight = std::ranges::find(kRankedLower, name) == kRankedLower.end() ? 2 : 1;
    for (size_t i = 0; i < sections.size(); ++i) {
      const std::string_view text = sections[i].text, heading = text.substr(0, text.find('\n'));
      const std::string_view title = heading.substr(heading.find(' ') + 1);
      const size_t own =
          i + 1 < sections.size() ? static_cast<size_t>(sections[i + 1].text.data() - text.data()) : text.size();
      const bool has_that_title = sections[i].anchor == anchor;
      const size_t points = points_of(searchable(title), searchable(text.substr(0, own)), wanted) * weight;
      if (points == 0 && !has_that_title) continue;
      matches.push_back({i == 0 ? name : name + " " + sections[i].anchor, std::string(title), std::string(text), points,
                         has_that_title});
    }
  }
  std::ranges::sort(matches, [](const ManualMatch& a, const ManualMatch& b) {
    return std::tie(b.has_that_title, b.points, a.arguments) < std::tie(a.has_that_title, a.points, b.arguments);
  });
  return matches;
}

// Prints the section if exactly one has that title, and lists the others.
int show_matches(std::span<const ManualMatch> matches, const std::string& phrase) {
  std::string text;
  if (std::ranges::count_if(matches, &ManualMatch::has_that_title) == 1) {
    text = matches.front().text;
    matches = matches.subspan(1);
    if (matches.empty()) return print(text);
    if (!text.ends_with("\n\n")) text += "\n";
  }
  text += (text.empty() ? "Sections" : "Other sections") + (" that mention '" + phrase + "':\n");
  const auto shown = matches.first(std::min(matches.size(), kMatchesShown));
  for (const ManualMatch& one : shown) text += "  ringlet manual " + one.arguments + "    # " + one.title + "\n";
  if (shown.size() < matches.size())
    text += "  and " + std::to_string(matches.size() - shown.size()) + " more; add a word to narrow the search\n";
  return print(text);
}

int show_moved(const http::ManualPlace& place) {
  const std::string page = page_for_reading(place.page).value_or("");
  const std::vector<http::ManualSection> sections = http::sections_of(page);
  const auto section = std::ranges::find(sections, place.anchor, &http::ManualSection::anchor);
  std::string text(section == sections.end() ? std::string_view(page) : section->text);
  if (!text.ends_with("\n\n")) text += "\n";
  return print(text + "This is now at `ringlet manual " + place.page + (place.anchor.empty() ? "" : " ") +
               place.anchor + "`.\n");
}

int show(Topic topic) {
  std::string section;
  for (const std::string& word : topic.words) section += (section.empty() ? "" : " ") + word;
  if (const size_t mark = topic.page.find('#'); mark != std::string::npos && section.empty()) {
    section = topic.page.substr(mark + 1);  // a link, as the pages write it
    topic.page.resize(mark);
  }
  const auto page = page_for_reading(topic.page.empty() ? http::kManualContents : topic.page);
  if (page && section.empty()) return print(*page);
  std::string anchors;
  if (page) {
    for (const http::ManualSection& one : http::sections_of(*page)) {
      if (one.anchor == anchor_for(section)) return print(one.text);
      anchors += (anchors.empty() ? "" : ", ") + one.anchor;
    }
  }
  if (const auto place = http::moved_to(topic.page, anchor_for(section))) return show_moved(*place);
  const std::string phrase = section.empty() ? topic.page : topic.page + " " + section;
  const std::vector<ManualMatch> matches = search_manual(phrase);
  const bool is_title = !matches.empty() && matches.front().has_that_title;  // one that starts with the name of a page
  if (page && !is_title) return wrong_usage("the page has no section '" + section + "'; its sections are " + anchors);
  if (!matches.empty()) return show_matches(matches, phrase);
  const std::string meant = did_you_mean(topic.page, http::manual_pages());
  return wrong_usage("the manual has no page or section about '" + phrase + "'" +
                     (meant.empty() ? "; `ringlet manual` lists the pages" : meant));
}

}  // namespace

void add_manual(CommandLine& line) {
  Verb* command = line.add_verb("manual", "print or search the built-in manual, which the console also shows");
  auto topic = std::make_shared<Topic>();
  command->add_option("page", &topic->page, "page to print, or words to search for (default: the table of contents)")
      ->type_name("PAGE");
  command->add_option("section", &topic->words, "section to print, by its title or anchor (default: the whole page)")
      ->type_name("SECTION");
  command->add_examples({{"ringlet manual tutorial | less", "read the tutorial"},
                         {"ringlet manual troubleshooting disk_full", "explain a health finding"},
                         {"ringlet manual tombstone", "list the sections that mention a word"}});
  command->runs([topic] { return show(*topic); });
}

}  // namespace ringlet::cli
