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

struct KeyWork {
  std::string action = "list", name, role, note, host;
};

// The number that the chosen action returns, followed by its argument, or what is wrong with the words.
std::string run_key(const std::vector<std::string_view>& words) {
  const auto work = std::make_shared<KeyWork>();
  Verb verb("key", "manage keys");
  verb.add_option("name", &work->name);
  verb.add_option("--role", &work->role)->type_name("ROLE");
  verb.add_option("--note", &work->note);
  verb.add_option("--host", &work->host);
  verb.add_actions(work, {{"list", "", "", [](const KeyWork&) { return 1; }},
                          {"add", "NAME --role [--note]", "", [](const KeyWork&) { return 2; }, "create"},
                          {"ring list", "", "", [](const KeyWork&) { return 3; }, "ring"},
                          {"ring remove", "NAME", "", [](const KeyWork&) { return 4; }}});
  verb.tolerate("--note");
  if (const Status parsed = verb.parse(words); !parsed) return parsed.error().detail;
  return verb.wants_help() ? synopsis(verb.topic_usage()) : std::to_string(verb.run()) + work->name;
}

TEST_SUITE("the command line") {
  TEST_CASE("an action is found by default, by its name and by an alias, wherever the flags are") {
    CHECK_EQ(run_key({"--host", "add"}), "1");
    CHECK_EQ(run_key({"--role", "r", "add", "list"}), "2list");
    CHECK_EQ(run_key({"create", "k", "--role=r"}), "2k");
    CHECK_EQ(run_key({"ring"}), "3");
    CHECK_EQ(run_key({"ring", "--host", "h", "remove", "k"}), "4k");
    CHECK_EQ(run_key({"ad"}), "ACTION is 'ad': expected list, add, ring list or ring remove");
  }
  TEST_CASE("an action's declaration checks its arguments and gives its help") {
    CHECK_EQ(run_key({"add", "", "--role", "r"}), "key add requires NAME");
    CHECK_EQ(run_key({"add", "k"}), "key add requires --role ROLE");
    CHECK_EQ(run_key({"list", "k"}), "too many arguments for key list");
    CHECK_EQ(run_key({"list", "--role", "r"}), "--role does not apply to key list");
    CHECK_EQ(run_key({"list", "--note", "n"}), "1");
    CHECK_EQ(run_key({"create", "--help"}), "ringlet key add --role ROLE NAME [FLAGS]");
  }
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
  TEST_CASE("the last value of a repeated flag counts, with one warning that quotes no value") {
    Loader loader;
    CHECK_EQ(loader.parse({"a.b", "--port", "1", "--port=2", "--port", "3", "-u", "ada", "--user", "bob"}), "");
    CHECK_EQ(loader.port, 3);
    REQUIRE_EQ(loader.verb.warnings().size(), 2);
    CHECK(loader.verb.warnings()[0].starts_with("--port is repeated, and only its last value counts;"));
    CHECK(loader.verb.warnings()[1].starts_with("--user is repeated, and only its last value counts;"));
  }
  TEST_CASE("a flag that replaces the value of its synonym warns too") {
    Loader loader;
    loader.verb.add_option("--login", &loader.user);
    CHECK_EQ(loader.parse({"a.b", "--login", "ada", "--user", "bob"}), "");
    REQUIRE_EQ(loader.verb.warnings().size(), 1);
    CHECK(loader.verb.warnings()[0].starts_with("--user replaces the value of --login;"));
  }
  TEST_CASE("a repeat that drops nothing gets no warning") {
    Loader loader;
    std::vector<std::string> tags;
    loader.verb.add_option("--tag", &tags);
    REQUIRE(loader.verb.find("--user")->take_default("profile"));
    CHECK_EQ(loader.parse({"a.b", "--json", "--json", "--port", "1", "--port=1", "--tag", "a", "--tag", "b", "-uada"}),
             "");
    CHECK(loader.verb.warnings().empty());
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
