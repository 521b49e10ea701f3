// ringlet help, version, completion, man, config: what the program says of itself.
#include <cstdio>

#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/serve/sample_config.h"
#include "cli/serve/serve_settings.h"
#include "cli/version.h"
#include "cli/words/completion.h"
#include "core/base/json.h"
#include "core/crypto/hash.h"

namespace ringlet::cli {
namespace {

int print(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  return kDone;
}

Json examples_json(const std::vector<Example>& examples) {
  Json list = Json::array();
  for (const Example& example : examples) list.push_back({{"command", example.command}, {"help", example.meaning}});
  return list;
}

Json verb_json(const VerbUsage& verb) {
  Json arguments = Json::array();
  for (const ArgumentUsage& argument : verb.arguments)
    arguments.push_back({{"names", argument.names},
                         {"value", argument.value},
                         {"help", argument.help},
                         {"default", argument.preset},
                         {"group", argument.group},
                         {"positional", argument.positional},
                         {"required", argument.required}});
  Json actions = Json::array();
  for (const VerbUsage& action : verb.actions) actions.push_back(verb_json(action));
  return {{"name", verb.name},
          {"actions", std::move(actions)},
          {"aliases", verb.aliases},
          {"group", verb.group},
          {"help", verb.help},
          {"synopsis", synopsis(verb)},
          {"arguments", std::move(arguments)},
          {"examples", examples_json(verb.examples)}};
}

struct HelpWork {
  std::string verb;
  std::vector<std::string> action;
  bool json = false, all = false;
};

int help_as_json(const std::vector<VerbUsage>& verbs) {
  Json commands = Json::array();
  for (const VerbUsage& verb : verbs) commands.push_back(verb_json(verb));
  return print(Json{{"commands", std::move(commands)}}.dump(2) + "\n");
}

int help(const CommandLine& line, const HelpWork& work) {
  const auto show = [&work](const auto& usage) {
    return print(work.all ? help_text(usage, help_width()) : short_help(usage, help_width()));
  };
  if (work.verb.empty()) return work.json ? help_as_json(usage_of(line).verbs) : show(usage_of(line));
  Verb* verb = line.find(work.verb);
  if (verb == nullptr) return no_such_command(line, work.verb);
  const std::vector<std::string> action = work.action;  // `help help WORD` parses into `work` again
  std::vector<std::string_view> words(action.begin(), action.end());
  words.emplace_back("--help");
  if (const Status parsed = verb->parse(words); !parsed) return fail_with(parsed.error());
  return work.json ? help_as_json({verb->topic_usage()}) : show(verb->topic_usage());
}

}  // namespace

std::string version_text() {
  const BuildInfo info = build_info();
  std::string text = "ringlet ";
  text.append(info.version).append("\ncommit ").append(info.commit).append("\ntarget ").append(info.target);
  return text.append("\ncompiler ").append(info.compiler).append("\ntls ").append(crypto_library_name());
}

void add_words(CommandLine& line) {
  auto work = std::make_shared<HelpWork>();
  auto shell = std::make_shared<std::string>();
  Verb* command = line.add_verb("help", "show a command's description, flags and examples");
  command->add_option("command", &work->verb, "command to describe (default: list the everyday commands)")
      ->type_name("COMMAND");
  command->add_option("action", &work->action, "one of its actions, such as add");
  command->add_flag("--all", work->all, "list every command, or the flags of all of a command's actions");
  command->add_flag("--json", work->json, "print the descriptions as JSON");
  command->runs([&line, work] { return help(line, *work); });

  command = line.add_verb("version", "print the version, commit, target and compiler");
  command->runs([] { return print(version_text() + "\n"); });

  command = line.add_verb("completion", "print a shell completion script for commands, flags and table names");
  command->add_option("shell", shell.get(), "shell to print the script for")
      ->required()
      ->one_of({"bash", "zsh", "fish"});
  command->add_examples({{"source <(ringlet completion bash)", "enable completion in the current shell"},
                         {"ringlet completion fish > ~/.config/fish/completions/ringlet.fish",
                          "enable completion in every new fish shell"}});
  command->runs([&line, shell] { return print(completion_script(usage_of(line), *shell)); });

  command = line.add_verb("man", "print the man page");
  command->add_examples({{"ringlet man | man -l -", "read the man page"},
                         {"ringlet man > /usr/local/share/man/man1/ringlet.1", "install it for `man ringlet`"}});
  command->runs([&line] { return print(man_page(usage_of(line))); });

  auto config = std::make_shared<ServeConfig>();
  command = line.add_verb("config", "print a configuration file that explains every setting");
  add_serve_flags(*command, *config);
  command->add_examples(
      {{"ringlet config > ringlet.toml", "write a file to edit and pass to ringlet serve --config"},
       {"ringlet config --data /srv/ringlet --memory 64M", "print a file with these two settings filled in"}});
  command->runs([config] { return print(sample_config(*config)); });
}

}  // namespace ringlet::cli
