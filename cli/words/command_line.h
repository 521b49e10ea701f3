// CommandLine: the verbs of a program, their flags and arguments, and the variables that those write to.
//
// What a verb is told of an argument is also what help, the man page and shell completion say of it. Flags are given as GNU's tools take them:
// --name value, --name=value, -n value, -nvalue; "--" ends them. Given twice, the last one counts, with a warning. What is wrong is Errc::config, in one sentence.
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
  bool is_set() const;  // a text is not empty, a switch is on, or anything else was given
  bool is_synonym(const Argument& other) const { return target_ == other.target_; }
  bool takes_many() const { return std::holds_alternative<std::vector<std::string>*>(target_); }  // all that is left
  bool has_value() const { return !std::holds_alternative<bool*>(target_) || !usage_.value.empty(); }
  const ArgumentUsage& usage() const { return usage_; }
  std::string name() const { return usage_.names.back(); }
  std::string text() const;  // the value of a text or a number
  bool is_replaced_by(std::string_view text) const { return given_ && !takes_many() && text != taken_; }

  Status take(std::string_view text);
  Status take_default(std::string_view text);  // from elsewhere than the command line: it does not count as given
  Status check() const;                        // once everything was taken

 private:
  ArgumentUsage usage_;
  Target target_;
  uint64_t least_ = 0, most_ = UINT64_MAX;
  std::vector<const Argument*> excluded_, needed_;
  bool given_ = false;
  std::string taken_;  // the last value, as it was typed
};

// One thing that a verb does, such as the `add` of `ringlet token add`.
template <class Run>
struct BasicAction {
  std::string name;  // "add", or "destination add"
  // "NAME --role [--device]": a label for each of the verb's positional arguments that it takes, and its flags. Everything from the
  // bracket on is optional. A flag that no action names applies to all of them.
  std::string takes;
  std::string help;
  Run run;
  std::string aliases{};  // separated by commas
};
using Action = BasicAction<std::function<int()>>;

inline constexpr const char* kEveryArgument = "*";

class Verb {
 public:
  Verb(std::string name, std::string help);

  Argument* add_option(std::string_view names, Argument::Target into, std::string help = "");
  Argument* add_flag(std::string_view names, bool& into, std::string help);
  void add_examples(std::vector<Example> examples) { examples_ = std::move(examples); }
  void checks(std::function<Status()> check) { checks_.push_back(std::move(check)); }  // once all arguments are known
  void runs(std::function<int()> run) { run_ = std::move(run); }                       // gives the exit code
  void group(std::string heading) { group_ = std::move(heading); }

  // Instead of runs(). `work->action` holds the default, if there is one, and gets the chosen action's name before the checks run.
  template <class Work>
  void add_actions(const std::shared_ptr<Work>& work,
                   std::initializer_list<BasicAction<int (*)(const std::type_identity_t<Work>&)>> actions) {
    action_name_ = &work->action;
    default_action_ = work->action;
    for (const auto& one : actions)
      actions_.push_back({one.name, one.takes, one.help, [work, run = one.run] { return run(*work); }, one.aliases});
  }
  std::string flags_after(std::string_view flag) const;  // those added since, as `takes` names them
  // An argument of another action is an error, except for these ("NAME --role"), which a release has accepted with any action.
  void tolerate(std::string names) { tolerated_ = std::move(names); }
  // The first word may also be an argument of the default action. The verb must then call check_action() itself.
  void allow_ambiguity() { is_ambiguous_ = true; }
  Status check_action() const;
  bool names_action() const { return names_action_; }  // false for the default

  Status parse(std::span<const std::string_view> words);  // those behind the verb
  int run() const { return action_ != nullptr ? action_->run() : run_(); }
  const std::vector<std::string>& warnings() const { return warnings_; }  // of parse()
  bool wants_help() const { return help_wanted_; }
  const Argument* find(std::string_view name) const;  // "--user"; null: there is none
  Argument* find(std::string_view name);

  const std::string& name() const { return name_; }
  VerbUsage usage() const;
  std::string topic() const;  // after parse(): the verb, and the action if one was named
  VerbUsage topic_usage() const;

 private:
  struct Taken {
    const Argument* argument;
    ArgumentUsage usage;
  };
  std::vector<Taken> taken_by(const Action& action) const;
  std::vector<const Argument*> common_flags() const;
  void describe_actions(VerbUsage& verb) const;
  Status take_action(std::span<const std::string_view>& words);
  Status take_flag(std::span<const std::string_view>& words);
  Status take_positional(std::string_view word);
  Status take_value(Argument& argument, std::string_view text);

  std::string name_, help_, group_;
  std::vector<std::unique_ptr<Argument>> arguments_;
  std::vector<Example> examples_;
  std::vector<std::function<Status()>> checks_;
  std::function<int()> run_;
  std::vector<Action> actions_;
  const Action* action_ = nullptr;
  std::string* action_name_ = nullptr;
  std::string default_action_, tolerated_;
  bool help_wanted_ = false, names_action_ = false, is_ambiguous_ = false;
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
