// Help, man page and completion of a small command line.
#include "cli/words/usage.h"

#include <doctest/doctest.h>

#include "cli/words/completion.h"

namespace ringlet::cli {
namespace {

Usage small() {
  const ArgumentUsage file{{"FILE"}, "FILE", "what to read", "", "Arguments", true, true};
  const ArgumentUsage mode{{"-m", "--mode"}, "fast|safe", "how it's read", "safe", "Flags", false, false};
  return {"A tool.", "tool 1", {{"read", "read a file", "Work", {file, mode}, {{"ringlet read x", "reads x"}}}}, {}};
}

TEST_SUITE("usage") {
  TEST_CASE("help shows how a command is called, its flags, what they are when left out, and examples") {
    const std::string text = help_text(small().verbs[0], 80);
    for (const char* part : {"ringlet read: read a file", "Usage: ringlet read FILE [FLAGS]", "-m, --mode fast|safe",
                             "how it's read (default: safe)", "ringlet read x\n      reads x"})
      CHECK_MESSAGE(text.contains(part), text);
  }
  TEST_CASE("text is wrapped at blanks to the width of the terminal") {
    CHECK_EQ(wrapped("aaa bbb ccc", 7, 2, 0), "aaa bbb\n  ccc");
    CHECK_EQ(wrapped("a-long-word", 4, 2, 2), "a-long-word");
    const std::string text = help_text(small(), 40);
    size_t longest = 0;
    for (size_t at = 0; at < text.size();) {
      const size_t end = text.find('\n', at);
      longest = std::max(longest, end - at);
      at = end + 1;
    }
    CHECK_LE(longest, 52);  // the line that names `ringlet help COMMAND` stays whole
  }
  TEST_CASE("the man page has every flag, and no text in it is a command to troff") {
    Usage usage = small();
    usage.verbs[0].help = ".so evil\\x";
    const std::string page = man_page(usage);
    CHECK(page.contains("\\fB\\-m\\fR, \\fB\\-\\-mode\\fR \\fIfast|safe\\fR"));
    CHECK(page.contains("\n\\&.so evil\\ex\n"));
  }
  TEST_CASE("completion scripts know commands, flags, choices and files") {
    const std::string bash = completion_script(small(), "bash");
    CHECK(bash.contains("compgen -W \"read\""));
    CHECK(bash.contains("read:-m|read:--mode) words=\"fast safe\""));
    CHECK(completion_script(small(), "fish").contains("-s m -l mode -r -a 'fast safe' -d 'how it'\\''s read'"));
    CHECK(completion_script(small(), "zsh").contains("'--mode[how it'\\''s read]'\":fast|safe:(fast safe)\""));
    CHECK_EQ(completion_script(small(), "tcsh"), "");
  }
}

}  // namespace
}  // namespace ringlet::cli
