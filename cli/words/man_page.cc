// The man page, from the same facts as --help. A flag is described once, however many commands have it.
#include <map>

#include "cli/words/usage.h"

namespace ringlet::cli {
namespace {

// A line's text for troff: no letter of it is a command.
std::string escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '\\')
      out += "\\e";
    else if (c == '-')
      out += "\\-";
    else if (c == '\n')
      out += ' ';
    else
      out += c;
  }
  return out.starts_with('.') || out.starts_with('\'') ? "\\&" + out : out;
}

void append_argument(const ArgumentUsage& argument, std::string& out) {
  out += ".TP\n\\fB";
  for (size_t i = 0; i < argument.names.size(); ++i) out += (i == 0 ? "" : "\\fR, \\fB") + escaped(argument.names[i]);
  out += "\\fR";
  if (!argument.positional && !argument.value.empty()) out += " \\fI" + escaped(argument.value) + "\\fR";
  out += "\n" + escaped(argument.help);
  if (!argument.preset.empty()) out += " (default: " + escaped(argument.preset) + ")";
  out += "\n";
}

void append_action(const VerbUsage& action, std::string& out) {
  out += ".TP\n\\fB" + escaped(synopsis(action)) + "\\fR\n" + escaped(action.help);
  std::vector<std::string> flags;
  for (const ArgumentUsage& argument : action.arguments)
    if (!argument.positional && argument.group != kCommonFlags) flags.push_back(argument.names.back());
  out += flags.empty() ? "\n" : " (" + escaped(join_list(flags, ", ")) + ")\n";
}

using DescribedFlags = std::map<std::string, std::string>;  // from a flag's entry to the place that has it

std::string entry_of(const ArgumentUsage& argument) {
  std::string entry;
  append_argument(argument, entry);
  return entry;
}

DescribedFlags append_common_flags(const Usage& usage, std::string& out) {
  constexpr size_t kCommandsOfCommonFlagMin = 6;
  std::map<std::string, size_t> counts;
  DescribedFlags described;
  out += ".SH COMMON FLAGS\nEach command below names those that it takes.\n";
  for (const VerbUsage& verb : usage.verbs)
    for (const ArgumentUsage& argument : verb.arguments) {
      const std::string entry = entry_of(argument);
      if (argument.positional || ++counts[entry] != kCommandsOfCommonFlagMin) continue;
      described[entry] = "Common flags";
      out += entry;
    }
  return described;
}

void append_arguments(const VerbUsage& verb, DescribedFlags& described, std::string& out) {
  std::map<std::string, std::vector<std::string>> elsewhere;
  for (const ArgumentUsage& argument : verb.arguments) {
    if (argument.positional) {
      if (verb.actions.empty()) append_argument(argument, out);
    } else if (const auto [at, is_new] = described.emplace(entry_of(argument), "As for ringlet " + verb.name); is_new) {
      out += at->first;
    } else {
      elsewhere[at->second].push_back(argument.names.back());
    }
  }
  for (const auto& [place, flags] : elsewhere) out += ".PP\n" + escaped(place + ": " + join_list(flags, ", ")) + "\n";
}

void append_examples(const std::vector<Example>& examples, std::string& out) {
  for (const Example& example : examples)
    out += ".PP\n.nf\n.RS\n" + escaped(example.command) + "\n.RE\n.fi\n" + escaped(example.meaning) + "\n";
}

constexpr const char* kEnd =
    ".SH EXIT STATUS\n"
    "0: success. 1: failure; one line on standard error gives the cause. 2: invalid usage.\n"
    ".SH ENVIRONMENT\n"
    ".TP\n\\fBRINGLET_HISTORY\\fR\nhistory file of ringlet cql (default: ~/.ringlet_history); an empty value disables "
    "the history\n"
    ".TP\n\\fBRINGLET_PROFILE\\fR\nprofile to use without \\-\\-profile; an empty value disables the profile named "
    "default\n"
    ".TP\n\\fBRINGLET_CLI_\\fR\\fIFLAG\\fR\ndefault of a connection flag: HOST, PORT, HTTP_PORT, USER, PASSWORD, "
    "PASSWORD_FILE, TLS, TLS_CA, TLS_CERT or TLS_KEY\n";

}  // namespace

std::string man_page(const Usage& usage) {
  std::string out =
      ".TH RINGLET 1 \"\" \"" + escaped(usage.version) + "\" \"Ringlet\"\n.SH NAME\nringlet \\- " +
      "a store for sensor readings on small machines, and a Cassandra\\-compatible database\n.SH SYNOPSIS\n" +
      "\\fBringlet\\fR \\fICOMMAND\\fR [\\fIARGUMENTS\\fR]\n.SH DESCRIPTION\n" + escaped(usage.help) + "\n";
  append_examples(usage.examples, out);
  DescribedFlags described = append_common_flags(usage, out);
  out += ".SH COMMANDS\n\\fBringlet help\\fR \\fICOMMAND\\fR [\\fIACTION\\fR] also shows examples.\n";
  for (const VerbUsage& verb : usage.verbs) {
    const std::string heading = verb.actions.empty() ? synopsis(verb) : "ringlet " + verb.name + " ACTION";
    out += ".SS " + escaped(heading) + "\n" + escaped(verb.help) + "\n";
    for (const VerbUsage& action : verb.actions) append_action(action, out);
    append_arguments(verb, described, out);
  }
  return out + kEnd;
}

}  // namespace ringlet::cli
