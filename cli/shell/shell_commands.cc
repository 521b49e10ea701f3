// The shell's own commands: one table says their names, how they are called and what HELP tells; what they print is what cqlsh prints.
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ranges>

#include "cli/client/cell_text.h"
#include "cli/client/text_table.h"
#include "cli/shell/shell.h"
#include "cli/transfer/copy_request.h"
#include "cli/words/nearest.h"
#include "cli/words/value_forms.h"
#include "net/client/interrupt.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {

struct Shell::Command {
  std::string_view name, usage, help;
  Status (Shell::*run)(Words words);
};

namespace {

constexpr size_t kHistoryShown = 50;
constexpr int kSourcesMax = 10;
constexpr int kTraceWaitsMax = 50, kTraceWaitMs = 200;  // ten seconds

struct CqlExample {
  std::string_view statement, example;
};
constexpr CqlExample kExamples[] = {
    {"CREATE KEYSPACE",
     "CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};"},
    {"CREATE TABLE",
     "-- One partition per sensor, newest reading first; readings expire after 30 days.\n"
     "CREATE TABLE plant.readings (sensor text, ts timestamp, value double, PRIMARY KEY (sensor, ts))\n"
     "  WITH CLUSTERING ORDER BY (ts DESC) AND default_time_to_live = 2592000;"},
    {"INSERT",
     "INSERT INTO plant.readings (sensor, ts, value) VALUES ('boiler', toTimestamp(now()), 71.5);\n"
     "-- This reading expires after one day.\n"
     "INSERT INTO plant.readings (sensor, ts, value) VALUES ('pump', '2026-01-02 10:00:00Z', 3.2) USING TTL 86400;"},
    {"SELECT",
     "-- Readings of one sensor in a time range.\n"
     "SELECT ts, value FROM plant.readings WHERE sensor = 'boiler' AND ts > '2026-01-01' LIMIT 10;\n"
     "-- The latest reading of each sensor, in a table with CLUSTERING ORDER BY (ts DESC).\n"
     "SELECT sensor, ts, value FROM plant.readings PER PARTITION LIMIT 1;\n"
     "-- Hourly averages.\n"
     "SELECT floor(ts, 1h) AS hour, avg(value) FROM plant.readings\n"
     "  WHERE sensor = 'boiler' GROUP BY sensor, floor(ts, 1h);"},
    {"UPDATE",
     "UPDATE plant.readings SET value = 3.3 WHERE sensor = 'pump' AND ts = '2026-01-02 10:00:00Z' IF EXISTS;"},
    {"DELETE", "DELETE FROM plant.readings WHERE sensor = 'boiler' AND ts < '2026-01-01';"},
    {"ALTER TABLE",
     "ALTER TABLE plant.readings ADD unit text;\n"
     "-- Readings written from now on expire after 7 days; existing ones keep their TTL.\n"
     "ALTER TABLE plant.readings WITH default_time_to_live = 604800;"},
    {"DESCRIBE", "DESCRIBE TABLE plant.readings;"},
    {"BEGIN BATCH",
     "BEGIN BATCH\n"
     "  INSERT INTO plant.readings (sensor, ts, value) VALUES ('pump', '2026-01-02 10:01:00Z', 3.1);\n"
     "  INSERT INTO plant.readings (sensor, ts, value) VALUES ('pump', '2026-01-02 10:02:00Z', 3.0);\n"
     "APPLY BATCH;"},
    {"CREATE INDEX", "CREATE INDEX ON plant.readings (value);"},
    {"TRUNCATE", "TRUNCATE plant.readings;"},
    {"CREATE ROLE", "CREATE ROLE dashboard WITH PASSWORD = 'secret' AND LOGIN = true;"},
    {"GRANT", "GRANT SELECT ON KEYSPACE plant TO dashboard;"},
    {"LIST", "LIST ALL PERMISSIONS OF dashboard;"}};

// Where a command confirms a setting. Rows as JSON or CSV are for programs, so nothing else may be mixed into them.
std::FILE* notices_of(const ResultPrinter& printer) { return printer.format == ResultFormat::table ? stdout : stderr; }

// ON, OFF, or what is set when no word says.
Status switch_of(std::span<const CqlWord> words, const char* what, const char* name, bool& on, std::FILE* out) {
  if (words.empty()) {
    std::fprintf(out, "%s is currently %s. Use %s %s to %s\n", what, on ? "enabled" : "disabled", name,
                 on ? "OFF" : "ON", on ? "disable" : "enable");
    return {};
  }
  const auto wanted = words.size() == 1 ? read_boolean(words[0].text) : std::nullopt;
  if (!wanted) return fail(Errc::invalid, std::string(name) + " must be ON or OFF, not '" + words[0].text + "'");
  on = *wanted;
  std::fprintf(out, on ? "Now %s is enabled\n" : "Disabled %s.\n", what);
  return {};
}

Status set_level(std::span<const CqlWord> words, const char* what, std::optional<uint16_t>& level, uint16_t otherwise,
                 std::FILE* out) {
  if (words.empty()) {
    std::fprintf(out, "Current %s level is %s.\n", what, consistency_name(level.value_or(otherwise)).c_str());
    return {};
  }
  const auto code = consistency_code(words[0].text);
  const bool is_serial = code && (*code == 8 || *code == 9);
  if (!code || words.size() != 1 || (otherwise == 8 && !is_serial)) {
    std::vector<std::string> levels;
    for (uint16_t i = 0; consistency_name(i) != "?"; ++i) levels.push_back(consistency_name(i));
    return fail(Errc::invalid, "unknown " + std::string(what) + " level " + words[0].text +
                                   (code ? "" : did_you_mean(words[0].text, levels)));
  }
  level = *code;
  std::fprintf(out, "%c%s level set to %s.\n", what[0] - 'a' + 'A', what + 1, consistency_name(*code).c_str());
  return {};
}

}  // namespace

const std::span<const Shell::Command> Shell::kCommands = [] {
  static constexpr Command kList[] = {
      {"CAPTURE", "CAPTURE ['FILE' | OFF]", "write results to a file instead of the screen", &Shell::capture},
      {"CLEAR", "CLEAR", "clear the screen", &Shell::clear},
      {"CLS", "CLS", "clear the screen", &Shell::clear},
      {"CONSISTENCY", "CONSISTENCY [LEVEL]", "show or set the consistency level", &Shell::set_consistency},
      {"COPY", "COPY TABLE [(COLUMNS)] TO | FROM 'FILE' [WITH HEADER = true AND ...];",
       "export rows to CSV or import them from CSV", &Shell::copy},
      {"EXIT", "EXIT", "exit the shell (also QUIT or Ctrl-D)", &Shell::exit},
      {"EXPAND", "EXPAND [ON | OFF]", "print each column on its own line", &Shell::set_expand},
      {"FORMAT", "FORMAT [TABLE | CSV | JSON]", "show or set the output format", &Shell::set_format},
      {"HELP", "HELP [COMMAND]", "list the commands, or show help for a command or a CQL statement", &Shell::help},
      {"HISTORY", "HISTORY [N]", "show recent statements", &Shell::history},
      {"LANGUAGE", "LANGUAGE [CQL | INFLUXQL]", "show or set the query language: CQL or InfluxQL",
       &Shell::set_language},
      {"LOGIN", "LOGIN USER [PASSWORD]", "log in as another role", &Shell::log_in},
      {"PAGING", "PAGING [ON | OFF | ROWS]", "show or set the number of rows per page", &Shell::set_paging},
      {"QUIT", "QUIT", "exit the shell", &Shell::exit},
      {"SERIAL", "SERIAL CONSISTENCY [LEVEL]",
       "show or set the consistency level for conditional writes: SERIAL or LOCAL_SERIAL",
       &Shell::set_serial_consistency},
      {"SHOW", "SHOW VERSION | HOST | SESSION ID | REPLICAS TOKEN [KEYSPACE]",
       "show the version, the host, an earlier trace, or the replicas of a token", &Shell::show},
      {"SOURCE", "SOURCE 'FILE'", "run the statements in a file", &Shell::source},
      {"TRACING", "TRACING [ON | OFF]", "print a trace after each statement", &Shell::set_tracing},
      {"UNICODE", "UNICODE", "explain how unprintable characters are shown", &Shell::unicode},
  };
  return std::span<const Command>(kList);
}();

Result<bool> Shell::run_own(const std::string& statement) {
  const std::string name = first_word(statement);
  const auto command = std::ranges::find(kCommands, name, &Command::name);
  if (command == kCommands.end() || (language == Language::influxql && name == "SHOW")) return false;
  const std::vector<CqlWord> words = cql_words(statement);
  TRY_STATUS((this->*command->run)(Words(words).subspan(1)));
  return true;
}

Status Shell::set_consistency(Words words) {
  std::optional<uint16_t> level = options_.consistency;
  TRY_STATUS(set_level(words, "consistency", level, options_.consistency, notices_of(printer_)));
  options_.consistency = *level;
  has_chosen_level_ |= !words.empty();
  return {};
}

Status Shell::set_serial_consistency(Words words) {
  if (words.empty() || !words[0].is("CONSISTENCY")) return fail(Errc::invalid, "usage: SERIAL CONSISTENCY [LEVEL]");
  return set_level(words.subspan(1), "serial consistency", options_.serial_consistency, 8, notices_of(printer_));
}

Status Shell::set_tracing(Words words) {
  return switch_of(words, "Tracing", "TRACING", options_.trace, notices_of(printer_));
}
Status Shell::set_expand(Words words) {
  return switch_of(words, "Expanded output", "EXPAND", printer_.expand, notices_of(printer_));
}

Status Shell::set_paging(Words words) {
  const int rows = words.size() == 1 ? std::atoi(words[0].text.c_str()) : 0;
  if (rows > 0) {
    page_rows_ = rows;
    pages_ = true;
  } else {
    TRY_STATUS(switch_of(words, "Query paging", "PAGING", pages_, notices_of(printer_)));
  }
  if (pages_) std::fprintf(notices_of(printer_), "Page size: %d\n", page_rows_);
  return {};
}

Status Shell::set_format(Words words) {
  constexpr const char* kNames[] = {"TABLE", "CSV", "JSON"};
  if (words.empty()) {
    std::printf("Rows are printed as %s.\n", kNames[static_cast<size_t>(printer_.format)]);
    return {};
  }
  const auto format = result_format_named(words[0].text);
  if (!format) return fail(Errc::invalid, "FORMAT must be TABLE, CSV or JSON, not '" + words[0].text + "'");
  printer_.format = *format;
  return {};
}

Status Shell::set_language(Words words) {
  if (words.size() == 1 && (words[0].is("CQL") || words[0].is("INFLUXQL")))
    language = words[0].is("CQL") ? Language::cql : Language::influxql;
  else if (!words.empty())
    return fail(Errc::invalid, "usage: LANGUAGE CQL or LANGUAGE INFLUXQL");
  std::fprintf(notices_of(printer_), "The query language is %s.\n", language == Language::cql ? "CQL" : "InfluxQL");
  return {};
}

Status Shell::show(Words words) {
  if (words.size() == 1 && words[0].is("HOST")) {
    TRY(const CqlRows rows, ask("SELECT cluster_name FROM system.local WHERE key = 'local'"));
    const std::string name = rows.rows.empty() ? "" : rows.rows[0][0].value_or("");
    std::printf("Connected to %s at %s\n", printable(name).c_str(),
                join_host_port(session_.target().host, session_.target().port).c_str());
    return {};
  }
  if (words.size() == 1 && words[0].is("VERSION")) {
    TRY(const CqlRows rows, ask("SELECT release_version, cql_version FROM system.local WHERE key = 'local'"));
    if (rows.rows.empty()) return fail(Errc::protocol, "the node did not report its version");
    std::printf("[Cassandra %s | CQL spec %s | Native protocol v4]\n", printable(rows.rows[0][0].value_or("")).c_str(),
                printable(rows.rows[0][1].value_or("")).c_str());
    return {};
  }
  if (words.size() > 1 && words[0].is("SESSION")) {
    std::string id;
    for (const CqlWord& word : words.subspan(1)) id += word.text;
    const auto uuid = parse_uuid(id);
    return uuid ? print_trace(*uuid) : Status(fail(Errc::invalid, "'" + id + "' is not a valid trace ID"));
  }
  if (!words.empty() && words[0].is("REPLICAS")) return show_replicas(words.subspan(1));
  return fail(Errc::invalid, "usage: SHOW VERSION, SHOW HOST, SHOW SESSION ID or SHOW REPLICAS TOKEN");
}

Status Shell::unicode(Words) {
  std::puts("Text is printed as UTF-8. Control characters are printed as escapes, such as \\x07.");
  return {};
}

// The node writes a trace after its answer: the session has a duration once all of it is there.
Status Shell::print_trace(const Uuid& id) {
  const std::string where = " WHERE session_id = " + to_string(id);
  bool whole = false;
  for (int waits = 0; !whole && waits < kTraceWaitsMax && !was_interrupted(); ++waits) {
    if (waits > 0) ::usleep(kTraceWaitMs * 1000);
    TRY(const CqlRows session, ask("SELECT duration FROM system_traces.sessions" + where));
    whole = !session.rows.empty() && session.rows[0][0].has_value();
  }
  std::fprintf(printer_.out, "\nTracing session: %s\n", to_string(id).c_str());
  if (!whole) return fail(Errc::not_found, "the trace is missing or incomplete on the node");
  const auto print_one = [&](const std::string& query) -> Status {
    TRY(const CqlRows rows, ask(query + where));
    printer_.begin();
    printer_.print(rows);
    return {};
  };
  TRY_STATUS(
      print_one("SELECT request, coordinator, started_at, duration AS microseconds FROM system_traces.sessions"));
  const std::string events = "SELECT source_elapsed AS microseconds, source, activity FROM system_traces.events";
  if (printer_.format != ResultFormat::table) return print_one(events);
  TRY(const CqlRows rows, ask(events + where));
  std::fprintf(printer_.out, "\n%13s  %-15s  %s\n", "microseconds", "source", "activity");
  for (const auto& row : rows.rows) {
    std::vector<std::string> cells;
    for (size_t i = 0; i < row.size(); ++i)
      cells.push_back(row[i] ? printable(show_cell(*rows.columns[i].type, *row[i])) : "");
    std::fprintf(printer_.out, "%13s  %-15s  %s\n", cells[0].c_str(), cells[1].c_str(), cells[2].c_str());
  }
  return {};
}

Status Shell::source(Words words) {
  if (words.size() != 1 || words[0].kind == CqlWord::Kind::mark) return fail(Errc::invalid, "usage: SOURCE 'FILE'");
  if (sources_ == kSourcesMax)
    return fail(Errc::invalid, "SOURCE is nested more than " + std::to_string(kSourcesMax) + " levels deep");
  TRY(Script script, Script::open(with_home(words[0].text), script_encoding));
  ++sources_;
  Status done;
  while (done && !ended_) {
    const auto more = script.next(language);
    if (more && !*more) break;
    done = more ? run(script) : fail(more.error());
    if (more && !done && on_source_error) on_source_error(std::exchange(done, {}).error(), script.statement());
  }
  --sources_;
  return done;
}

Status Shell::capture(Words words) {
  if (words.empty()) {
    if (captured_in_.empty())
      std::puts("Currently not capturing query output.");
    else
      std::printf("Currently capturing query output to '%s'.\n", captured_in_.c_str());
    return {};
  }
  std::FILE* file = stdout;
  const std::string path = words[0].is("OFF") ? "" : with_home(words[0].text);
  if (!path.empty()) file = std::fopen(path.c_str(), "abe");
  if (file == nullptr) return fail(Errc::io, "cannot write " + path + ": " + std::strerror(errno));
  if (printer_.out != stdout) std::fclose(printer_.out);
  printer_.out = file;
  captured_in_ = path;
  if (!path.empty()) std::printf("Now capturing query output to '%s'.\n", path.c_str());
  return {};
}

Status Shell::log_in(Words words) {
  if (words.empty() || words.size() > 2) return fail(Errc::invalid, "usage: LOGIN USER [PASSWORD]");
  std::string password = words.size() == 2 ? words[1].text : "";
  if (words.size() == 1 && terminal_.ask_secret) password = terminal_.ask_secret("Password: ").value_or("");
  return session_.log_in(words[0].text, password);
}

Status Shell::help(Words words) {
  if (words.empty()) {
    std::puts(
        "Statements end with ';' and may span lines. Tab completes, Ctrl-R searches the history, Ctrl-C cancels.\n");
    for (const Command& command : kCommands)
      std::printf("  %-12.*s %.*s\n", static_cast<int>(command.name.size()), command.name.data(),
                  static_cast<int>(command.help.size()), command.help.data());
    std::fputs("\nCQL statements with examples (try HELP SELECT):", stdout);
    for (const CqlExample& one : kExamples)
      std::printf("%s %.*s", &one == kExamples ? "" : ",", static_cast<int>(one.statement.size()),
                  one.statement.data());
    std::puts("");
    return {};
  }
  bool known = false;
  std::vector<std::string> names;
  for (const Command& command : kCommands) {
    names.emplace_back(command.name);
    if (!words[0].is(command.name)) continue;
    known = true;
    std::printf("%s\n  %s\n", std::string(command.usage).c_str(), std::string(command.help).c_str());
    if (command.name == "COPY") std::fputs(copy_help().c_str(), stdout);
  }
  for (const CqlExample& one : kExamples) {
    names.emplace_back(one.statement);
    if (!(" " + std::string(one.statement)).contains(" " + upper_case(words[0].text))) continue;
    known = true;
    std::printf("%s\n", std::string(one.statement).c_str());
    for (const auto line : std::views::split(one.example, '\n'))
      std::printf("  %.*s\n", static_cast<int>(line.size()), line.data());
  }
  if (known) return {};
  return fail(Errc::invalid, "no help on " + words[0].text + did_you_mean(words[0].text, names));
}

Status Shell::history(Words words) {
  const std::vector<std::string> entries = terminal_.history ? terminal_.history() : std::vector<std::string>();
  const size_t wanted = words.empty() ? kHistoryShown : std::strtoul(words[0].text.c_str(), nullptr, 10);
  for (size_t i = entries.size() - std::min(wanted, entries.size()); i < entries.size(); ++i)
    std::printf("%s\n", entries[i].c_str());
  return {};
}

Status Shell::clear(Words) {
  if (terminal_.more) std::fputs("\033[H\033[2J", stdout);
  return {};
}

Status Shell::exit(Words) {
  ended_ = true;
  return {};
}

}  // namespace ringlet::cli
