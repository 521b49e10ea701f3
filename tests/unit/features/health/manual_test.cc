// The embedded manual, and the links from health findings into it.
#include "net/admin/manual.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "core/features/features.h"

using namespace ringlet;

TEST_SUITE("manual") {
  TEST_CASE("every health finding links to a section of the manual that has text") {
    for (const std::string_view code : finding_codes()) {
      const std::string link = manual_link_of(code);
      CAPTURE(link);
      const std::string page = http::manual_page(link.substr(0, link.find('#'))).value_or("");
      const auto sections = http::sections_of(page);
      const auto section = std::ranges::find(sections, link.substr(link.find('#') + 1), &http::ManualSection::anchor);
      REQUIRE(section != sections.end());
      CHECK_GT(section->text.size(), code.size() + 50);
    }
  }

  TEST_CASE("a section includes its subsections, and a comment in a code block is not a heading") {
    const auto sections = http::sections_of("# Top\n## Add `a` node, now\n```sh\n# no\n```\n### Notes\nx\n## Notes\ny");
    REQUIRE_EQ(sections.size(), 4);
    CHECK_EQ(sections[1].anchor, "add-a-node-now");
    CHECK_EQ(sections[1].text, "## Add `a` node, now\n```sh\n# no\n```\n### Notes\nx\n");
    CHECK_EQ(sections[3].anchor, "notes-1");
    CHECK_EQ(sections[3].text, "## Notes\ny");
  }

  TEST_CASE("every page decompresses, and a picture or an unknown name is not a page") {
    for (const std::string& name : http::manual_pages()) CHECK(http::manual_page(name).value_or("").contains("# "));
    CHECK_FALSE(http::manual_page("nothing"));
    CHECK_FALSE(http::manual_page("../README"));
    CHECK_FALSE(http::manual_page("console.png"));
  }
}
