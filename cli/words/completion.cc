// Words that go into a script are letters of our own table, quoted all the same.
#include "cli/words/completion.h"

#include <algorithm>

namespace ringlet::cli {
namespace {

// The tables or snapshots of the node that the line names so far; `line` is what the shell calls it.
constexpr const char* kNodeFlags =
    "--(profile|host|http-port|user|password-file|tls-ca|tls-cert|tls-key)[= ]+[^ ]+|--tls\\b";
std::string ask_names(const char* verb, const char* line) {
  return std::string("$(ringlet ") + verb + " --names $(grep -oE -- '" + kNodeFlags + "' <<<\"" + line +
         "\") 2>/dev/null)";
}

enum class Kind : uint8_t { other, file, folder, table, snapshot, command, choices };

Kind kind_of(const ArgumentUsage& argument) {
  if (!argument.choices().empty()) return Kind::choices;
  if (argument.value == "DIR") return Kind::folder;
  if (argument.value == "FILE") return Kind::file;
  if (argument.value == "SNAPSHOT") return Kind::snapshot;
  if (argument.value == "COMMAND") return Kind::command;
  return argument.value == "TABLE" ? Kind::table : Kind::other;
}

// Adds the place that the words of `path` lead to, and those behind it. Where an action must follow, it is the only argument.
void add_places(const VerbUsage& verb, const std::string& path, std::vector<VerbUsage>& places) {
  VerbUsage place{join_list(split_list(path, ' '), "/"), verb.help, "", verb.arguments, {}};
  std::vector<std::string> next;
  for (const VerbUsage& action : verb.actions) {
    if (action.name == path) place.arguments = action.arguments;
    if (!action.name.starts_with(path + " ")) continue;
    std::string word = split_list(action.name.substr(path.size() + 1), ' ').front();
    if (std::ranges::count(next, word) == 0) next.push_back(std::move(word));
  }
  if (!next.empty()) {
    std::erase_if(place.arguments, [](const ArgumentUsage& argument) { return argument.positional; });
    place.arguments.push_back({{"ACTION"}, join_list(next, "|"), "", "", "", true});
  }
  places.push_back(std::move(place));
  for (const std::string& word : next) add_places(verb, join_list({path, word}, " "), places);
}

// "alert", "alert/add", "alert/destination", "alert/destination/add" and so on, each with what may follow it.
std::vector<VerbUsage> places_of(const Usage& usage) {
  std::vector<VerbUsage> places;
  for (const VerbUsage& verb : usage.verbs) add_places(verb, verb.name, places);
  return places;
}

std::string action_pattern(const Usage& usage) {
  std::string pattern = "-";
  for (const VerbUsage& place : places_of(usage))
    if (place.name.contains('/')) pattern += "|" + place.name;
  return pattern;
}

std::string verbs_of(const Usage& usage) {
  std::vector<std::string> names;
  for (const VerbUsage& verb : usage.verbs) names.push_back(verb.name);
  return join_list(names, " ");
}

std::string single_quoted(std::string_view text) {
  std::string out = "'";
  for (const char c : text) c == '\'' ? out += "'\\''" : out += c;
  return out + "'";
}

// --- bash: words by command, and by the flag before the cursor or the arguments so far

std::string bash_answer(const ArgumentUsage& argument, const std::string& verbs) {
  switch (kind_of(argument)) {
    case Kind::choices:
      return "words=\"" + join_list(argument.choices(), " ") + "\"";
    case Kind::command:
      return "words=\"" + verbs + "\"";
    case Kind::folder:
      return "COMPREPLY=($(compgen -d -- \"$current\")); return";
    case Kind::file:
      return "COMPREPLY=($(compgen -f -- \"$current\")); return";
    case Kind::table:
      return "words=\"" + ask_names("tables", "$COMP_LINE") + "\"";
    case Kind::snapshot:
      return "words=\"" + ask_names("snapshot", "$COMP_LINE") + "\"";
    case Kind::other:
      return "return";
  }
  return {};
}

std::string bash_script(const Usage& usage) {
  const std::string verbs = verbs_of(usage);
  std::string by_flag, by_verb, valued = "-";
  for (const VerbUsage& verb : places_of(usage)) {
    std::string flags, positional;
    size_t place = 0;
    for (const ArgumentUsage& argument : verb.arguments) {
      if (argument.positional) {
        positional += " " + std::to_string(place++) + ") " + bash_answer(argument, verbs) + " ;;";
        continue;
      }
      flags += " " + join_list(argument.names, " ");
      if (argument.value.empty()) continue;
      std::string here;
      for (const std::string& name : argument.names) here += (here.empty() ? "" : "|") + verb.name + ":" + name;
      by_flag += "    " + here + ") " + bash_answer(argument, verbs) + " ;;\n";
      valued += "|" + here;
    }
    by_verb += "    " + verb.name + ") case $current in -*) words=\"" + flags.substr(flags.empty() ? 0 : 1) +
               "\" ;; *) case $place in" + positional + " esac ;; esac ;;\n";
  }
  return "# bash completion of ringlet: source it, or put it into /usr/share/bash-completion/completions/ringlet\n"
         "_ringlet() {\n"
         "  local current=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD-1]} verb=${COMP_WORDS[1]} words=\n"
         "  local place=0 i\n"
         "  COMPREPLY=()\n"
         "  if [ \"$COMP_CWORD\" -eq 1 ]; then COMPREPLY=($(compgen -W \"" +
         verbs +
         "\" -- \"$current\")); return; fi\n"
         "  for ((i = 2; i < COMP_CWORD; i++)); do\n"
         "    case $verb:${COMP_WORDS[i]} in\n"
         "    " +
         valued +
         ") i=$((i + 1)); if [ \"${COMP_WORDS[i]}\" = = ]; then i=$((i + 1)); fi ;;\n"
         "    *:=|*::) i=$((i + 1)) ;;  # bash cuts words there\n"
         "    *:-*) ;;\n"
         "    *) case $verb/${COMP_WORDS[i]} in " +
         action_pattern(usage) +
         ") verb=$verb/${COMP_WORDS[i]} ;; *) place=$((place + 1)) ;; esac ;;\n"
         "    esac\n"
         "  done\n"
         "  case $verb:$before in\n" +
         by_flag + "    *) case $verb in\n" + by_verb +
         "    esac ;;\n"
         "  esac\n"
         "  COMPREPLY=($(compgen -W \"$words\" -- \"$current\"))\n"
         "}\n"
         "complete -o filenames -F _ringlet ringlet\n";
}

// --- zsh: one list of arguments for each command

std::string zsh_text(std::string_view text) {  // inside of [...] and ':' lists
  std::string out;
  for (const char c : text) {
    if (c == '[' || c == ']' || c == ':' || c == '\\') out += '\\';
    out += c;
  }
  return out;
}

std::string zsh_action(const ArgumentUsage& argument, const std::string& verbs) {
  const std::string label = ":" + zsh_text(argument.positional ? argument.names.front() : argument.value) + ":";
  switch (kind_of(argument)) {
    case Kind::choices:
      return label + "(" + join_list(argument.choices(), " ") + ")";
    case Kind::folder:
      return label + "_files -/";
    case Kind::file:
      return label + "_files";
    case Kind::command:
      return label + "(" + verbs + ")";
    case Kind::table:
      return label + "(" + ask_names("tables", "$BUFFER") + ")";
    case Kind::snapshot:
      return label + "(" + ask_names("snapshot", "$BUFFER") + ")";
    case Kind::other:
      return label;
  }
  return {};
}

std::string zsh_script(const Usage& usage) {
  std::string verbs, cases;
  for (const VerbUsage& verb : places_of(usage)) {
    if (!verb.name.contains('/')) verbs += "    " + single_quoted(zsh_text(verb.name) + ":" + verb.help) + "\n";
    cases += "    " + verb.name + ") _arguments";
    for (const ArgumentUsage& argument : verb.arguments) {
      if (argument.positional) {
        cases += " \\\n      \"" + zsh_action(argument, verbs_of(usage)) + "\"";
        continue;
      }
      for (const std::string& name : argument.names)
        cases += " \\\n      " + single_quoted(name + "[" + zsh_text(argument.help) + "]") +
                 (argument.value.empty() ? "" : "\"" + zsh_action(argument, verbs_of(usage)) + "\"");
    }
    cases += " ;;\n";
  }
  return "#compdef ringlet\n"
         "# zsh completion of ringlet: put it into a folder of $fpath as _ringlet\n"
         "_ringlet() {\n"
         "  local -a verbs=(\n" +
         verbs +
         "  )\n"
         "  if (( CURRENT == 2 )); then _describe command verbs; return; fi\n"
         "  shift words; (( CURRENT-- ))\n"
         "  local verb=$words[1]\n"
         "  while (( CURRENT > 2 )); do\n"
         "    case $verb/$words[2] in " +
         action_pattern(usage) +
         ") verb=$verb/$words[2]; shift words; (( CURRENT-- )) ;; *) break ;; esac\n"
         "  done\n"
         "  case $verb in\n" +
         cases +
         "  esac\n"
         "}\n"
         "if [ \"$funcstack[1]\" = _ringlet ]; then _ringlet \"$@\"; else compdef _ringlet ringlet; fi\n";
}

// --- fish: one line for each flag

std::string fish_script(const Usage& usage) {
  std::string out =
      "# fish completion of ringlet: put it into ~/.config/fish/completions/ringlet.fish\n"
      "function __ringlet_at\n"
      "  set -l words (commandline -opc)\n"
      "  set -l place \"$words[2]\"\n"
      "  for word in $words\n"
      "    contains -- $place/$word " +
      join_list(split_list(action_pattern(usage), '|'), " ") +
      "; and set place $place/$word\n"
      "  end\n"
      "  test \"$place\" = $argv[1]\n"
      "end\n"
      "complete -c ringlet -f\n";
  for (const VerbUsage& verb : usage.verbs)
    out += "complete -c ringlet -n __fish_use_subcommand -a " + verb.name + " -d " + single_quoted(verb.help) + "\n";
  for (const VerbUsage& verb : places_of(usage)) {
    const std::string here = "complete -c ringlet -n '__ringlet_at " + verb.name + "'";
    for (const ArgumentUsage& argument : verb.arguments) {
      const Kind kind = kind_of(argument);
      std::string values;
      if (kind == Kind::choices) values = " -a " + single_quoted(join_list(argument.choices(), " "));
      if (kind == Kind::command) values = " -a " + single_quoted(verbs_of(usage));
      if (kind == Kind::table || kind == Kind::snapshot)
        values = std::string(" -a '(ringlet ") + (kind == Kind::table ? "tables" : "snapshot") +
                 " --names (commandline -c | grep -oE -- \"" + kNodeFlags + "\" | string split -n \" \") 2>/dev/null)'";
      if (kind == Kind::file || kind == Kind::folder) values = " -F";
      if (argument.positional) {
        if (!values.empty()) out += here + values + "\n";
        continue;
      }
      out += here;
      for (const std::string& name : argument.names)
        out += name.starts_with("--") ? " -l " + name.substr(2) : " -s " + name.substr(1);
      out += (argument.value.empty() ? "" : " -r" + values) + " -d " + single_quoted(argument.help) + "\n";
    }
  }
  return out;
}

}  // namespace

std::string completion_script(const Usage& usage, std::string_view shell) {
  if (shell == "bash") return bash_script(usage);
  if (shell == "zsh") return zsh_script(usage);
  return shell == "fish" ? fish_script(usage) : "";
}

}  // namespace ringlet::cli
