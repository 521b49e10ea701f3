// Statements and their answers; shell_commands.cc has the shell's own commands.
#include "cli/shell/shell.h"

#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/shell/error_spot.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {
namespace {

constexpr int32_t kPageRows = 1000, kTerminalPageRows = 100;

// "q.cql:13:8: no viable alternative ...", where the file, not the statement, is what somebody opens.
Error located(Error error, const Script& script) {
  if (script.name().empty() || error.code == Errc::cancelled) return error;
  const auto spot = error_spot(error.detail, script.statement());
  const std::string place = script.name() + ":" + std::to_string(script.line() + (spot ? spot->line - 1 : 0));
  error.detail = place + (spot ? ":" + std::to_string(spot->column) + ": " + spot->message : ": " + error.detail);
  return error;
}

}  // namespace

Shell::Shell(CqlSession session, ResultFormat format, ShellTerminal terminal)
    : session_(std::move(session)),
      terminal_(std::move(terminal)),
      page_rows_(terminal_.more ? kTerminalPageRows : kPageRows) {
  printer_.format = format;
}

Shell::~Shell() {
  if (printer_.out != stdout) std::fclose(printer_.out);
}

Status Shell::run(const std::string& statement) {
  if (statement.starts_with('\\') || statement.starts_with('?'))
    return fail(Errc::invalid,
                "'" + statement +
                    "' is not a command of this shell: HELP lists the commands, and DESCRIBE TABLES lists the tables");
  TRY(const bool own, run_own(statement));
  if (own) return {};
  return language == Language::cql ? run_query(statement) : run_influxql(statement);
}

Status Shell::run(Script& script) {
  Script* const outer = std::exchange(script_, &script);
  Status done = run(script.statement());
  script_ = outer;
  if (!done && !is_valid_utf8(script.statement()))
    done = fail(Errc::invalid,
                "the statement is not valid UTF-8; save the file as UTF-8, or run it with ringlet cql --encoding "
                "windows-1252");
  return done ? done : fail(located(done.error(), script));
}

Status Shell::run_query(const std::string& statement) {
  options_.page_size = pages_ ? page_rows_ : -1;
  options_.paging_state.reset();
  TRY(CqlAnswer answer, session_.query(statement, options_));
  for (const std::string& warning : answer.warnings) std::fprintf(stderr, "warning: %s\n", printable(warning).c_str());
  if (const auto* error = std::get_if<CqlError>(&answer.body)) return fail(as_error(*error));
  if (std::holds_alternative<CqlSchemaChange>(answer.body)) schema_changed_ = true;
  if (auto* rows = std::get_if<CqlRows>(&answer.body)) TRY_STATUS(print(statement, std::move(*rows)));
  return answer.trace ? print_trace(*answer.trace) : Status{};
}

bool Shell::fit_printer() {
  const bool on_terminal = terminal_.more && printer_.out == stdout;
  printer_.width_max = on_terminal && terminal_.width ? terminal_.width() : 0;
  return on_terminal;
}

Status Shell::print(const std::string& statement, CqlRows rows) {
  const bool on_terminal = fit_printer();
  printer_.begin();
  while (true) {
    printer_.print(rows);
    if (!rows.paging_state) break;
    if (was_interrupted()) return fail(Errc::cancelled, "interrupted");
    if (on_terminal && !terminal_.more()) return {};
    options_.paging_state = std::move(rows.paging_state);
    TRY(rows, rows_of(session_.query(statement, options_)));
  }
  printer_.end();
  return {};
}

Result<CqlRows> Shell::ask(const std::string& query) { return rows_of(session_.query(query, {})); }

}  // namespace ringlet::cli
