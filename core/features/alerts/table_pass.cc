// A series is named by its partition key without time buckets. Static columns only select series, because they can change or expire.
#include "core/features/alerts/table_pass.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <list>
#include <set>

#include "core/base/checksum.h"
#include "core/catalog/catalog.h"
#include "core/data/keys.h"
#include "core/data/row.h"
#include "core/features/alerts/write_times.h"
#include "core/features/fleet/intake/delivery_records.h"
#include "core/features/fleet/sites/site_list.h"
#include "core/features/ingest/service/late_readings.h"
#include "core/features/rollup/rollup_end.h"
#include "core/node/node.h"
#include "core/replication/series/level_fallback.h"
#include "core/replication/series/series_read.h"
#include "core/series/field_value.h"
#include "core/series/tags.h"

namespace ringlet::alerts {
namespace {

constexpr size_t kPartitionsAtOnce = 256, kKeptPrefixBytesMax = 128;
constexpr int64_t kLastMillis = 253'402'300'799'999;  // of the year 9999
constexpr Duration kReadTimeout = seconds(60);

bool has_text_form(const Column* column) {
  const TypeKind kind = column->type->kind;
  return kind == TypeKind::text || kind == TypeKind::ascii || kind == TypeKind::boolean;
}

std::optional<double> whole_number_in(std::string_view text) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return static_cast<double>(number);
}

// Empty: the table has no column that suits the rule.
series::Columns watched_columns(const series::Description& description, const Rule& rule) {
  const series::Field* field = description.field(rule.column);
  if (field == nullptr) return {};
  // A timestamp is no reading, but a limit on its milliseconds is accepted.
  if (rule.has_number())
    return field->column->type->kind == TypeKind::timestamp ? series::Columns{field->column} : field->numbers;
  // A probe that sends "error" instead of a number is silent.
  if (rule.kind == RuleKind::silent && series::holds_numbers(*field->column->type)) return field->numbers;
  series::Columns all = field->others;
  all.insert(all.end(), field->numbers.begin(), field->numbers.end());
  if (rule.kind == RuleKind::not_equals && !field->numbers.empty() && whole_number_in(rule.text))
    return all;  // an error code
  const bool is_truth = rule.text == "true" || rule.text == "false";
  const auto can_match = [is_truth](const Column* column) {
    return has_text_form(column) && (is_truth || column->type->kind != TypeKind::boolean);
  };
  return rule.kind == RuleKind::silent || std::ranges::any_of(all, can_match) ? all : series::Columns{};
}

// For `not_equals`: 0 if the row has the rule's text, as a text, a boolean or a number.
double difference_at(Evaluation& evaluation, const series::ScannedColumn& one, const series::Piece& piece, size_t row) {
  const std::string& wanted = evaluation.rule.text;
  const Type& type = *one.column->type;
  if (!series::holds_numbers(type)) {
    const BytesView bytes = piece.bytes[piece.columns[one.field].values[row]];
    if (!has_text_form(one.column)) return 1;
    return bytes == wanted ? 0 : evaluation.value_of_text(bytes);
  }
  const double number = series::number_at({&one, 1}, piece, row);
  if (std::isnan(number)) return NAN;
  if (number == whole_number_in(wanted) || (wanted == "true" && number == 1) || (wanted == "false" && number == 0))
    return 0;
  if (type.kind == TypeKind::boolean) return evaluation.value_of_text(number != 0 ? "true" : "false");
  return evaluation.value_of_text(number_text(number));
}

// NaN: the row has no value. For `equals`, 1 means that it has the rule's text.
double watched_value(Evaluation& evaluation, std::span<const series::ScannedColumn> columns, const series::Piece& piece,
                     size_t row) {
  const Rule& rule = evaluation.rule;
  if (rule.has_number()) return series::number_at(columns, piece, row);
  for (const series::ScannedColumn& one : columns) {
    if (!piece.columns[one.field].has(row)) continue;
    if (rule.kind == RuleKind::not_equals) return difference_at(evaluation, one, piece, row);
    const bool is_number = series::holds_numbers(*one.column->type);
    const double number = is_number ? series::number_at({&one, 1}, piece, row) : 0;
    if (rule.kind == RuleKind::silent) return number;
    // Once a field has booleans and numbers, its booleans are also stored as 1 and 0, in a column that comes first.
    if (is_number) return (rule.text == "true" && number == 1) || (rule.text == "false" && number == 0) ? 1 : 0;
    if (!has_text_form(one.column)) return 0;
    return piece.bytes[piece.columns[one.field].values[row]] == rule.text ? 1 : 0;
  }
  return NAN;
}

std::map<std::string, std::set<std::string>> wanted_tags(const Rule& rule) {
  auto all = rule.tag_lists;
  for (const auto& [tag, value] : rule.tags) all[tag] = {value};
  return all;
}

class Reader {
 public:
  Reader(const TablePass& pass, const Schema& schema, TableRef table)
      : pass_(pass), table_(std::move(table)), description_(series::describe(*table_)) {
    options_.replication_factor = replication_factor(schema.keyspace(table_->keyspace)->replication);
    if (pass.node.is_alone()) fallback_.level = Consistency::one;
    scan_.wants = series::Scan::Wants::summaries;
    scan_.axis = {description_.time->id};
    scan_.windows.tick = series::Tick::millisecond;
    scan_.times = {pass.now.ms, kLastMillis};
    scan_.now = Seconds{pass.now.ms / 1000};
    scan_.fields = {{.column = description_.time->id, .needs = series::kNeedsLast}};
    scan_.ranges.emplace_back().static_row = false;
    if (description_.site != nullptr && schema.access)
      for (const SiteRoleRef& role : schema.access->sites) {
        const fleet::SiteTimes times = fleet::times_of(*role);
        joined_ms_[role->name] = std::max(times.joined, times.replaced).raw / 1000;
      }
    if (auto* const late = pass.node.find_service<ingest::LateReadings>())
      from_mqtt_ = late->of(table_->keyspace + '.' + table_->name);
    for (Evaluation* evaluation : pass.evaluations) add_watcher(*evaluation);
    plan_tags();
  }

  Task<Status> read() {
    CO_TRY_STATUS(co_await run_scan());
    order_partitions();
    while (plan_batch()) CO_TRY_STATUS(co_await run_scan());
    if (fallback_.level != Consistency::one || pass_.node.is_alone() || options_.replication_factor == 1)
      co_return Status{};
    co_return fail(
        Errc::unavailable,
        "too few replicas respond. Limits are still checked, but rows may be missing and silence is not detected");
  }

 private:
  struct Watcher {
    Evaluation* evaluation;
    std::vector<std::pair<size_t, std::set<std::string>>> tags{};  // each with its index in tags_
    std::vector<series::ScannedColumn> columns{};
  };
  struct Partition {
    Bytes prefix{};  // empty if it is too long to keep: the partition is then read by its token
    Token token{};
    uint64_t prefix_hash = 0;
    int64_t first_ms = INT64_MAX, newest_ms = 0;
    std::vector<std::pair<const Watcher*, Evaluation::Series*>> readers{};
    bool of_future = false;
  };

  static size_t index_in(std::vector<const Column*>& columns, const Column* column) {
    const auto index = static_cast<size_t>(std::ranges::find(columns, column) - columns.begin());
    if (index == columns.size()) columns.push_back(column);
    return index;
  }

  void add_watcher(Evaluation& evaluation) {
    const Rule& rule = evaluation.rule;
    Watcher& watcher = watchers_.emplace_back(&evaluation);
    evaluation.describe_table(int64_t{1000} * rollup_window_seconds(*table_), pass_.sites, joined_ms_);
    evaluation.add_origins(pass_.origins);
    evaluation.add_late_marks(from_mqtt_.get());
    evaluation.add_disk_outage(pass_.disks.outage(pass_.node.is_alone() ? 1 : options_.replication_factor));
    scan_.times.first = std::min(scan_.times.first, evaluation.oldest_needed_ms());
    for (const auto& [tag, values] : wanted_tags(rule)) {
      const Column* const column = description_.tag(tag)->column;
      scan_.ranges[0].static_row |= column->kind == ColumnKind::static_;
      watcher.tags.emplace_back(index_in(tags_, column), values);
    }
    if (rule.column.empty()) return;
    for (const Column* column : watched_columns(description_, rule))
      watcher.columns.push_back({column, index_in(fields_, column)});
  }

  // A series matters if it has all tags of any one rule. So it has one of the rules' first tags, one of their second ones, and so on.
  void plan_tags() {
    std::vector<series::TagClause> of_rules;
    size_t clauses = 0;
    for (const Watcher& watcher : watchers_) {
      series::TagClause& choices = of_rules.emplace_back();
      for (const auto& [index, texts] : watcher.tags) {
        series::TagChoice choice{tags_[index]->id, {}};
        for (const std::string& text : texts)
          if (auto value = series::tag_of_text(*tags_[index], text)) choice.values.push_back(*std::move(value));
        if (choice.values.size() == texts.size() && series::is_indexed_tag(*table_, *tags_[index]))
          choices.push_back(std::move(choice));
      }
      if (choices.empty()) return;
      clauses = std::max(clauses, choices.size());
    }
    for (size_t i = 0; i < clauses; ++i) {
      series::TagClause clause;
      for (const series::TagClause& choices : of_rules) clause.push_back(choices[i % choices.size()]);
      series::add_clause(std::move(clause), scan_.tags);
    }
  }

  Task<Status> run_scan() {
    const Clock& clock = pass_.node.env().clock;
    std::atomic<bool> read_despite_gaps{false};  // rules go on with the rows that are left, and health reports the gap
    const RequestContext context{.clock = clock,
                                 .deadline = clock.now() + kReadTimeout,
                                 .cancelled = &pass_.is_stopping,
                                 .priority = Priority::background,
                                 .read_despite_gaps = &read_despite_gaps};
    CO_TRY(const auto read,
           co_await read_series(pass_.node.coordinator(ShardId{0}), table_, scan_, options_, &fallback_, context));
    Status status;
    while (status) {
      const auto piece = co_await read->next();
      if (!piece) status = fail(piece.error());
      if (!piece || *piece == nullptr) break;
      if (scan_.wants == series::Scan::Wants::points)
        co_await take_rows(**piece);
      else
        status = take_newest(**piece);
      co_await pass_.pause();
    }
    co_await read->close();
    co_return status;
  }

  Tags tags_in(const std::vector<BytesView>& key) const {
    const series::TagList tags = series::identifying_tags(description_, key);
    return {tags.begin(), tags.end()};
  }

  std::string tag_value(const Column& column, const std::vector<BytesView>& key) const {
    const auto value = series::tag_value(description_, column, key, static_row_, scan_.now);
    return value ? series::text_of(*column.type, *value) : "";
  }

  Status take_newest(const series::Piece& piece) {
    if (piece.begins_partition) static_row_ = piece.static_row;
    if (piece.summaries.empty() || piece.summaries[0].count == 0) return {};
    TRY(const PartitionPrefix prefix, read_partition_prefix(piece.prefix));
    const std::vector<BytesView> key = split_partition_key(*table_, prefix.partition_key);
    std::vector<std::string> values;
    for (const Column* tag : tags_) values.push_back(tag_value(*tag, key));
    Partition partition{.prefix = piece.prefix.size() <= kKeptPrefixBytesMax ? piece.prefix : Bytes(),
                        .token = token_of_prefix(piece.prefix),
                        .prefix_hash = hash64(piece.prefix),
                        .newest_ms = piece.summaries[0].last.time};
    std::string name, short_name;
    const std::string site(description_.site != nullptr ? key.front() : "");
    const uint64_t hash = series_hash(description_, prefix.partition_key);
    const ingest::LateSpan* const late =
        from_mqtt_ ? find_late_span(*from_mqtt_, ingest::late_series_hash(description_, prefix.partition_key))
                   : nullptr;
    for (const Watcher& watcher : watchers_) {
      bool matches = true;
      for (const auto& [index, wanted] : watcher.tags)
        matches = matches && (wanted.size() == 1 ? *wanted.begin() == values[index] : wanted.contains(values[index]));
      if (!matches) continue;
      if (name.empty()) {
        name = series_name(tags_in(key));
        if (name.size() > kShortNameBytesMax) short_name = short_series_name(tags_in(key));
      }
      const bool is_short = !short_name.empty() && watcher.evaluation->keeps_short_name(short_name);
      if (auto* series = watcher.evaluation->see(is_short ? short_name : name, partition.newest_ms, hash, site, late))
        partition.readers.emplace_back(&watcher, series);
    }
    if (partition.readers.empty()) return {};
    if (partition.newest_ms > pass_.now.ms) partitions_.emplace_back(partition).of_future = true;
    partitions_.push_back(std::move(partition));
    return {};
  }

  // Partitions that need about the same times are read together, and the buckets of a series in their order.
  void order_partitions() {
    for (Partition& partition : partitions_) {
      for (const auto& [watcher, series] : partition.readers)
        partition.first_ms =
            std::min(partition.first_ms, watcher->evaluation->first_needed_ms(*series, partition.of_future));
      if (partition.first_ms > (partition.of_future ? partition.newest_ms : pass_.now.ms)) continue;
      order_.emplace(std::pair(partition.first_ms, partition.newest_ms), &partition);
    }
    batch_end_ = order_.begin();
    scan_.wants = series::Scan::Wants::points;
    scan_.tags.clear();
    scan_.fields.clear();
    for (const Column* field : fields_) scan_.fields.push_back({field->id});
  }

  bool plan_batch() {
    current_ = batch_end_;
    if (current_ == order_.end()) return false;
    scan_.times.first = current_->second->first_ms;
    scan_.times.last = current_->second->of_future ? kLastMillis : pass_.now.ms;
    const int64_t spread = 1000 + std::max<int64_t>(0, pass_.now.ms - scan_.times.first) / 4;
    const int64_t latest_first = std::min(scan_.times.first + spread, scan_.times.last);
    scan_.ranges.clear();
    std::set<Token> tokens;  // each only once, so that it identifies its range
    do {
      const Partition& partition = *batch_end_->second;
      if (!tokens.insert(partition.token).second) break;
      ReadRange& range = scan_.ranges.emplace_back();
      range.first_prefix = partition.prefix;
      range.one_partition = !partition.prefix.empty();
      if (!range.one_partition) {
        append_token_prefix(partition.token, range.first_prefix);
        if (partition.token.raw < INT64_MAX) append_token_prefix(Token{partition.token.raw + 1}, range.last_prefix);
      }
      range.static_row = false;
      range.reversed = description_.time->descending;
      ++batch_end_;
    } while (batch_end_ != order_.end() && scan_.ranges.size() < kPartitionsAtOnce &&
             batch_end_->second->first_ms <= latest_first);
    return true;
  }

  // Empty unless a site has sent the rows with marks.
  Task<std::vector<int64_t>> write_times_of(const Watcher& watcher, Evaluation::Series& series,
                                            const series::Piece& piece) {
    auto* const records = pass_.node.find_service<DeliveryRecords>();
    const Result<PartitionPrefix> prefix = read_partition_prefix(piece.prefix);
    if (records == nullptr || !prefix) co_return std::vector<int64_t>();
    const std::vector<BytesView> key = split_partition_key(*table_, prefix->partition_key);
    const SiteDeliveries sites = co_await records->read(std::string(key.front()));
    if (const auto site = sites.find(std::string(key.front())); site != sites.end())
      watcher.evaluation->add_marks(series, site->first, site->second);
    if (series.second.site == nullptr) co_return std::vector<int64_t>();
    co_return co_await read_write_times(pass_.node, description_, key, watcher.columns, piece.times);
  }

  Task<void> take_rows(const series::Piece& piece) {
    while (current_ != batch_end_ && current_->second->token != token_of_prefix(piece.prefix)) ++current_;
    if (current_ == batch_end_ || current_->second->prefix_hash != hash64(piece.prefix) || piece.times.empty())
      co_return;
    for (const auto& [watcher, series] : current_->second->readers) {
      values_.resize(piece.times.size());
      Evaluation& evaluation = *watcher->evaluation;
      for (size_t row = 0; row < values_.size(); ++row)
        values_[row] = watched_value(evaluation, watcher->columns, piece, row);
      std::vector<int64_t> written;
      if (description_.site != nullptr && evaluation.needs_write_times(*series, values_))
        written = co_await write_times_of(*watcher, *series, piece);
      evaluation.add_rows(*series, piece.times, values_, written);
    }
  }

  using Order = std::multimap<std::pair<int64_t, int64_t>, const Partition*>;
  const TablePass& pass_;
  const TableRef table_;
  const series::Description description_;
  std::shared_ptr<const ingest::LateSeries> from_mqtt_;
  std::map<std::string, int64_t> joined_ms_;
  SeriesReadOptions options_;
  LevelFallback fallback_;
  series::Scan scan_;
  std::vector<const Column*> tags_, fields_;
  std::vector<Watcher> watchers_;
  std::list<Partition> partitions_;
  Order order_;
  Order::iterator current_, batch_end_;
  Bytes static_row_;
  std::vector<double> values_;
};

}  // namespace

Status check_against(const Rule& rule, const Schema& schema) {
  if (rule.kind == RuleKind::health) return {};
  const std::string name = "the table " + one_line(rule.keyspace + '.' + rule.table, 100);
  const TableRef table = schema.table(rule.keyspace, rule.table);
  if (!table || table->is_virtual) return invalid(name + " does not exist");
  const series::Description description = series::describe(*table);
  if (!description.has_readings() || description.time->position != 0 ||
      std::ranges::count(description.key, ColumnKind::clustering, &Column::kind) != 0)
    return invalid(name +
                   " does not have one series in each partition: its first clustering column must be the time, and no "
                   "other may identify a series. The table option `series` says which columns do");
  for (const auto& [tag, values] : wanted_tags(rule))
    if (const series::Tag* found = description.tag(tag);
        found == nullptr || found->column->kind == ColumnKind::clustering)
      return invalid(name + " has no tag " + one_line(tag, 64) + ": name a partition key column or a static column");
  if (rule.column.empty() || !watched_columns(description, rule).empty()) return {};
  const std::string column = one_line(rule.column, 64);
  if (rule.has_number()) return invalid(name + " has no numeric or boolean column " + column);
  if (description.field(rule.column) == nullptr)
    return invalid(name + " has no column " + column + " that holds readings");
  if (rule.kind == RuleKind::not_equals)
    return invalid(name + " has no text in the column " + column +
                   ": give --not-equals a whole number for a column of numbers, or true or false for a boolean");
  return invalid(name + " has no text in the column " + column +
                 ": use --above or --below for numbers, and --equals true or false for a boolean");
}

Status check_series_tags(const Rule& rule, const Tags& tags, const Schema& schema) {
  constexpr std::array<std::string_view, 5> kFindingTags{"finding", "severity", "node", "subject", "cause"};
  for (const auto& [name, value] : tags)
    if (rule.kind == RuleKind::health && std::ranges::count(kFindingTags, name) == 0)
      return invalid("a finding has no tag " + one_line(name, 64) +
                     ": use finding, severity, node, cause, or subject for a site");
  const TableRef table = schema.table(rule.keyspace, rule.table);
  if (!table) return {};
  const series::Description description = series::describe(*table);
  for (const auto& [name, value] : tags) {
    const series::Tag* const tag = description.tag(name);
    const bool is_in_tag_set = description.tag_set != nullptr && (tag != nullptr || table->statics.empty());
    if (!is_in_tag_set && (tag == nullptr || !description.is_key(*tag->column)))
      return invalid("the series of the rule " + rule.name + " have no tag " + one_line(name, 64) +
                     " in their names: see `ringlet alert list`");
  }
  return {};
}

Task<void> read_table(TablePass pass) {
  const SchemaRef schema = pass.node.catalog().schema();
  std::erase_if(pass.evaluations, [&schema](Evaluation* evaluation) {
    const Status fits = check_against(evaluation->rule, *schema);
    if (!fits) evaluation->fail(fits.error());
    return !fits;
  });
  if (pass.evaluations.empty()) co_return;
  const Rule& any = pass.evaluations.front()->rule;
  Reader reader(pass, *schema, schema->table(any.keyspace, any.table));
  if (const Status read = co_await reader.read(); !read)
    for (Evaluation* evaluation : pass.evaluations) evaluation->fail(read.error());
}

}  // namespace ringlet::alerts
