// CommandLine: the verbs of a program, their flags and arguments, and the variables that those write to.
//
// What a verb is told of an argument is also what help, the man page and shell completion say of it. Flags are given as GNU's tools take them:
// --name value, --name=value, -n value, -nvalue; "--" ends them. Given twice, the last one counts. What is wrong is Errc::config, in one sentence.
// Our own and not a library's: those that Debian has build on iostream, which is half a megabyte of a static program.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cli/words/usage.h"
#include "core/base/result.h"

namespace ringlet::cli {

class Argument {
 public:
  using Target =
      std::variant<bool*, std::string*, uint16_t*, uint32_t*, uint64_t*, std::optional<std::string>*,
                   std::optional<uint32_t>*, std::vector<std::string>*>;  // what it points to lives as long as the verb

  Argument(std::string_view names, Target target,
           std::string help);  // "-u,--user"; without dashes: an argument that has its place

  Argument* type_name(std::string name);  // what help shows for the value
  Argument* one_of(const std::vector<std::string>& words);
  Argument* between(uint64_t least, uint64_t most);
  Argument* required();
  Argument* group(std::string heading);
  Argument* preset(std::string text);  // what help shows of it; by itself: what the variable held
  Argument* excludes(const Argument* other);
  Argument* needs(const Argument* other);

  bool is_given() const { return given_; }
  bool takes_many() const { return std::holds_alternative<std::vector<std::string>*>(target_); }  // all that is left
  bool has_value() const { return !std::holds_alternative<bool*>(target_) || !usage_.value.empty(); }
  const ArgumentUsage& usage() const { return usage_; }
  std::string name() const { return usage_.names.back(); }
  std::string text() const;  // the value of a text or a number

  Status take(std::string_view text);
  Status take_default(std::string_view text);  // from elsewhere than the command line: it does not count as given
  Status check() const;                        // once everything was taken

 private:
  ArgumentUsage usage_;
  Target target_;
  uint64_t least_ = 0, most_ = UINT64_MAX;
  std::vector<const Argument*> excluded_, needed_;
  bool given_ = false;
};

class Verb {
 public:
  Verb(std::string name, std::string help);

  Argument* add_option(std::string_view names, Argument::Target into, std::string help = "");
  Argument* add_flag(std::string_view names, bool& into, std::string help);
  void add_examples(std::vector<Example> examples) { examples_ = std::move(examples); }
  void checks(std::function<Status()> check) { checks_.push_back(std::move(check)); }  // once all arguments are known
  void runs(std::function<int()> run) { run_ = std::move(run); }                       // gives the exit code
  void group(std::string heading) { group_ = std::move(heading); }

  Status parse(std::span<const std::string_view> words);  // those behind the verb
  int run() const { return run_(); }
  const std::vector<std::string>& warnings() const { return warnings_; }  // of parse()
  bool wants_help() const { return help_wanted_; }
  const Argument* find(std::string_view name) const;  // "--user"; null: there is none
  Argument* find(std::string_view name);

  const std::string& name() const { return name_; }
  VerbUsage usage() const;

 private:
  Status take_flag(std::span<const std::string_view>& words);
  Status take_positional(std::string_view word);

  std::string name_, help_, group_;
  std::vector<std::unique_ptr<Argument>> arguments_;
  std::vector<Example> examples_;
  std::vector<std::function<Status()>> checks_;
  std::function<int()> run_;
  bool help_wanted_ = false;
  std::vector<std::string> warnings_;
};

class CommandLine {
 public:
  Verb* add_verb(std::string name, std::string help);
  Verb* find(std::string_view name) const;  // null: there is none
  std::span<const std::unique_ptr<Verb>> verbs() const { return verbs_; }

 private:
  std::vector<std::unique_ptr<Verb>> verbs_;
};

}  // namespace ringlet::cli
