// Keywords are written as the letters before the cursor are: in small ones after "sel", in capitals after "SEL".
#include "cli/shell/cql_completion.h"

#include <algorithm>

#include "cli/shell/cql_words.h"
#include "core/base/ascii.h"
#include "core/data/identifier.h"

namespace ringlet::cli {
namespace {

struct Follows {
  std::string_view before;  // a word, or "" at the beginning of a statement
  std::string_view words;   // separated by '|'
};

// What stands right behind a word.
constexpr Follows kAfterWord[] = {
    {"",
     "SELECT|INSERT INTO|UPDATE|DELETE|CREATE|ALTER|DROP|TRUNCATE|USE|DESCRIBE|BEGIN "
     "BATCH|GRANT|REVOKE|LIST|COPY|CONSISTENCY|"
     "SERIAL CONSISTENCY|TRACING|PAGING|EXPAND|FORMAT|LANGUAGE|SOURCE|CAPTURE|SHOW|LOGIN|HISTORY|HELP|EXIT|CLEAR"},
    {"CREATE", "KEYSPACE|TABLE|TYPE|INDEX|CUSTOM INDEX|ROLE|USER"},
    {"ALTER", "KEYSPACE|TABLE|TYPE|ROLE|USER"},
    {"DROP", "KEYSPACE|TABLE|TYPE|INDEX|ROLE|USER"},
    {"DESCRIBE", "CLUSTER|KEYSPACES|KEYSPACE|TABLES|TABLE|TYPES|TYPE|SCHEMA|FULL SCHEMA"},
    {"DESC", "CLUSTER|KEYSPACES|KEYSPACE|TABLES|TABLE|TYPES|TYPE|SCHEMA|FULL SCHEMA"},
    {"CONSISTENCY", "ONE|TWO|THREE|QUORUM|ALL|LOCAL_ONE|LOCAL_QUORUM|EACH_QUORUM|ANY|SERIAL|LOCAL_SERIAL"},
    {"TRACING", "ON|OFF"},
    {"PAGING", "ON|OFF"},
    {"EXPAND", "ON|OFF"},
    {"LANGUAGE", "CQL|INFLUXQL"},
    {"FORMAT", "TABLE|CSV|JSON"},
    {"SHOW", "VERSION|HOST|SESSION|REPLICAS"},
    {"GRANT", "ALL PERMISSIONS|SELECT|MODIFY|CREATE|ALTER|DROP|AUTHORIZE|DESCRIBE|EXECUTE"},
    {"REVOKE", "ALL PERMISSIONS|SELECT|MODIFY|CREATE|ALTER|DROP|AUTHORIZE|DESCRIBE|EXECUTE"},
    {"LIST", "ROLES|USERS|ALL PERMISSIONS"},
    {"ORDER", "BY"},
    {"GROUP", "BY"},
    {"ALLOW", "FILTERING"},
    {"PRIMARY", "KEY"},
    {"USING", "TTL|TIMESTAMP"},
    {"REPLICATION", "= {'class': 'SimpleStrategy', 'replication_factor': 1}"}};

// What may stand in quotes behind 'class':
constexpr std::string_view kStrategies = "SimpleStrategy|NetworkTopologyStrategy";
constexpr std::string_view kClasses =
    "LeveledCompactionStrategy|SizeTieredCompactionStrategy|TimeWindowCompactionStrategy|UnifiedCompactionStrategy|"
    "LZ4Compressor";

// What may stand in a clause of a statement, and whether columns do. The first clause begins with the statement.
struct Clause {
  std::string_view statement, begins_with;
  bool has_columns;
  std::string_view words;
};
constexpr Clause kClauses[] = {
    {"SELECT", "SELECT", true,
     "DISTINCT|JSON|FROM|AS|count(|min(|max(|sum(|avg(|token(|ttl(|writetime(|toTimestamp(|now("},
    {"SELECT", "FROM", false, "WHERE|GROUP BY|ORDER BY|PER PARTITION LIMIT|LIMIT|ALLOW FILTERING"},
    {"SELECT", "WHERE", true,
     "AND|IN|CONTAINS|token(|now(|toTimestamp(|GROUP BY|ORDER BY|PER PARTITION LIMIT|LIMIT|ALLOW FILTERING"},
    {"SELECT", "GROUP", true, "FILL(|HAVING|ORDER BY|PER PARTITION LIMIT|LIMIT|ALLOW FILTERING"},
    {"SELECT", "ORDER", true, "ASC|DESC|ANN OF|PER PARTITION LIMIT|LIMIT|ALLOW FILTERING"},
    {"SELECT", "LIMIT", false, "ALLOW FILTERING"},
    {"INSERT", "INSERT", false, "INTO"},
    {"INSERT", "INTO", true, "VALUES|JSON"},
    {"INSERT", "VALUES", false, "IF NOT EXISTS|USING TTL|USING TIMESTAMP|now(|uuid(|toTimestamp("},
    {"INSERT", "JSON", false, "DEFAULT UNSET|IF NOT EXISTS|USING TTL|USING TIMESTAMP"},
    {"UPDATE", "UPDATE", false, "USING TTL|USING TIMESTAMP|SET"},
    {"UPDATE", "SET", true, "WHERE|now(|toTimestamp("},
    {"UPDATE", "WHERE", true, "AND|IN|IF EXISTS|IF"},
    {"UPDATE", "IF", true, "AND|IN|CONTAINS"},
    {"DELETE", "DELETE", true, "FROM"},
    {"DELETE", "FROM", false, "USING TIMESTAMP|WHERE"},
    {"DELETE", "WHERE", true, "AND|IN|IF EXISTS|IF"},
    {"DELETE", "IF", true, "AND|IN|CONTAINS"},
    {"CREATE", "CREATE", false,
     "IF NOT EXISTS|ON|USING|WITH|PRIMARY KEY|STATIC|ascii|bigint|blob|boolean|counter|date|decimal|double|duration|"
     "float|frozen<|inet|int|list<|map<|set<|smallint|text|time|timestamp|timeuuid|tinyint|tuple<|uuid|varint|vector<"},
    {"CREATE", "WITH", false,
     "AND|REPLICATION|DURABLE_WRITES|CLUSTERING ORDER BY|default_time_to_live|compaction|compression|comment|"
     "gc_grace_seconds|PASSWORD|LOGIN|SUPERUSER"},
    {"ALTER", "ALTER", true, "ADD|DROP|RENAME|TO|WITH|IF EXISTS"},
    {"ALTER", "WITH", false,
     "AND|REPLICATION|DURABLE_WRITES|default_time_to_live|compaction|compression|comment|gc_grace_seconds|PASSWORD|"
     "LOGIN|"
     "SUPERUSER"},
    {"DROP", "DROP", false, "IF EXISTS"},
    {"GRANT", "GRANT", false, "ON"},
    {"GRANT", "ON", false, "TO"},
    {"REVOKE", "REVOKE", false, "ON"},
    {"REVOKE", "ON", false, "FROM"},
    {"COPY", "COPY", false, "FROM|TO"},
    {"COPY", "WITH", false,
     "AND|HEADER|DELIMITER|QUOTE|ESCAPE|NULL|DATETIMEFORMAT|DECIMALSEP|THOUSANDSSEP|BOOLSTYLE|CONFIGFILE|SKIPROWS|"
     "MAXROWS|"
     "SKIPCOLS|TTL|MAXPARSEERRORS|MAXINSERTERRORS|ERRFILE|INGESTRATE|BEGINTOKEN|ENDTOKEN|MAXOUTPUTSIZE"},
    {"BEGIN", "BEGIN", false, "INSERT INTO|UPDATE|DELETE FROM|APPLY BATCH|VALUES|SET|WHERE|AND|USING"}};

// Behind these a column has to come, and no word of the clause.
constexpr std::string_view kBeforeColumns[] = {"WHERE", "AND", "SET", "BY"};

struct Offer {
  std::string typed;
  std::vector<std::string> words;
  const std::vector<CqlWord>* before = nullptr;  // of the statement

  // IF EXISTS stands once in a statement.
  bool is_there(std::string_view word) const {
    return word.starts_with("IF") && before != nullptr &&
           std::ranges::any_of(*before, [](const CqlWord& one) { return one.is("IF"); });
  }
  void add_names(std::string_view list) {
    for (size_t at = 0; at <= list.size();) {
      const size_t end = std::min(list.find('|', at), list.size());
      add(std::string(list.substr(at, end - at)));
      at = end + 1;
    }
  }
  void add(const std::string& word) {
    if (upper_case(word).starts_with(upper_case(typed))) words.push_back(word);
  }
  void add_keywords(std::string_view list) {
    const bool small = std::ranges::any_of(typed, [](char c) { return c >= 'a' && c <= 'z'; });
    for (size_t at = 0; at <= list.size();) {
      const size_t end = std::min(list.find('|', at), list.size());
      std::string word(list.substr(at, end - at));
      at = end + 1;
      if (is_there(word)) continue;
      if (small && !word.contains('\'')) word = lower_case(word);
      add(word);
    }
  }
};

bool names_a_table(const std::vector<CqlWord>& words) {
  if (words.empty()) return false;
  const auto is_after = [&](std::string_view word) { return words.back().is(word); };
  if (is_after("FROM") || is_after("INTO") || is_after("UPDATE") || is_after("TABLE") || is_after("TRUNCATE") ||
      is_after("COPY"))
    return true;
  return is_after("ON") && words.front().is("CREATE");
}

void add_tables(const SchemaNames& names, const std::string& keyspace, const std::string& prefix, Offer& offer) {
  const auto tables = names.keyspaces.find(keyspace);
  if (tables == names.keyspaces.end()) return;
  for (const auto& [table, columns] : tables->second) offer.add(prefix + quote_if_needed(table));
}

// The table that a statement is about: named after the first FROM, INTO, UPDATE or TABLE.
const std::vector<std::string>* columns_of(const std::vector<CqlWord>& words, const SchemaNames& names,
                                           std::string keyspace) {
  for (size_t i = 0; i + 1 < words.size(); ++i) {
    if (!words[i].is("FROM") && !words[i].is("INTO") && !words[i].is("UPDATE") && !words[i].is("TABLE")) continue;
    std::string table = words[i + 1].text;
    if (i + 3 < words.size() && words[i + 2].is_mark('.')) {
      keyspace = table;
      table = words[i + 3].text;
    }
    const auto tables = names.keyspaces.find(keyspace);
    if (tables == names.keyspaces.end()) return nullptr;
    const auto columns = tables->second.find(table);
    return columns == tables->second.end() ? nullptr : &columns->second;
  }
  return nullptr;
}

// The statement that the cursor is in: between the marks that end statements.
std::pair<std::vector<CqlWord>, std::vector<CqlWord>> words_around(const std::string& text, size_t cursor) {
  std::vector<CqlWord> before, all;
  for (CqlWord& word : cql_words(text)) {
    if (word.is_mark(';')) {
      if (word.begin >= cursor) break;
      before.clear();
      all.clear();
      continue;
    }
    if (word.end <= cursor) before.push_back(word);
    all.push_back(std::move(word));
  }
  return {std::move(before), std::move(all)};
}

// The string that the cursor is in.
const CqlWord* open_string(const std::vector<CqlWord>& words, const std::string& text, size_t cursor) {
  for (const CqlWord& word : words)
    if (word.kind == CqlWord::Kind::string && word.begin < cursor && (word.end > cursor || word.end == text.size()) &&
        (text[word.end - 1] != '\'' || word.end == word.begin + 1 || word.end > cursor))
      return &word;
  return nullptr;
}

void leave_words_before(const CqlWord& word, std::vector<CqlWord>& words) {
  std::erase_if(words, [&word](const CqlWord& one) { return one.begin >= word.begin; });
}

const Clause* clause_of(const std::vector<CqlWord>& before) {
  const Clause* found = nullptr;
  for (const CqlWord& word : before)
    for (const Clause& clause : kClauses)
      if (before.front().is(clause.statement) && word.is(clause.begins_with)) found = &clause;
  return found;
}

void add_words(const std::vector<CqlWord>& before, const std::vector<CqlWord>& all, const SchemaNames& names,
               const std::string& keyspace, Offer& offer) {
  const std::string last = before.empty() ? "" : upper_case(before.back().text);
  const bool describes = last == "DESCRIBE" || last == "DESC";
  const auto* after = std::ranges::find(kAfterWord, last, &Follows::before);
  if (after != std::end(kAfterWord)) offer.add_keywords(after->words);
  if (describes) {
    add_tables(names, keyspace, "", offer);
    for (const auto& [name, tables] : names.keyspaces) offer.add(quote_if_needed(name));
  }
  if (after != std::end(kAfterWord) && last != "BY") return;
  const Clause* clause = clause_of(before);
  if (clause == nullptr) return;
  const auto* columns = clause->has_columns ? columns_of(all, names, keyspace) : nullptr;
  if (columns != nullptr)
    for (const std::string& column : *columns) offer.add(quote_if_needed(column));
  if (columns == nullptr || std::ranges::find(kBeforeColumns, last) == std::end(kBeforeColumns))
    offer.add_keywords(clause->words);
  else if (last == "WHERE")
    offer.add_keywords("token(");
}

}  // namespace

std::vector<std::string> cql_keywords() {
  std::vector<std::string> keywords;
  const auto add = [&keywords](std::string_view list) {
    for (const CqlWord& word : cql_words(list))
      if (word.kind == CqlWord::Kind::word && word.text == upper_case(word.text)) keywords.push_back(word.text);
  };
  for (const Follows& one : kAfterWord) add(one.words);
  for (const Clause& one : kClauses) add(one.words);
  return keywords;
}

std::optional<size_t> name_of_file_at(const std::string& text, size_t cursor) {
  auto [before, all] = words_around(text, cursor);
  const CqlWord* string = open_string(all, text, cursor);
  if (string == nullptr) return std::nullopt;
  leave_words_before(*string, before);
  if (before.empty()) return std::nullopt;
  const auto is_last = [&](std::string_view word) { return before.back().is(word); };
  const bool of_copy = before.front().is("COPY") && (is_last("FROM") || is_last("TO"));
  if (!of_copy && !is_last("SOURCE") && !is_last("CAPTURE")) return std::nullopt;
  return string->begin + 1;
}

Completion complete_cql(const std::string& text, size_t cursor, const SchemaNames& names, const std::string& keyspace) {
  auto [before, all] = words_around(text, cursor);
  Completion completion{cursor, {}};
  Offer offer;
  if (const CqlWord* string = open_string(all, text, cursor)) {
    leave_words_before(*string, before);
    if (before.size() < 2 || !before.back().is_mark(':') || before[before.size() - 2].text != "class") return {};
    completion.begin = string->begin + 1;
    offer.typed = text.substr(completion.begin, cursor - completion.begin);
    offer.add_names(before.size() > 1 && before[1].is("KEYSPACE") ? kStrategies : kClasses);
    completion.words = std::move(offer.words);
    return completion;
  }
  if (!before.empty() && before.back().end == cursor && before.back().kind == CqlWord::Kind::word) {
    offer.typed = before.back().text;
    completion.begin = before.back().begin;
    before.pop_back();
  }
  offer.before = &before;
  if (before.size() >= 2 && before.back().is_mark('.')) {  // "ks." and perhaps the beginning of a table
    const std::string of = before[before.size() - 2].text;
    add_tables(names, of, "", offer);
    if (const auto types = names.types.find(of); types != names.types.end())
      for (const std::string& type : types->second) offer.add(quote_if_needed(type));
  } else if (names_a_table(before)) {
    add_tables(names, keyspace, "", offer);
    for (const auto& [name, tables] : names.keyspaces) offer.add(quote_if_needed(name) + ".");
  } else if (!before.empty() && (before.back().is("USE") || before.back().is("KEYSPACE"))) {
    for (const auto& [name, tables] : names.keyspaces) offer.add(quote_if_needed(name));
    offer.add_keywords(before.front().is("DROP") || before.front().is("ALTER") ? "IF EXISTS" : "IF NOT EXISTS");
  } else {
    add_words(before, all, names, keyspace, offer);
  }
  std::ranges::sort(offer.words);
  const auto again = std::ranges::unique(offer.words);
  offer.words.erase(again.begin(), again.end());
  completion.words = std::move(offer.words);
  return completion;
}

}  // namespace ringlet::cli
