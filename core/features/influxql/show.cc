// Without a condition, measurements and keys come from the schema, and no table is read. For a limited login, its own series decide.
#include "core/features/influxql/show.h"

#include "core/features/influxql/databases.h"
#include "core/features/influxql/live_tag_values.h"
#include "core/features/influxql/measurements.h"
#include "core/features/influxql/table_scan.h"
#include "core/features/influxql/table_source.h"
#include "core/features/ingest/schema/names.h"
#include "core/influxql/operators/evaluate.h"

namespace ringlet::influxql {
namespace {

std::string with_escapes(std::string_view text, std::string_view special) {
  std::string escaped;
  for (const char c : text) escaped.append(special.contains(c) ? 1 : 0, '\\').push_back(c);
  return escaped;
}

class Listing final : RowConsumer {
 public:
  using enum Query::Kind;
  Listing(Execution& execution, const Query& query, const Plan& plan)
      : execution_(execution), query_(query), plan_(plan), memory_(execution) {}

  Task<Status> add(const Measurement& measurement) {
    const bool is_limited = execution_.context.only != nullptr;
    if (is_limited && query_.kind < tag_keys) {
      CO_TRY(const bool has_series, co_await has_any_series(measurement));
      if (!has_series) co_return Status{};
    }
    const bool reads =
        query_.kind >= (is_limited ? tag_keys : tag_values) || plan_.times != Window{} || !plan_.condition.is_true();
    std::set<std::string> sorted;
    for (const Key& key : measurement.keys) {
      const Value name = Value::of_text(key.name);
      if (query_.kind == field_keys && !key.is_tag) CO_TRY_STATUS(add_line(key.name, type_name(key.type)));
      if (query_.kind >= tag_keys && key.is_tag && (!key.is_hidden || query_.with_key.op == Op::equal) &&
          evaluate(query_.with_key, &name).is_true())
        sorted.insert(key.name);
    }
    tags_.assign(sorted.begin(), sorted.end());
    if (!reads) co_return add_series(std::vector(tags_.size() + 1, measurement.name));
    if (plan_.times.first > plan_.times.last || (query_.kind == tag_values && tags_.empty())) co_return Status{};
    if (query_.kind == tag_values && plan_.condition.is_true()) {
      CO_TRY(const bool is_done, co_await add_by_index(measurement));
      if (is_done) co_return Status{};
    }
    if (std::ranges::count(plan_.inputs, kListedValueTag, &Input::name) == 0 || query_.kind != tag_values)
      co_return co_await add_matches(plan_, measurement);
    for (const std::string& tag : sorted) {
      Plan of_tag = plan_;
      for (Input& input : of_tag.inputs)
        if (input.name == kListedValueTag) input.name = tag;
      tags_ = {tag};
      CO_TRY_STATUS(co_await add_matches(of_tag, measurement));
    }
    co_return Status{};
  }

  bool needs_another_pass() const { return after_.has_value(); }  // over the measurements that were just written

  // Writes and forgets what was added for the measurements of one name.
  Task<Status> write(const std::string& name, ResultSink& sink) {
    const bool is_one_series = query_.kind == measurements || query_.kind == series;
    const bool is_first_pass = !std::exchange(after_, std::nullopt), was_cut = std::exchange(is_cut_, false);
    if (lines_.empty()) co_return Status{};
    if (is_first_pass && !query_.series.contains(series_number_++)) lines_.clear();
    if (is_first_pass && !is_one_series) line_number_ = written_ = 0;
    constexpr const char* kColumns[] = {"", "name", "fieldKey", "tagKey", "key", "key"};
    SeriesHead head{query_.kind == measurements ? "measurements"
                    : is_one_series             ? ""
                                                : name,
                    {},
                    {kColumns[static_cast<size_t>(query_.kind)]}};
    if (query_.kind == field_keys || query_.kind == tag_values)
      head.columns.emplace_back(query_.kind == field_keys ? "fieldType" : "value");
    for (const auto& [first, second] : lines_) {
      const Value row[] = {Value::of_text(first), Value::of_text(second)};
      if (query_.rows.contains(line_number_++))
        CO_TRY_STATUS(co_await sink.write(head, written_++ == 0, {row, head.columns.size()}));
    }
    if (was_cut && !lines_.empty() && line_number_ < query_.rows.end()) after_ = *lines_.rbegin();
    lines_.clear();
    co_return memory_.set(0);
  }

 private:
  using Line = std::pair<std::string, std::string>;

  Task<Result<bool>> has_any_series(const Measurement& measurement) {
    TableScan table(execution_, measurement);
    table.scan.ranges.emplace_back();
    Result<ringlet::series::Piece*> piece = co_await table.next();
    while (piece && *piece != nullptr && !(*piece)->has_rows) piece = co_await table.next();
    co_await table.close();
    if (!piece) co_return fail(piece.error());
    co_return *piece != nullptr;
  }

  // False: the series must be scanned for some tag, which then finds the values of the others again.
  Task<Result<bool>> add_by_index(const Measurement& measurement) {
    for (const std::string& tag : tags_) {
      const auto take = [&](const std::string& value) { return value.empty() ? Status{} : add_line(tag, value); };
      const Column& column = *measurement.find(tag, true)->column;
      CO_TRY(const bool is_done, co_await list_live_values(execution_, measurement, column, plan_.times, take));
      if (!is_done) co_return false;
    }
    co_return true;
  }

  // A series counts only while it has a point.
  Task<Status> add_matches(const Plan& plan, const Measurement& measurement) {
    const auto source = table_source(execution_, plan, measurement, tags_, true);
    ListPart part{ListPart::Cut::by_token};
    Status status;
    do {
      status = co_await source->open(plan.times, part);
      for (size_t i = 0; status && i < source->series.size(); ++i) {
        has_row_ = source->series[i].meets_condition;
        if (!has_row_)
          status = co_await source->read({.begin = i, .end = i + 1, .times = plan.times, .rows_hint = 1}, *this);
        if (status && has_row_) status = add_series(source->series[i].key);
      }
      co_await source->close();
    } while (status && !part.next_prefix.empty());
    co_return status;
  }

  Task<Result<bool>> take(Values rows) override {
    has_row_ = !rows.empty();
    co_return !has_row_;
  }

  Status add_line(const std::string& first, const std::string& second = {}) {
    constexpr size_t kNodeBytes = 112;
    Line line(first, second);
    if ((after_ && line <= *after_) || (is_cut_ && line > *lines_.rbegin()) || !lines_.insert(std::move(line)).second)
      return {};
    size_t bytes = memory_.bytes() + kNodeBytes + first.size() + second.size();
    while (lines_.size() > 1 && (lines_.size() > query_.rows.end() || bytes > execution_.bytes_max() / 2)) {
      bytes -= kNodeBytes + lines_.rbegin()->first.size() + lines_.rbegin()->second.size();
      lines_.erase(std::prev(lines_.end()));
      is_cut_ = true;
    }
    return memory_.set(bytes);
  }

  Status add_series(const std::vector<std::string>& key) {
    if (query_.kind == measurements) return add_line(key[0]);
    std::string line = with_escapes(key[0], ", ");
    for (size_t i = 0; i < tags_.size(); ++i) {
      if (key[i + 1].empty()) continue;
      if (query_.kind == series)
        line += "," + with_escapes(tags_[i], ",= ") + "=" + with_escapes(key[i + 1], ",= ");
      else
        TRY_STATUS(add_line(tags_[i], query_.kind == tag_values ? key[i + 1] : ""));
    }
    return query_.kind == series ? add_line(line) : Status{};
  }

  Execution& execution_;
  const Query& query_;
  const Plan& plan_;
  Charge memory_;
  std::vector<std::string> tags_;
  std::set<Line> lines_;
  std::optional<Line> after_;  // the last line of the previous pass
  bool is_cut_ = false;        // lines beyond `lines_` were dropped
  uint64_t line_number_ = 0, series_number_ = 0, written_ = 0;
  bool has_row_ = false;
};

}  // namespace

Task<Status> show_databases(Execution& execution, ResultSink& sink) {
  const auto sees = [&](const std::string& keyspace) {
    return is_visible(*execution.schema, execution.options.who, keyspace);
  };
  Rows rows;
  for (const auto& [name, keyspace] : execution.schema->keyspaces) {
    const std::string database = database_name(*keyspace);
    const size_t slash = database.rfind('/');
    const bool is_policy = slash != database.npos && sees(ingest::keyspace_name(database.substr(0, slash)));
    if (sees(name) && !is_policy) rows.values.push_back(rows.keep_text(database));
  }
  const SeriesHead head{"databases", {}, {"name"}};
  co_return co_await sink.write(head, true, rows.values);
}

Task<Status> show_policies(Execution& execution, const std::string& database, ResultSink& sink) {
  CO_TRY(const auto keyspaces, policies_of(*execution.schema, execution.options.who, database));
  Rows rows;
  for (const Keyspace* keyspace : keyspaces) {
    const bool is_default = keyspace == keyspaces.front();
    const uint64_t age = keyspace->options.max_age_seconds;
    const std::vector<std::string> names =
        is_default ? policies_in(*keyspace) : std::vector{database_name(*keyspace).substr(database.size() + 1)};
    const std::string duration = (age >= 3600 ? std::to_string(age / 3600) + 'h' : "") +
                                 (age >= 60 ? std::to_string(age / 60 % 60) + 'm' : "") + std::to_string(age % 60) +
                                 's';
    for (const std::string& name : names)
      rows.append({{Value::of_text(name), Value::of_text(duration), Value::of_text("168h0m0s"), Value::of_integer(1),
                    Value::of_boolean(is_default && &name == &names.front())}});
  }
  const SeriesHead head{.columns = {"name", "duration", "shardGroupDuration", "replicaN", "default"}};
  co_return co_await sink.write(head, true, rows.values);
}

Task<Status> show_contents(Execution& execution, const Query& query, const Plan& plan, ResultSink& sink) {
  std::map<std::string, std::vector<const Measurement*>> by_name;
  for (const Measurement* measurement : plan.measurements) by_name[measurement->name].push_back(measurement);
  Listing listing(execution, query, plan);
  for (const auto& [name, of_policies] : by_name) {
    co_await Executor::current()->yield_if_due();
    CO_TRY_STATUS(execution.context.check());
    do {
      for (const Measurement* measurement : of_policies) CO_TRY_STATUS(co_await listing.add(*measurement));
      CO_TRY_STATUS(co_await listing.write(name, sink));
    } while (listing.needs_another_pass());
  }
  co_return Status{};
}

}  // namespace ringlet::influxql
