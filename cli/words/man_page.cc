// The man page, from the same facts as --help.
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
  out += ".TP\n\\fB" + escaped(synopsis(action)) + "\\fR\n" + escaped(action.help) + "\n";
  std::vector<std::string> flags;
  for (const ArgumentUsage& argument : action.arguments) {
    if (argument.positional)
      out += ".br\n" + escaped(argument.value + ": " + argument.help) + "\n";
    else if (argument.group != kCommonFlags)
      flags.push_back(argument.names.back());
  }
  if (!flags.empty()) out += ".br\nIts own flags: " + escaped(join_list(flags, ", ")) + "\n";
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
  out += ".SH COMMANDS\n";
  for (const VerbUsage& verb : usage.verbs) {
    const std::string heading = verb.actions.empty() ? synopsis(verb) : "ringlet " + verb.name + " ACTION";
    out += ".SS " + escaped(heading) + "\n" + escaped(verb.help) + "\n";
    for (const VerbUsage& action : verb.actions) append_action(action, out);
    for (const ArgumentUsage& argument : verb.arguments)
      if (verb.actions.empty() || !argument.positional) append_argument(argument, out);
    append_examples(verb.examples, out);
  }
  return out + kEnd;
}

}  // namespace ringlet::cli
