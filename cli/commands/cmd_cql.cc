// ringlet cql: a shell for CQL; statements from a person, a file, a pipe or the command line.
//
// On a terminal an error ends the statement; elsewhere it ends the run, with exit code 1. With --cqlsh, the run continues and ends with 2.
#include <dirent.h>
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "cli/command.h"
#include "cli/commands/cql_options.h"
#include "cli/commands/file_options.h"
#include "cli/shell/cql_completion.h"
#include "cli/shell/cql_words.h"
#include "cli/shell/error_spot.h"
#include "cli/shell/shell.h"
#include "cli/shell/sql_hints.h"
#include "cli/shell/statement_splitter.h"
#include "cli/shell/terminal/line_editor.h"
#include "cli/shell/terminal/terminal.h"
#include "core/base/utf8.h"
#include "core/data/identifier.h"
#include "net/client/interrupt.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr int kPatienceMs = 10000;  // with a node that restarts, while a person waits
constexpr std::chrono::seconds kNamesAge{30};
constexpr int kCqlshStatementFailed = 2;

struct CqlCommand {
  CqlFlags flags;
  std::string address, port, statement, file, keyspace, format = "table";
  Encoding encoding = Encoding::utf8;
  bool json = false, is_influxql = false, acts_as_cqlsh = false;
  InfluxqlTarget influxql;
};

void configure(Shell& shell, const CqlCommand& command) {
  shell.script_encoding = command.encoding;
  shell.language = command.is_influxql ? Language::influxql : Language::cql;
  shell.influxql = command.influxql;
}

// The previous statement may have changed the language.
std::optional<std::string> next_statement(StatementSplitter& splitter, const Shell& shell) {
  splitter.language = shell.language;
  return splitter.next();
}

bool is_whole(const Shell& shell, const std::string& text) {
  if (text.starts_with('\\') || text.starts_with('?')) return true;  // of another shell: told at once
  StatementSplitter splitter;
  splitter.feed(text + "\n");
  while (next_statement(splitter, shell)) {
  }
  return !splitter.in_statement();
}

int report(Shell& shell, const Error& error, const std::string& statement) {
  if (shell.language == Language::influxql) return fail_with(error);
  Error shown = error;
  shown.detail = readable_error(error.detail);
  if (complains_of_name(error.detail)) shown.detail += name_meant(error.detail, names_of_schema(shell.session()));
  const int code = fail_with(shown);
  if (const auto spot = error_spot(error.detail, statement))
    std::fputs(point_at(*spot, statement, terminal_width()).c_str(), stderr);
  if (const std::string_view hint = sql_hint(error.detail, statement); !hint.empty())
    std::fprintf(stderr, "hint: %s\n", std::string(hint).c_str());
  return code;
}

// Statements of a pipe or a file are run as they come, however many there are.
int run_script(Shell& shell, Result<Script> script, bool acts_as_cqlsh) {
  if (!script) return fail_with(script.error());
  int code = kDone;
  while (!shell.has_ended()) {
    const auto more = script->next(shell.language);
    if (!more) return fail_with(more.error());
    if (!*more) break;
    if (const Status done = shell.run(*script); !done) {
      code = report(shell, done.error(), script->statement());
      if (!acts_as_cqlsh) return code;
    }
  }
  return code == kDone ? kDone : kCqlshStatementFailed;
}

int run_statements(Shell& shell, const std::string& text, bool acts_as_cqlsh) {
  StatementSplitter splitter;
  splitter.feed(text);
  int code = kDone;
  while (!shell.has_ended()) {
    auto statement = next_statement(splitter, shell);
    if (!statement) statement = splitter.rest();
    if (statement->empty()) break;
    if (const Status done = shell.run(*statement); !done) {
      code = report(shell, done.error(), *statement);
      if (!acts_as_cqlsh) return code;
    }
  }
  return code == kDone ? kDone : kCqlshStatementFailed;
}

// Paths that begin so; folders end with a slash.
std::vector<std::string> files_named(const std::string& typed) {
  const size_t name_begins = typed.rfind('/') + 1;
  const std::string folder = typed.substr(0, name_begins), name = typed.substr(name_begins);
  std::vector<std::string> found;
  DIR* open = ::opendir(folder.empty() ? "." : with_home(folder).c_str());
  while (const dirent* entry = open != nullptr ? ::readdir(open) : nullptr) {
    const std::string one = entry->d_name;
    if (!one.starts_with(name) || (one.starts_with(".") && !name.starts_with("."))) continue;
    found.push_back(folder + one + (entry->d_type == DT_DIR ? "/" : ""));
  }
  if (open != nullptr) ::closedir(open);
  std::ranges::sort(found);
  return found;
}

// The schema's names, asked for when a person first completes, and anew when they may have changed.
class Completer {
 public:
  Completion operator()(Shell& shell, const std::string& text, size_t cursor) {
    if (const auto begin = name_of_file_at(text, cursor))
      return {*begin, files_named(text.substr(*begin, cursor - *begin))};
    const InterruptWatch watch;
    const auto now = std::chrono::steady_clock::now();
    if (shell.take_schema_changed() || !asked_ || now - *asked_ > kNamesAge) {
      names_ = names_of_schema(shell.session());
      asked_ = now;
    }
    return complete_cql(text, cursor, names_, shell.session().keyspace());
  }

 private:
  SchemaNames names_;
  std::optional<std::chrono::steady_clock::time_point> asked_;
};

void run_typed(Shell& shell, const std::string& text) {
  StatementSplitter splitter;
  splitter.feed(text + "\n");
  while (const auto statement = next_statement(splitter, shell)) {
    const InterruptWatch watch;
    const Status done = shell.run(*statement);
    std::fflush(stdout);
    if (!done) report(shell, done.error(), *statement);
    if (!done || shell.has_ended()) return;  // what was pasted behind it may depend on it
  }
}

int run_interactive(CqlSession session, const CqlCommand& command) {
  signal(SIGINT, SIG_IGN);  // between the editor and a statement: ctrl-c never ends the session
  std::printf("Connected to %s. Type HELP for help or EXIT to quit.\n",
              join_host_port(session.target().host, session.target().port).c_str());
  std::fflush(stdout);
  std::unique_ptr<Shell> shell;
  Completer completer;
  LineEditor editor(
      History(history_path()), [&](const std::string& text) { return is_whole(*shell, text); },
      [&](const std::string& text, size_t cursor) { return completer(*shell, text, cursor); });
  ShellTerminal terminal;
  terminal.more = [&editor] {
    std::fflush(stdout);
    const Key key = editor.read_key("--- any key for more, q to stop --- ");
    return key.text != "q" && key.kind != KeyKind::interrupt && key.kind != KeyKind::escape;
  };
  terminal.ask_secret = ask_secret;
  terminal.history = [&editor] { return editor.history().entries(); };
  terminal.width = terminal_width;
  terminal.lend = [&editor](bool lent) { lent ? editor.lend_terminal() : editor.take_terminal_back(); };
  shell = std::make_unique<Shell>(std::move(session), *result_format_named(command.format), std::move(terminal));
  configure(*shell, command);
  while (!shell->has_ended()) {
    const std::string keyspace = printable(shell->database());
    const char* const prompt = shell->language == Language::cql ? "ringlet" : "influxql";
    const auto text = editor.read(prompt + (keyspace.empty() ? "" : ":" + keyspace) + "> ");
    if (!text) return kDone;
    run_typed(*shell, *text);
  }
  return kDone;
}

// The name is tried exactly as it is, and then as CQL reads it: folded to lower case, or in double quotes.
Status use_keyspace(CqlSession& session, const std::string& name) {
  TRY(const auto exact, session.query("USE " + quote_if_needed(name), {}));
  const auto* error = std::get_if<CqlError>(&exact.body);
  if (error == nullptr) return {};
  TRY(const auto as_cql, session.query("USE " + name, {}));
  if (std::holds_alternative<CqlError>(as_cql.body)) return fail(as_error(*error));
  return {};
}

// The port is read here and not by the parser, because a statement without -e lands in the place of the address or the port.
Status take_address(CqlCommand& command) {
  for (const std::string& word : {command.address, command.port})
    if (without_blanks(word).find_first_of(" \t\n") != std::string_view::npos)
      return fail(Errc::config, "'" + word + "' is not an address or a port; to run a statement, put -e before it");
  return command.port.empty() ? Status{} : Argument("cql_port", &command.flags.port, "").take(command.port);
}

int run_cql(CqlCommand command) {
  if (!command.address.empty()) command.flags.host = command.address;
  if (command.json) command.format = "json";
  const auto format = result_format_named(command.format);
  if (!format) return wrong_usage("--format must be table, csv or json, not '" + command.format + "'");
  auto target = target_of(command.flags);
  if (!target) return fail_with(target.error());
  const bool interactive = command.statement.empty() && command.file.empty() && can_edit();
  auto session = CqlSession::open(*std::move(target), interactive ? kPatienceMs : 0);
  if (!session) return fail_with(session.error());
  if (!command.keyspace.empty())
    if (const Status used = use_keyspace(*session, command.keyspace); !used) return fail_with(used.error());
  if (interactive) return run_interactive(*std::move(session), command);
  Shell shell(*std::move(session), *format, {});
  configure(shell, command);
  bool has_source_failed = false;
  if (command.acts_as_cqlsh)
    shell.on_source_error = [&](const Error& error, const std::string& statement) {
      has_source_failed = report(shell, error, statement) != kDone;
    };
  const int code = command.statement.empty()
                       ? run_script(shell, Script::open(command.file.empty() ? "-" : command.file, command.encoding),
                                    command.acts_as_cqlsh)
                       : run_statements(shell, command.statement, command.acts_as_cqlsh);
  if (has_source_failed) return kCqlshStatementFailed;
  return code == kDone && shell.has_left_rows_out() ? kFailed : code;
}

}  // namespace

void add_cql(CommandLine& line) {
  Verb* command = line.add_verb("cql", "run CQL statements interactively, or from a file or a pipe");
  auto work = std::make_shared<CqlCommand>();
  command->add_option("address", &work->address, "node to connect to: HOST, HOST:PORT or [v6]:PORT");
  command->add_option("cql_port", &work->port, "CQL port of the node")->preset("9042");
  auto* statement =
      command->add_option("-e,--execute", &work->statement, "run these statements and exit")->type_name("CQL");
  command->add_option("-f,--file", &work->file, "run the statements in this file and exit")
      ->excludes(statement)
      ->type_name("FILE");
  add_encoding_flag(*command, work->encoding, "for scripts: ");
  command->add_option("-k,--keyspace", &work->keyspace, "keyspace to USE at the start")->type_name("KEYSPACE");
  command->add_option("--format", &work->format, "output format for rows")->type_name("table|csv|json");
  command->add_flag("--json", work->json, "print each row as a JSON object on its own line (same as --format json)");
  command->add_flag("--cqlsh", work->acts_as_cqlsh,
                    "continue a script after a failed statement, and then exit with 2, as cqlsh does");
  command->add_flag("--influxql", work->is_influxql, "take InfluxQL instead of CQL");
  command->add_option("--database", &work->influxql.database, "database for InfluxQL")->type_name("NAME");
  command
      ->add_option("--http-port", &work->influxql.http_port,
                   "HTTP port for InfluxQL; 0 asks the node, or else uses 8080")
      ->type_name("PORT");
  add_cql_flags(*command, work->flags);
  command->add_examples(
      {{"ringlet cql", "connect to the node on this machine"},
       {"ringlet cql gateway.local -u admin", "connect to another node and prompt for the password"},
       {"ringlet cql -e \"SELECT * FROM telemetry.latest\" --json", "print rows as JSON for a script"},
       {"ringlet cql -f schema.cql", "run a file; errors include the line number"}});
  command->checks([work] { return take_address(*work); });
  command->runs([work] { return run_cql(*work); });
}

}  // namespace ringlet::cli
