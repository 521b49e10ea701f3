// How a line of the log looks to people, programs and systemd.
#include "cli/client/log_lines.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace ringlet::cli {

TEST_SUITE("log lines") {
  const LogLine kLine = {.at = Timestamp{1797618003123000},
                         .level = LogLevel::warning,
                         .component = "storage",
                         .text = "the disk is full"};

  TEST_CASE("people read time, level and component in columns, programs one object, the journal a priority") {
    CHECK_EQ(text_line(kLine), "2026-12-18T18:20:03.123Z warning storage  the disk is full\n");
    CHECK_EQ(
        json_line(kLine),
        "{\"time\":\"2026-12-18T18:20:03.123Z\",\"level\":\"warning\",\"component\":\"storage\",\"text\":\"the disk is "
        "full\"}\n");
    CHECK_EQ(journal_line(kLine), "<4>storage: the disk is full\n");
  }

  TEST_CASE("what a client sent cannot begin a line of its own, nor steer a terminal") {
    LogLine line = kLine;
    line.text = "SELECT 1\n2026-12-18 forged\x1b[2J\r \xc2\x9b \xff \xe2\x80\xae \xe2\x80\xa8";
    for (const auto format : {text_line, json_line, journal_line}) {
      const std::string shown = format(line);
      CHECK_EQ(shown.find('\n'), shown.size() - 1);
      CHECK_FALSE(shown.contains('\x1b'));
      CHECK_FALSE(shown.contains('\r'));
      if (format != json_line) CHECK(std::ranges::none_of(shown, [](char c) { return (c & 0x80) != 0; }));
    }
  }
}

}  // namespace ringlet::cli
