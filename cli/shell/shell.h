// Shell: runs CQL and InfluxQL statements, and the commands that cqlsh has beside them, over one session, and prints what they answer.
#pragma once

#include <functional>
#include <memory>
#include <span>

#include "cli/client/cql_session.h"
#include "cli/shell/cql_words.h"
#include "cli/shell/result_printer.h"
#include "cli/shell/script.h"

namespace ringlet::cli {

struct CopyRequest;
struct CopyOptions;

// What only a terminal can do; each may be empty.
struct ShellTerminal {
  std::function<bool()> more;  // asked before the next page is printed; false ends the result
  std::function<std::optional<std::string>(const std::string& prompt)> ask_secret;
  std::function<std::vector<std::string>()> history;
  std::function<size_t()> width;
  std::function<void(bool)> lend;  // true: lines can be read from stdin, and are shown; false: no more
};

struct InfluxqlTarget {
  std::string database;    // empty: the session's keyspace
  uint16_t http_port = 0;  // 0: ask the node
};

class Shell {
 public:
  Shell(CqlSession session, ResultFormat format, ShellTerminal terminal);
  ~Shell();
  Shell(const Shell&) = delete;

  Status run(const std::string& statement);
  Status run(Script& script);  // the statement that it is at; an error names the place in the file

  bool has_ended() const { return ended_; }                  // EXIT
  bool has_left_rows_out() const { return left_rows_out_; }  // a COPY refused some, and went on
  CqlSession& session() { return session_; }
  bool take_schema_changed() { return std::exchange(schema_changed_, false); }
  Encoding script_encoding = Encoding::utf8;  // of the files of SOURCE
  std::function<void(const Error&, const std::string& statement)>
      on_source_error;  // if set, such a file continues after it
  Language language = Language::cql;
  InfluxqlTarget influxql;
  const std::string& database() const {  // of statements that name none
    return language == Language::cql || influxql.database.empty() ? session_.keyspace() : influxql.database;
  }

 private:
  using Words = std::span<const CqlWord>;  // of a command, after its name
  struct Command;
  static const std::span<const Command> kCommands;

  Result<bool> run_own(const std::string& statement);  // false: it is none of kCommands
  Status run_query(const std::string& statement);
  Status run_influxql(const std::string& statement);
  Status use_database(const std::string& statement);
  uint16_t find_http_port();
  bool fit_printer();  // to the terminal's width; false: results go elsewhere
  Status print(const std::string& statement, CqlRows rows);
  Status print_trace(const Uuid& id);
  Result<CqlRows> ask(const std::string& query);

  Status set_consistency(Words words);
  Status set_serial_consistency(Words words);
  Status set_tracing(Words words);
  Status set_expand(Words words);
  Status set_paging(Words words);
  Status set_format(Words words);
  Status set_language(Words words);
  Status show(Words words);
  Status show_replicas(Words words);
  Status unicode(Words words);
  Status source(Words words);
  Status capture(Words words);
  Status copy(Words words);
  Status copy_from(const CopyRequest& request, const CopyOptions& copy);
  Status copy_to(const CopyRequest& request, const CopyOptions& copy);
  Result<std::vector<std::string>> columns_of(const CopyRequest& request);
  Status log_in(Words words);
  Status help(Words words);
  Status history(Words words);
  Status clear(Words words);
  Status exit(Words words);

  CqlSession session_;
  ResultPrinter printer_;
  const ShellTerminal terminal_;
  CqlOptions options_;
  int32_t page_rows_;
  bool pages_ = true, ended_ = false, schema_changed_ = false, left_rows_out_ = false, has_chosen_level_ = false;
  std::string captured_in_;
  int sources_ = 0;           // files that are being run by one another
  Script* script_ = nullptr;  // whose statement is being run
};

}  // namespace ringlet::cli
