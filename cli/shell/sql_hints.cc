// One table of habits; the first that fits wins. Each looks at the error too, so that a timeout or a missing table gets no hint.
#include "cli/shell/sql_hints.h"

#include <algorithm>
#include <initializer_list>
#include <span>

#include "cli/shell/cql_words.h"

namespace ringlet::cli {
namespace {

class FailedStatement {
 public:
  FailedStatement(std::string_view error, std::string_view statement) : error_(error), words_(cql_words(statement)) {}

  bool says(std::string_view text) const { return error_.contains(text); }
  bool is_syntax_error() const { return says("(error 0x2000)"); }

  // A pattern has keywords in upper case and marks; ' stands for any string and " for any quoted name.
  using Pattern = std::initializer_list<std::string_view>;
  bool begins(Pattern pattern) const { return matches(0, pattern); }
  bool has(Pattern pattern) const { return find(pattern) < words_.size(); }
  bool calls(std::string_view function) const { return has({function, "("}); }

  // The word after the pattern is a number with a unit, such as 30d.
  bool has_duration_after(Pattern pattern) const {
    const size_t at = find(pattern) + pattern.size();
    if (at >= words_.size()) return false;
    const size_t unit = words_[at].text.find_first_not_of("0123456789");
    return unit > 0 && unit != std::string::npos;
  }

  bool complains_of_alias() const {
    for (size_t at = 0; at + 1 < words_.size(); ++at)
      if (words_[at].is("AS") && says("Undefined column name " + lower_case(words_[at + 1].text) + " ")) return true;
    return false;
  }

 private:
  static bool fits(const CqlWord& word, std::string_view wanted) {
    if (wanted == "'") return word.kind == CqlWord::Kind::string;
    if (wanted == "\"") return word.kind == CqlWord::Kind::name;
    return word.kind == CqlWord::Kind::mark ? word.text == wanted : word.is(wanted);
  }
  bool matches(size_t at, Pattern pattern) const {
    return at + pattern.size() <= words_.size() &&
           std::ranges::equal(std::span(words_).subspan(at, pattern.size()), pattern, fits);
  }
  size_t find(Pattern pattern) const {
    size_t at = 0;
    while (at < words_.size() && !matches(at, pattern)) ++at;
    return at;
  }

  std::string_view error_;
  std::vector<CqlWord> words_;
};

using Failed = const FailedStatement&;

bool has_double_quoted_value(Failed s) {
  return s.has({"=", "\""}) || s.has({"<", "\""}) || s.has({">", "\""}) || s.has({"IN", "(", "\""}) ||
         s.has({"LIKE", "\""}) || (s.has({"VALUES"}) && s.says("[\"]"));
}

bool is_influxql(Failed s) {
  const auto shows = [&](std::string_view what) { return s.begins({"SHOW", what}); };
  if (std::ranges::any_of(FailedStatement::Pattern{"MEASUREMENTS", "SERIES", "TAG", "FIELD", "RETENTION"}, shows))
    return true;
  return (s.is_syntax_error() || s.says("(error 0x2200)")) &&
         (s.has({"BY", "TIME", "("}) || s.has({"=", "~"}) || s.calls("TZ") || s.calls("MEAN"));
}

struct SqlHabit {
  bool (*fits)(Failed);
  std::string_view hint;
};

constexpr SqlHabit kSqlHabits[] = {
    {is_influxql, "this looks like InfluxQL: type LANGUAGE INFLUXQL first, or start the shell with --influxql"},
    {[](Failed s) { return s.is_syntax_error() && s.begins({"CREATE", "DATABASE"}); },
     "a database is a keyspace: CREATE KEYSPACE name WITH replication = {'class': 'SimpleStrategy', "
     "'replication_factor': 1}"},
    {[](Failed s) {
       return (s.is_syntax_error() || s.says("'replication'")) && !s.has({"REPLICATION"}) &&
              (s.begins({"CREATE", "KEYSPACE"}) || s.begins({"CREATE", "SCHEMA"}));
     },
     "a keyspace needs a number of replicas: add WITH replication = {'class': 'SimpleStrategy', 'replication_factor': "
     "1}"},
    {[](Failed s) {
       return std::ranges::any_of(
           FailedStatement::Pattern{"TABLES", "DATABASES", "KEYSPACES", "SCHEMAS", "COLUMNS", "CREATE"},
           [&](std::string_view what) { return s.begins({"SHOW", what}); });
     },
     "use DESCRIBE TABLES, DESCRIBE KEYSPACES or DESCRIBE TABLE name"},
    {[](Failed s) { return s.is_syntax_error() && s.begins({"SELECT"}) && s.has({"JOIN"}); },
     "CQL has no JOIN: store the data together, or query each table; see `ringlet manual queries from-sql`"},
    {[](Failed s) { return s.is_syntax_error() && s.has({"WHERE"}) && s.has({"OR"}); },
     "CQL has no OR: use column IN ('a', 'b') for one column, or run several queries"},
    {[](Failed s) { return s.says("input ',' expecting") && s.has({"VALUES"}) && s.has({")", ",", "("}); },
     "an INSERT writes one row: use one INSERT for each row, or load many rows with `ringlet import`"},
    {[](Failed s) {
       return (s.says("Unknown function") || s.says("Group by") || s.is_syntax_error()) &&
              (s.calls("DATE_TRUNC") || s.calls("TIME_BUCKET") || s.calls("DATE_BIN"));
     },
     "use floor(ts, 1h) to round a time down, and GROUP BY the partition key and floor(ts, 1h); see `ringlet manual "
     "queries aggregate-by-time`"},
    {[](Failed s) {
       return s.says("between now() and") || (s.says("system.now (type timeuuid)") && s.says("(type timestamp)")) ||
              (s.is_syntax_error() && s.has({"INTERVAL", "'"}));
     },
     "the current time is currentTimestamp(), and an hour ago is currentTimestamp() - 1h; now() returns a timeuuid"},
    {[](Failed s) { return s.is_syntax_error() && has_double_quoted_value(s); },
     "put text in single quotes, as in 'text'; double quotes are for the names of columns and tables"},
    {[](Failed s) { return s.says("Unknown type") && (s.says(".datetime ") || s.says(".timestamptz ")); },
     "the type for a date with a time is timestamp"},
    {[](Failed s) { return s.says("No PRIMARY KEY"); },
     "every table needs a key, such as PRIMARY KEY (sensor, ts); see `ringlet manual queries from-sql`"},
    {[](Failed s) { return s.has({"GROUP", "BY"}) && s.complains_of_alias(); },
     "an alias in GROUP BY needs ALLOW FILTERING: add that, or repeat the expression, as in GROUP BY sensor, floor(ts, "
     "1h)"},
    {[](Failed s) { return s.says("Group by "); },
     "add ALLOW FILTERING to group by any columns; without it, GROUP BY takes primary key columns in order, starting "
     "with the partition key, as in GROUP BY sensor, floor(ts, "
     "1h); see `ringlet manual queries aggregate-by-time`"},
    {[](Failed s) {
       return s.is_syntax_error() &&
              (s.has_duration_after({"DEFAULT_TIME_TO_LIVE", "="}) || s.has_duration_after({"TTL"}));
     },
     "a time to live is a number of seconds: 86400 is one day, and 2592000 is 30 days"},
};

}  // namespace

std::string_view sql_hint(std::string_view error, std::string_view statement) {
  const FailedStatement failed(error, statement);
  const auto* habit = std::ranges::find_if(kSqlHabits, [&](const SqlHabit& one) { return one.fits(failed); });
  return habit == std::end(kSqlHabits) ? std::string_view() : habit->hint;
}

}  // namespace ringlet::cli
