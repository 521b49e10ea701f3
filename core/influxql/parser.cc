// Recursive descent. After an error the lexer yields only the end, so no rule checks for errors.
#include "core/influxql/parser.h"

#include <charconv>

#include "core/base/ascii.h"
#include "core/data/retention_limits.h"
#include "core/data/time_zone.h"
#include "core/influxql/lexer.h"
#include "core/influxql/operators/evaluate.h"
#include "core/influxql/time_range.h"

namespace ringlet::influxql {
namespace {

constexpr const char* kUseRollups =
    "INTO and continuous queries are not supported: create a roll-up with `ringlet rollup add`";
constexpr const char* kUseCqlToDrop =
    "InfluxQL cannot drop a database or a retention policy here: use CQL's DROP KEYSPACE";
constexpr const char* kLocalIsUtc =
    "tz('Local') means UTC, because a node has no time zone: name yours, as in tz('Europe/Berlin')";
constexpr const char* kUseRoles =
    "InfluxQL cannot manage users here: use `ringlet role`, or CQL's CREATE ROLE, GRANT and LIST ROLES";
constexpr const char* kUseUplinks = "subscriptions are not supported: forward data with `ringlet uplink add`";
constexpr const char* kUseStatus =
    "InfluxDB's administration is not supported: use `ringlet status`, `ringlet tables` or /metrics";
constexpr const char* kUseTracing = "EXPLAIN is not supported: use TRACING ON with the same question in CQL";
constexpr const char* kUseLists = "CARDINALITY is not supported: count the rows of the SHOW statement without it";

struct Infix {
  std::string_view symbol;
  Op op;
  int precedence;
};
constexpr Infix kInfixes[] = {
    {"OR", Op::any, 1},      {"AND", Op::all, 2},     {"=", Op::equal, 3},       {"!=", Op::unequal, 3},
    {"<>", Op::unequal, 3},  {"<", Op::less, 3},      {"<=", Op::at_most, 3},    {">", Op::greater, 3},
    {">=", Op::at_least, 3}, {"=~", Op::matches, 3},  {"!~", Op::mismatches, 3}, {"+", Op::add, 4},
    {"-", Op::subtract, 4},  {"|", Op::bit_or, 4},    {"^", Op::bit_xor, 4},     {"*", Op::multiply, 5},
    {"/", Op::divide, 5},    {"%", Op::remainder, 5}, {"&", Op::bit_and, 5}};
constexpr int kSignPrecedence = 6;

template <class Number>
bool read_whole(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

Expr with_text(Op op, std::string text) {
  Expr expr(op);
  expr.text = std::move(text);
  return expr;
}

// Computes the arithmetic on constants in a function's argument, such as 12h * 2.
Expr folded(Expr expr) {
  if (expr.op < Op::add || !is_binary(expr.op)) return expr;
  for (Expr& side : expr.args) side = folded(std::move(side));
  const auto is_number = [](const Expr& side) { return side.op == Op::literal && side.value.is_number(); };
  const auto numbers = std::ranges::count_if(expr.args, is_number);
  if (numbers == 2)
    if (const Value number = compute(expr, nullptr); number.is_number()) return Expr(Op::literal, number);
  const auto durations = std::ranges::count(expr.args, Op::duration, &Expr::op);
  const bool is_sum = durations == 2 && (expr.op == Op::add || expr.op == Op::subtract);
  const bool is_scaled =
      durations == 1 && numbers == 1 && (expr.op == Op::multiply || (expr.op == Op::divide && is_number(expr.args[1])));
  if (is_sum || is_scaled)
    if (const Result<Time> length = time_of(expr, 0, {})) return Expr(Op::duration, Value::of_integer(*length));
  return expr;
}

class Parser : Lexer {
 public:
  using Lexer::Lexer;

  Result<std::vector<Statement>> statements() {
    std::vector<Statement> all;
    while (kind() != Kind::end) {
      if (accept(";")) continue;
      statement();
      all.push_back(std::exchange(statement_, {}));
      if (kind() != Kind::end) expect(";");
    }
    if (!error().empty()) return fail(Errc::syntax, "error parsing query: " + error());
    return all;
  }

  Result<std::vector<Statement>> database_statements() {
    if (!is("SHOW") && !is("CREATE") && !is("ALTER")) return {};
    forbid_regexes();
    return statements();
  }

 private:
  // --- expressions ---

  void add_argument(Expr& to, Expr argument) {
    to.height = std::max<uint16_t>(to.height, argument.height + 1);
    if (to.height > kNesting.most) reject(kNesting);
    to.args.push_back(std::move(argument));
  }

  Expr combine(Op op, Expr left, Expr right) {
    Expr both(op);
    if (left.op == op && op <= Op::all)
      both = std::move(left);
    else
      add_argument(both, std::move(left));
    add_argument(both, std::move(right));
    return both;
  }

  Expr regex() {
    Expr expr(Op::regex);
    expr.regex = accept_regex();
    if (!expr.regex) expected("regex");
    return expr;
  }

  Expr number() {
    const std::string text = take();
    if (int64_t integer = 0; read_whole(text, integer)) return Expr(Op::literal, Value::of_integer(integer));
    double real = 0;
    if (!read_whole(text, real)) reject("unable to parse number");
    return Expr(Op::literal, Value::of_real(real));
  }

  Expr duration() {
    if (kind() != Kind::duration) expected("duration");
    const std::string text = take();
    if (int32_t months = 0; text.ends_with("mo") && read_whole(text.substr(0, text.size() - 2), months))
      return Expr(Op::months, Value::of_integer(months));
    const int64_t ns = duration_ticks(text, 1).value_or(INT64_MAX);
    if (ns == INT64_MAX) reject("invalid duration");
    return Expr(Op::duration, Value::of_integer(ns));
  }

  Expr with_cast(Expr expr) {
    if (!accept("::")) return expr;
    constexpr const char* kCasts[] = {"float", "integer", "string", "boolean", "field", "tag"};
    expr.cast =
        static_cast<Cast>(std::ranges::find_if(kCasts, [this](const char* cast) { return accept(cast); }) - kCasts);
    if (expr.cast == Cast::none) expected("float, integer, string, boolean, field, tag");
    return expr;
  }

  Expr name_or_call() {
    const bool is_distinct = is("DISTINCT");
    Expr expr = with_text(Op::name, take());
    if (!is("(") && !is_distinct) {
      while (accept(".")) expr.text += "." + name();
      return with_cast(std::move(expr));
    }
    expr = with_text(Op::call, lower_case(expr.text));
    if (!accept("(")) {
      add_argument(expr, with_text(Op::name, name()));
    } else if (!accept(")")) {
      do add_argument(expr, folded(expression()));
      while (accept(","));
      expect(")");
    }
    return expr;
  }

  Expr negated(Expr expr) {
    if ((expr.op != Op::literal && expr.op != Op::duration) || !expr.value.is_number())
      return combine(Op::multiply, Expr(Op::literal, Value::of_integer(-1)), std::move(expr));
    expr.value.word = expr.value.type == ValueType::real ? series::word_of(-expr.value.real()) : 0 - expr.value.word;
    return expr;
  }

  Expr operand() {
    if (accept("(")) {
      Expr inner = expression();
      expect(")");
      return inner;
    }
    if (accept("-")) return negated(expression(kSignPrecedence));
    if (accept("+")) return expression(kSignPrecedence);
    if (accept("*")) return with_cast(Expr(Op::wildcard));
    if (is("/") || kind() == Kind::regex) return regex();
    if (is_name() || is("DISTINCT")) return name_or_call();
    if (kind() == Kind::string) return with_text(Op::string, take());
    if (kind() == Kind::number) return number();
    if (kind() == Kind::duration) return duration();
    const bool truth = accept("TRUE");
    if (!truth && !accept("FALSE")) expected("identifier, string, number, bool");
    return Expr(Op::literal, Value::of_boolean(truth));
  }

  Expr expression(int precedence = 0) {
    if (++depth_ > kNesting.most) reject(kNesting);
    Expr left = operand();
    for (;;) {
      const Infix* infix = std::ranges::find_if(kInfixes, [this](const Infix& one) { return is(one.symbol); });
      if (infix == std::end(kInfixes) || infix->precedence < precedence) break;
      take();
      const bool wants_regex = infix->op == Op::matches || infix->op == Op::mismatches;
      left = combine(infix->op, std::move(left), wants_regex ? regex() : expression(infix->precedence + 1));
    }
    --depth_;
    return left;
  }

  // --- clauses ---

  From measurement() {
    From from;
    for (int part = 0;; ++part) {
      from.regex = accept_regex();
      if (!from.regex && (part != 1 || !is("."))) from.name = name();
      if (from.regex || part == 2 || !accept(".")) break;
      from.database = std::exchange(from.policy, std::exchange(from.name, {}));
    }
    if (!from.regex && from.name.empty()) reject("the measurement's name is empty");
    return from;
  }

  void sources(Query& query) {
    do {
      if (query.kind == Query::Kind::select && accept("(")) {
        if (++subqueries_ > kSubqueries.most) reject(kSubqueries);
        expect("SELECT");
        query.from.push_back({.subquery = select()});
        expect(")");
      } else {
        query.from.push_back(measurement());
      }
    } while (accept(","));
  }

  void fill(Fill& fill) {
    using series::FillKind;
    expect("(");
    fill.kind = accept("null")       ? FillKind::null
                : accept("none")     ? FillKind::none
                : accept("previous") ? FillKind::previous
                : accept("linear")   ? FillKind::linear
                                     : FillKind::constant;
    if (fill.kind == FillKind::constant) {
      const Expr constant = expression();
      if (constant.op != Op::literal || !constant.value.is_number()) reject("expected number argument in fill()");
      fill.constant = constant.value;
    } else if (fill.kind == FillKind::previous && accept(",")) {
      const Expr look_back = duration();
      if (look_back.op == Op::months) reject("give the look-back in days, not months");
      fill.look_back = look_back.value.integer();
    }
    expect(")");
  }

  uint64_t count_after(const char* keyword) {
    if (!accept(keyword)) return 0;
    int64_t count = 0;
    if (kind() != Kind::number) expected("integer");
    if (!read_whole(take(), count) || count < 0) reject(std::string(keyword) + " must be an integer >= 0");
    return static_cast<uint64_t>(count);
  }

  void pages(Query& query) {
    query.rows = {count_after("LIMIT"), count_after("OFFSET")};
    query.series = {count_after("SLIMIT"), count_after("SOFFSET")};
  }

  void order(Query& query) {
    expect("BY");
    if (!is("ASC") && !is("DESC") && lower_case(name()) != "time") reject("only ORDER BY time supported at this time");
    query.is_descending = !accept("ASC") && accept("DESC");
  }

  void zone(Query& query) {
    expect("(");
    if (kind() != Kind::string) expected("string");
    query.zone = standard_zone(take());
    if (query.zone == "Local") {
      query.zone = "UTC";
      statement_.warning = kLocalIsUtc;
    }
    if (!query.zone.empty() && !zone_offset_at(query.zone, 0)) reject("unable to find time zone " + query.zone);
    expect(")");
  }

  Expr key_condition() {
    const Expr key(Op::column);
    if (accept("=~")) return combine(Op::matches, key, regex());
    if (accept("!~")) return combine(Op::mismatches, key, regex());
    if (accept("=")) return combine(Op::equal, key, with_text(Op::string, name()));
    if (accept("!=") || accept("<>")) return combine(Op::unequal, key, with_text(Op::string, name()));
    if (!accept("IN")) expected("IN, =, =~");
    expect("(");
    Expr any(Op::any);
    do add_argument(any, combine(Op::equal, key, with_text(Op::string, name())));
    while (accept(","));
    expect(")");
    return any;
  }

  // --- statements ---

  std::shared_ptr<const Query> select() {
    auto query = std::make_shared<Query>();
    do query->fields.push_back({expression(), accept("AS") ? name() : ""});
    while (accept(","));
    if (is("INTO")) {
      unsupported(kUseRollups);
      return query;
    }
    expect("FROM");
    sources(*query);
    if (accept("WHERE")) query->where = expression();
    if (accept("GROUP")) {
      expect("BY");
      do query->group_by.push_back(expression());
      while (accept(","));
    }
    if (accept("fill")) fill(query->fill);
    if (accept("ORDER")) order(*query);
    pages(*query);
    if (accept("tz")) zone(*query);
    return query;
  }

  void show_contents(Query::Kind kind) {
    if (is("CARDINALITY") || is("EXACT")) return unsupported(kUseLists);
    const auto query = std::make_shared<Query>();
    query->kind = kind;
    statement_.query = query;
    if (accept("ON")) statement_.database = name();
    if (kind == Query::Kind::measurements && accept("WITH")) {
      expect("MEASUREMENT");
      if (!accept("=") && !accept("=~")) expected("=, =~");
      query->from.push_back(measurement());
    } else if (accept("FROM")) {
      sources(*query);
    } else {
      query->from.emplace_back();
    }
    if (kind == Query::Kind::tag_values || (kind == Query::Kind::tag_keys && is("WITH"))) {
      expect("WITH");
      expect("KEY");
      query->with_key = key_condition();
    }
    if (kind != Query::Kind::field_keys && accept("WHERE")) query->where = expression();
    if (accept("ORDER")) order(*query);
    query->is_descending.reset();  // lists have no times
    pages(*query);
  }

  void show() {
    if (accept("DATABASES")) {
      statement_.kind = Statement::Kind::show_databases;
    } else if (accept("RETENTION")) {
      expect("POLICIES");
      statement_.kind = Statement::Kind::show_policies;
      if (accept("ON")) statement_.database = loose_name();
    } else if (accept("MEASUREMENTS") || accept("MEASUREMENT")) {
      show_contents(Query::Kind::measurements);
    } else if (accept("SERIES")) {
      show_contents(Query::Kind::series);
    } else if (const bool of_tags = accept("TAG"); of_tags || accept("FIELD")) {
      if (of_tags && accept("VALUES")) return show_contents(Query::Kind::tag_values);
      if (!accept("KEYS") && !accept("KEY")) expected(of_tags ? "KEYS, VALUES" : "KEYS");
      show_contents(of_tags ? Query::Kind::tag_keys : Query::Kind::field_keys);
    } else if (!unsupported_subject()) {
      expected("DATABASES, FIELD, MEASUREMENTS, RETENTION, SERIES, TAG");
    }
  }

  // It is rounded up, and more than the longest max_age is forever.
  uint64_t retention_seconds() {
    if (accept("INF")) return 0;
    const std::string text = loose_name();
    const auto seconds = equal_ignoring_case(text, "inf") ? 0 : duration_ticks(text, 1'000'000'000);
    if (!seconds) reject("expected a duration such as 30d or INF");
    return std::cmp_greater(seconds.value_or(0), kRetentionSecondsMax) ? 0 : static_cast<uint64_t>(seconds.value_or(0));
  }

  // InfluxDB's replication and shards mean nothing here.
  void policy_options() {
    const bool is_database = statement_.kind == Statement::Kind::create_database;
    while (kind() != Kind::end && !is(";")) {
      if (is_database && accept("NAME")) {
        statement_.policy = loose_name();
        continue;
      }
      statement_.has_options = true;
      if (!statement_.duration_seconds && accept("DURATION"))
        statement_.duration_seconds = retention_seconds();
      else if (!is_database && accept("DEFAULT"))
        statement_.is_default = true;
      else if (accept("REPLICATION") || (accept("SHARD") && accept("DURATION")))
        loose_name();
      else
        expected("DURATION, REPLICATION, SHARD DURATION");
    }
  }

  void create_or_alter(bool creates) {
    if (creates && accept("DATABASE")) {
      statement_.kind = Statement::Kind::create_database;
      statement_.database = loose_name();
      if (accept("WITH")) policy_options();
    } else if (accept("RETENTION")) {
      statement_.kind = creates ? Statement::Kind::create_policy : Statement::Kind::alter_policy;
      expect("POLICY");
      statement_.policy = loose_name();
      expect("ON");
      statement_.database = loose_name();
      policy_options();
    } else if (creates && accept("CONTINUOUS")) {
      while (kind() != Kind::end && !is(";") && !is("ON") && !is("BEGIN")) take();
      if (accept("ON")) statement_.database = loose_name();
      unsupported(kUseRollups);
    } else if (!unsupported_subject()) {
      expected(creates ? "DATABASE, RETENTION" : "RETENTION");
    }
  }

  Query& deletion(Statement::Kind kind) {
    const auto query = std::make_shared<Query>();
    query->kind = Query::Kind::series;
    statement_.kind = kind;
    statement_.query = query;
    return *query;
  }

  void delete_points(bool takes_times) {
    Query& query = deletion(Statement::Kind::delete_points);
    if (!is("FROM") && !is("WHERE")) expected("FROM, WHERE");
    if (accept("FROM"))
      sources(query);
    else
      query.from.emplace_back();
    if (accept("WHERE")) query.where = expression();
    if (!takes_times && mentions_time(query.where))
      reject("DROP SERIES doesn't support time in WHERE clause: use DELETE");
  }

  void drop() {
    if (accept("SERIES")) {
      delete_points(false);
    } else if (accept("MEASUREMENT")) {
      From& from = deletion(Statement::Kind::drop_measurement).from.emplace_back();
      from.name = name();
      if (from.name.empty()) reject("the measurement's name is empty");
    } else if (is("DATABASE") || is("RETENTION")) {
      unsupported(kUseCqlToDrop);
    } else if (!unsupported_subject()) {
      expected("MEASUREMENT, SERIES");
    }
  }

  void unsupported(const char* advice) {
    statement_.kind = Statement::Kind::unsupported;
    statement_.advice = advice;
    while (kind() != Kind::end && !is(";")) {
      const bool may_precede_regex = is("=~") || is("!~") || is("FROM") || is(".");
      take();
      if (may_precede_regex) accept_regex();
    }
  }

  bool unsupported_subject() {
    if (is("CONTINUOUS")) unsupported(kUseRollups);
    if (is("USER") || is("USERS") || is("GRANTS")) unsupported(kUseRoles);
    if (is("SUBSCRIPTION") || is("SUBSCRIPTIONS")) unsupported(kUseUplinks);
    if (is("SHARD") || is("SHARDS") || is("STATS") || is("DIAGNOSTICS") || is("QUERIES")) unsupported(kUseStatus);
    return statement_.advice != nullptr;
  }

  void statement() {
    statement_.kind = Statement::Kind::read;
    subqueries_ = 0;
    if (accept("SHOW")) return show();
    if (const bool creates = accept("CREATE"); creates || accept("ALTER")) return create_or_alter(creates);
    if (is("GRANT") || is("REVOKE") || is("SET")) return unsupported(kUseRoles);
    if (accept("DELETE")) return delete_points(true);
    if (accept("DROP")) return drop();
    if (is("KILL")) return unsupported(kUseStatus);
    if (is("EXPLAIN")) return unsupported(kUseTracing);
    if (is("from") || is("import") || is("buckets"))
      return reject("Flux is not supported: use InfluxQL's SELECT, or CQL");
    if (accept("SELECT"))
      statement_.query = select();
    else
      expected("SELECT, DELETE, SHOW, CREATE, DROP, EXPLAIN, GRANT, REVOKE, ALTER, SET, KILL");
  }

  Statement statement_;
  size_t depth_ = 0, subqueries_ = 0;
};

}  // namespace

Result<std::vector<Statement>> parse(std::string_view text, std::string_view parameters) {
  const Result<JsonValue> bound = parameters.size() > kQueryBytes.most ? exceeded(kQueryBytes)
                                  : count_json_values(parameters) > kTokens.most
                                      ? exceeded(kTokens)
                                      : parse_json(parameters.empty() ? "{}" : parameters);
  if (!bound || (bound->kind != JsonValue::Kind::object && bound->kind != JsonValue::Kind::null))
    return fail(Errc::syntax,
                "error parsing query parameters: " + (bound ? "send a JSON object" : bound.error().detail));
  return Parser(text, *bound).statements();
}

std::optional<Statement> parse_database_statement(std::string_view text) {
  constexpr size_t kBytesMax = 4096;  // it may run before a login
  if (text.size() > kBytesMax) return std::nullopt;
  auto all = Parser(text, {}).database_statements();
  if (!all || all->size() != 1 || all->front().kind >= Statement::Kind::read) return std::nullopt;
  return std::move(all->front());
}

}  // namespace ringlet::influxql
