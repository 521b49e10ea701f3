#include "cli/words/command_line.h"

#include <doctest/doctest.h>

namespace ringlet::cli {
namespace {

struct Loader {
  std::string table, file, user;
  uint16_t port = 9042;
  std::string mode = "group";
  bool json = false;
  std::optional<uint32_t> hours;
  Verb verb{"load", "load a file"};

  Loader() {
    verb.add_option("table", &table)->required();
    verb.add_option("file", &file);
    verb.add_option("-u,--user", &user);
    verb.add_option("--port", &port)->between(1, 60000);
    verb.add_option("--mode", &mode)->one_of({"group", "periodic"});
    verb.add_option("--hours", &hours);
    verb.add_flag("--json", json, "for programs");
  }
  // What is wrong with the words; "" where nothing is.
  std::string parse(const std::vector<std::string_view>& words) {
    const Status status = verb.parse(words);
    return status ? "" : status.error().detail;
  }
};

TEST_SUITE("the command line") {
  TEST_CASE("values are given behind a flag, behind its =, and right behind a short one") {
    Loader loader;
    CHECK_EQ(loader.parse({"a.b", "--port", "1", "--mode=periodic", "-uada", "--json", "x.csv", "--hours", "0"}), "");
    CHECK_EQ(loader.table, "a.b");
    CHECK_EQ(loader.file, "x.csv");
    CHECK_EQ(loader.port, 1);
    CHECK_EQ(loader.mode, "periodic");
    CHECK_EQ(loader.user, "ada");
    CHECK(loader.json);
    CHECK_EQ(loader.hours, 0u);
  }
  TEST_CASE("the last value of a repeated flag counts, with a warning if the flag takes a list") {
    Loader loader;
    std::string columns;
    loader.verb.add_option("--columns", &columns, "comma-separated columns");
    CHECK_EQ(loader.parse({"a.b", "--port", "1", "--port", "2", "--columns", "a", "--columns=b"}), "");
    CHECK_EQ(columns, "b");
    REQUIRE_EQ(loader.verb.warnings().size(), 1);
    CHECK(loader.verb.warnings().front().starts_with("--columns is repeated"));
  }
  TEST_CASE("what begins with a dash is an argument behind --, and so is a dash alone") {
    Loader loader;
    CHECK_EQ(loader.parse({"-", "--", "--json"}), "");
    CHECK_EQ(loader.table, "-");
    CHECK_EQ(loader.file, "--json");
    CHECK_FALSE(loader.json);
  }
  TEST_CASE("the last value counts, and what was not given keeps what it had") {
    Loader loader;
    CHECK_EQ(loader.parse({"t", "-u", "ada", "--user", "bob"}), "");
    CHECK_EQ(loader.user, "bob");
    CHECK_EQ(loader.port, 9042);
    CHECK_EQ(loader.hours, std::nullopt);
  }
  TEST_CASE("an argument for many takes all that are left, between flags too") {
    std::string action, out;
    std::vector<std::string> files;
    Verb verb("pack", "pack files");
    verb.add_option("action", &action)->required();
    verb.add_option("files", &files)->required();
    verb.add_option("--out", &out);
    CHECK(verb.parse(std::vector<std::string_view>{"now", "a", "--out", "x", "b", "c"}));
    CHECK_EQ(files, std::vector<std::string>{"a", "b", "c"});
    CHECK_EQ(out, "x");
  }
  TEST_CASE("what is wrong is one sentence that names the flag") {
    CHECK_EQ(Loader().parse({}), "TABLE is required");
    CHECK_EQ(Loader().parse({"t", "--prot", "1"}), "unknown flag --prot: did you mean --port?");
    CHECK_EQ(Loader().parse({"t", "--port"}), "--port requires a value: N");
    CHECK_EQ(Loader().parse({"t", "--port", "0"}), "--port is '0': expected an integer from 1 to 60000");
    CHECK_EQ(Loader().parse({"t", "--port", "66000"}), "--port is '66000': expected an integer from 1 to 60000");
    CHECK_EQ(Loader().parse({"t", "--mode", "fast"}), "--mode is 'fast': expected group or periodic");
    CHECK_EQ(Loader().parse({"t", "--json=perhaps"}), "--json is 'perhaps': expected on or off");
    CHECK_EQ(Loader().parse({"a", "b", "c"}), "too many arguments for ringlet load TABLE [FILE] [FLAGS]");
  }
  TEST_CASE("what is on or off may be true or false as well, as in a configuration file") {
    bool telemetry = true;
    Verb verb("serve", "run a node");
    verb.add_option("--telemetry", &telemetry)->one_of({"on", "off"});
    for (const auto& [word, is_on] : {std::pair("--telemetry=false", false), std::pair("--telemetry=on", true),
                                      std::pair("--telemetry=off", false), std::pair("--telemetry=true", true)}) {
      const std::string_view words[] = {word};
      CHECK(verb.parse(words));
      CHECK_EQ(telemetry, is_on);
    }
    const std::string_view wrong[] = {"--telemetry=perhaps"};
    CHECK_EQ(verb.parse(wrong).error().detail, "--telemetry is 'perhaps': expected on or off");
  }
  TEST_CASE("flags may need or exclude each other") {
    Verb verb("restore", "bring back");
    bool backups = false, incomplete = false, replace = false;
    auto* with_backups = verb.add_flag("--with-backups", backups, "");
    verb.add_flag("--incomplete", incomplete, "")->needs(with_backups);
    verb.add_flag("--replace", replace, "")->excludes(with_backups);
    const std::string_view alone[] = {"--incomplete"}, both[] = {"--with-backups", "--replace"};
    CHECK_EQ(verb.parse(alone).error().detail, "--incomplete requires --with-backups");
    CHECK_EQ(verb.parse(both).error().detail, "--replace and --with-backups cannot be used together");
  }
}

}  // namespace
}  // namespace ringlet::cli
