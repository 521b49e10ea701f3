// Lists the series, and then reads and sends one block of windows after the other.
#include "net/admin/report/report_requests.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ascii.h"
#include "core/base/json.h"
#include "core/base/utf8.h"
#include "core/data/original_names.h"
#include "core/data/time_text.h"
#include "core/env/event.h"
#include "core/features/origins/origin_watch.h"
#include "core/features/rollup/rollup_end.h"
#include "core/features/rollup/rollups.h"
#include "core/node/upkeep/cache_loan.h"
#include "core/query/limited_access.h"
#include "core/query/own_origins.h"
#include "core/query/processor.h"
#include "core/query/removed_rows.h"
#include "core/query/shown_warnings.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/current_copies.h"
#include "core/series/field_value.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/shard/shard.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/report/report_endings.h"
#include "net/admin/report/report_format.h"
#include "net/admin/report/report_origins.h"
#include "net/admin/report/report_plan.h"
#include "net/http/limits.h"
#include "net/http/responder.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {
namespace {

constexpr size_t kReportsRunningMax = 2, kReportsMax = 16;  // the others wait
constexpr size_t kReportBlockValuesOwn = 64U << 10, kReportMemoryParts = 32;
constexpr size_t kReportBlockWindowsMax = 1000, kReportPieceBytes = 32U << 10;
constexpr size_t kReportAlikeWarningsMax = 20;
constexpr int32_t kReportPageRows = 1024;
constexpr Duration kReportPageTimeMax = seconds(120);
constexpr const char* kReportUnproven = "the period is not known to be complete: ";

constexpr Field kReportSeriesMembers[] = {{"tags", field::string.map().required(), "The value of each tag."}};
constexpr Shape kReportSeriesShape{"ReportSeries", kReportSeriesMembers};

struct ReportQueue {
  explicit ReportQueue(std::shared_ptr<ReadPace> shared) : pace(std::move(shared)) {}
  std::shared_ptr<ReadPace> pace;
  Semaphore places{kReportsRunningMax};
  size_t requests = 0;
};

std::vector<series::TagList> report_selection(const JsonBody& body) {
  std::vector<series::TagList> selection;
  for (const JsonBody& one : member_of(body, "series")) {
    series::TagList& tags = selection.emplace_back();
    for (const auto& tag : member_of(one, "tags").items()) tags.emplace_back(tag.key(), tag.value().get<std::string>());
  }
  return selection;
}

Consistency report_level(const std::string& name) {
  for (const Consistency level : {Consistency::one, Consistency::local_quorum, Consistency::all})
    if (equal_ignoring_case(name, to_string(level))) return level;
  return Consistency::quorum;
}

Result<std::vector<std::string>> report_columns(const JsonBody& body) {
  std::vector<std::string> columns = strings_of(body, "columns");
  if (string_of(body, "column").empty()) return columns;
  if (!columns.empty()) return fail(Errc::invalid, "give either \"column\" or \"columns\", not both");
  return std::vector{string_of(body, "column")};
}

class ReportRun {
 public:
  ReportRun(Node& node, ReadPace& pace, const Call& call, const Identity& who)
      : node_(node),
        pace_(pace),
        body_(call.body),
        responder_(*call.request.responder),
        client_{.identity = who, .address = host_of(call.request.peer)},
        context_{.clock = node.env().clock, .cancelled = &responder_.watch_client(), .memory = &memory_} {}

  Task<Response> respond() {
    Status done = co_await write_all();
    if (done) append_warnings();
    if (done) co_return std::move(response_);
    if (done.error().code == Errc::unavailable)
      done.error().detail += std::string(limit_.is_set() ? ": try again later" : ": start the nodes that are down") +
                             ", or use `ringlet report --consistency one`, which may miss readings";
    if (!has_sent_) co_return refuse(done.error());
    std::string reason = printable(done.error().detail);
    std::erase_if(reason,
                  [](char c) { return kReportDelimiters.contains(c); });  // it may quote a name, so it stays one cell
    response_.body.append(kReportFailure).append(reason) += '\n';
    response_.status = 500;
    co_return std::move(response_);
  }

 private:
  using TakeRow = std::function<Status(ReportPlan::Row, const ResultMetadata&)>;

  std::string text(const char* member) const { return string_of(body_, member); }

  // All on the last line, which stays one cell.
  void append_warnings() {
    std::string line = is_of_one_copy_ ? "this report comes from one copy because the other node did not respond. It "
                                         "may miss readings that only that node has"
                                       : "";
    for (const std::string& warning : warnings_.all()) line += (line.empty() ? "" : ". ") + printable(warning);
    if (line.empty()) return;
    response_.body += kReportWarning;
    for (size_t i = 0; i < line.size(); ++i)
      if (line[i] != '"' && !kReportDelimiters.contains(line[i]))
        response_.body += line[i];
      else if (line[i] != '"' && line[i + 1] != ' ')
        response_.body += ' ';
    response_.body += '\n';
  }

  Status find_table() {
    const SchemaRef schema = node_.catalog().schema();
    limit_ = limit_of(*schema, client_.identity.role);
    if (limit_.is_set()) {
      TRY_STATUS(authorize_limited_read(*schema, client_.identity, text("keyspace"), text("table")));
      context_.only = &limit_;
    }
    table_ = schema->table(text("keyspace"), text("table"));
    if (table_) return {};
    return fail(Errc::not_found, "the table " + printable(text("keyspace") + '.' + text("table")) + " does not exist" +
                                     original_name_hint(*schema, text("keyspace"), text("table")));
  }

  bool requires_complete() const { return flag_of(body_, "require_complete").value_or(false); }

  Task<Result<TableOrigins>> find_own_origins(const TableOrigins& all) {
    const KeyspaceRef keyspace = node_.catalog().schema()->keyspace(table_->keyspace);
    if (!keyspace) co_return fail(Errc::schema_conflict, "the table was dropped while it was read");
    const SeriesReadOptions options{replication_factor(keyspace->replication),
                                    is_of_one_copy_ ? Consistency::one : report_level(text("consistency"))};
    co_return co_await own_origins(all, requires_complete(), node_.coordinator(ShardId{0}), table_, options, context_);
  }

  Status check_origins(const TableOrigins* origins, const ReportPlan& plan, TimeSpan period) {
    if (origins == nullptr) return {};
    const auto shown = [this](std::string text) { return limit_.is_set() ? for_limited_login(std::move(text)) : text; };
    if (!requires_complete()) {
      const std::string warning = shown(origins->warning(period, sites_without_series(plan, report_selection(body_))));
      if (!warning.empty()) warnings_.add({&warning, 1});
      return {};
    }
    const std::string missing = origins->missing_proof(period, sites_of_report(plan, report_selection(body_)));
    return missing.empty() ? Status{} : fail(Errc::busy, kReportUnproven + shown(missing));
  }

  // A bill needs no proof that rows have gone (RemovedRows): a period that begins before the kept writes is in doubt, also under a TTL.
  // Without that proof, one that still has far older readings is history that was written later, and is whole.
  Task<Status> check_retention(const ReportPlan& plan, const ReportPeriod& period) {
    const Timestamp horizon = node_.shards()[ShardId{0}].horizons.current->of(table_->id);
    const series::Time kept_from = kept_from_ms(*table_, horizon, context_.clock.wall().raw / 1000);
    const TimeSpan times = period.times_left();
    if (kept_from == 0 || times.first >= kept_from) co_return Status{};
    const ReportBlock history{{times.first}, std::min(times.last + 1, kept_from - kHistoryAgeMillis)};
    CO_TRY(const bool is_history, co_await has_readings(plan, history, period.rule()));
    if (is_history && (co_await removed_rows_in(node_.processor(ShardId{0}))
                           .warning(table_, times, limit_.is_set() ? std::optional(true) : std::nullopt))
                          .empty())
      co_return Status{};
    const std::string reason = kept_from != rollup_start_ms(*table_)
                                   ? removal_reason(*table_, kept_from)
                                   : "the roll-up " + table_->keyspace + '.' + table_->name +
                                         " was added when its source no longer kept the rows from before " +
                                         timestamp_text(kept_from).substr(0, 19) + " UTC. Select a later period";
    if (requires_complete()) co_return fail(Errc::busy, kReportUnproven + reason);
    const std::string warning = kMayBeIncomplete + reason;
    warnings_.add({&warning, 1});
    co_return Status{};
  }

  Task<Result<bool>> has_readings(const ReportPlan& plan, const ReportBlock& block, const series::WindowRule& rule) {
    if (block.end <= block.starts[0]) co_return false;
    bool is_found = false;
    const TakeRow look = [&](ReportPlan::Row row, const ResultMetadata& metadata) {
      is_found |= row[0] && series::number_of(*metadata.columns[0].type, *row[0]) != plan.value_without_row();
      return Status{};
    };
    const ShownWarnings before = warnings_;  // these statements are not the report's
    for (const ReportPlan::Series& one : plan.all_series())
      for (const series::Field& field : plan.fields())
        if (!is_found) CO_TRY_STATUS(co_await read(plan.values_of(one.second, field, block, rule), look));
    warnings_ = before;
    co_return is_found;
  }

  Task<Status> write_all() {
    const PeriodText wanted{text("month"), text("from"), text("to"), text("every"), text("time_zone")};
    CO_TRY(ReportPeriod period, ReportPeriod::parse(wanted, context_.clock.wall().raw / 1000));
    CO_TRY(format_, ReportFormat::parse(text("delimiter"), is_set(body_, "decimal_comma"), count_of(body_, "round")));
    format_.has_differences = text("aggregate") == "increase";
    CO_TRY(const std::vector<std::string> columns, report_columns(body_));
    CO_TRY_STATUS(find_table());
    CO_TRY(ReportPlan plan, ReportPlan::make(table_, columns, text("aggregate"), report_selection(body_)));
    auto* const watch = node_.find_service<OriginWatch>();
    OriginsRef origins = watch != nullptr ? watch->current() : nullptr;
    Status caught_up;
    if (watch != nullptr && requires_complete()) {
      origins = co_await watch->refresh();
      caught_up = co_await node_.service<Rollups>().catch_up(table_);
      if (rollup_seconds(*table_) != 0) origins = co_await watch->refresh();
    }
    const TakeRow list = [&plan](ReportPlan::Row row, const ResultMetadata&) { return plan.add_listed(row); };
    CO_TRY_STATUS(co_await read(plan.listing(), list));
    const TableOrigins* of_table = origins ? origins->of(table_->id) : nullptr;
    TableOrigins of_own_series;
    if (of_table != nullptr && limit_.is_set()) {
      CO_TRY(of_own_series, co_await find_own_origins(*of_table));
      of_table = &of_own_series;
    }
    CO_TRY_STATUS(check_origins(of_table, plan, period.times_left()));
    if (!caught_up && limit_.is_set())
      caught_up.error().detail = "a roll-up has not computed all of its windows: try again later";
    if (!caught_up) co_return fail(Errc::busy, kReportUnproven + caught_up.error().detail);
    if (plan.all_series().empty())
      co_return fail(Errc::not_found, member_of(body_, "series").empty()
                                          ? "the table has no readings to report"
                                          : "no series has these tags: omit them to see the names of all series");
    CO_TRY_STATUS(co_await check_retention(plan, period));
    response_.body = "time (" + period.rule().zone + ")";
    for (const ReportPlan::Series& one : plan.all_series())
      for (const series::Field& field : plan.fields())
        format_.append_name(response_.body, plan.column_name(one, field));
    response_.body += '\n';
    while (!period.has_ended()) CO_TRY_STATUS(co_await write_block(plan, period));
    co_return Status{};
  }

  Task<Status> write_block(const ReportPlan& plan, ReportPeriod& period) {
    const size_t width = plan.all_series().size() * plan.fields().size();
    // Each block costs a statement for each column, so many columns need large blocks. The cache lends that memory.
    const size_t values_max =
        std::max(kReportBlockValuesOwn, node_.info().memory_bytes / kReportMemoryParts / sizeof(double));
    const ReportBlock block = period.take_block(std::min(kReportBlockWindowsMax, values_max / width));
    if (width * block.starts.size() > kReportBlockValuesOwn) node_.service<CacheLoan>().request();
    std::vector<double> values(width * block.starts.size(), plan.value_without_row());
    size_t column = 0;
    const TakeRow place = [&](ReportPlan::Row row, const ResultMetadata& metadata) {
      const series::Time start = row.size() > 1 && row[0] ? ByteReader(*row[0]).big<int64_t>() : INT64_MIN;
      const auto line = static_cast<size_t>(std::ranges::lower_bound(block.starts, start) - block.starts.begin());
      if (row.back() && line < block.starts.size())
        values[line * width + column] = series::number_of(*metadata.columns.back().type, *row.back());
      return Status{};
    };
    for (const ReportPlan::Series& one : plan.all_series())
      for (const series::Field& field : plan.fields()) {
        CO_TRY_STATUS(co_await read(plan.values_of(one.second, field, block, period.rule()), place));
        ++column;
      }
    for (size_t line = 0; line < block.starts.size(); ++line) {
      response_.body += period.local_text(block.starts[line]);
      for (size_t i = 0; i < width; ++i) format_.append_value(response_.body, values[line * width + i]);
      response_.body += '\n';
      if (response_.body.size() < kReportPieceBytes && line + 1 < block.starts.size()) continue;
      has_sent_ = true;
      CO_TRY_STATUS(co_await responder_.send(response_));
      response_.body.clear();
      co_await Executor::current()->yield_if_due();
    }
    co_return Status{};
  }

  // Two data nodes have no quorum without each other. A level that the caller has named is never lowered.
  bool may_use_one_copy(const Error& error) const {
    const Replicas* const replicas = node_.coordinator(ShardId{0}).replicas();
    return !is_of_one_copy_ && !requires_complete() && text("consistency").empty() && replicas != nullptr &&
           (error.code == Errc::unavailable || error.code == Errc::timeout) &&
           partner_of(*replicas->ring(), node_.info().host_id) != nullptr;
  }

  Task<Status> read(series::Statement statement, const TakeRow& take) {
    QueryOptions options{.consistency = report_level(text("consistency")), .page_size = kReportPageRows};
    for (const BytesView value : statement.values) options.values.push_back({BoundValue::Kind::bytes, value});
    std::optional<Bytes> state;
    do {
      options.paging_state = state;
      if (is_of_one_copy_) options.consistency = Consistency::one;
      auto answer = co_await read_page(statement.text, options);
      if (!answer && may_use_one_copy(answer.error())) {
        options.consistency = Consistency::one;
        auto of_one = co_await read_page(statement.text, options);
        is_of_one_copy_ = of_one.has_value();
        if (of_one) answer = std::move(of_one);
      }
      CO_TRY(RowsResult page, std::move(answer));
      ByteReader in(page.cells);
      std::vector<std::optional<BytesView>> row(page.metadata->columns.size());
      for (uint32_t i = 0; i < page.row_count; ++i) {
        for (std::optional<BytesView>& cell : row) {
          const auto bytes = static_cast<int32_t>(in.big<uint32_t>());
          cell = bytes < 0 ? std::nullopt : std::optional(in.bytes(static_cast<size_t>(bytes)));
        }
        CO_TRY_STATUS(take(row, *page.metadata));
      }
      state = std::move(page.paging_state);
    } while (state);
    co_return Status{};
  }

  Task<Result<RowsResult>> read_page(const std::string& statement, const QueryOptions& options) {
    co_await Executor::current()->yield_if_due();
    const Clock& clock = context_.clock;
    if (const Instant until = pace_.pause_until(clock.now(), node_.log().counts().records); until > clock.now())
      co_await Executor::current()->sleep_until(until);
    const Instant began = clock.now();
    context_.deadline = began + kReportPageTimeMax;
    CO_TRY_STATUS(context_.check());
    CO_TRY(QueryResult result, co_await node_.processor(ShardId{0}).query(statement, options, client_, context_));
    pace_.charge(began, clock.now());
    warnings_.add(result.warnings);
    const TableRef current = node_.catalog().schema()->table(table_->keyspace, table_->name);
    if (!current || current->id != table_->id)
      co_return fail(Errc::schema_conflict, "the table was replaced while it was read: run the report again");
    co_return std::get<RowsResult>(std::move(result.body));
  }

  Node& node_;
  ReadPace& pace_;
  const JsonBody& body_;
  Responder& responder_;
  ClientState client_;
  MemoryBudget memory_{kQueryBytes};
  RequestContext context_;
  TagLimit limit_;  // of the caller
  TableRef table_;
  ReportFormat format_;
  Response response_{.content_type = "text/csv; charset=utf-8"};
  bool has_sent_ = false, is_of_one_copy_ = false;
  ShownWarnings warnings_{kReportAlikeWarningsMax};
};

Task<Response> run_report(Node& node, ReportQueue& queue, const Call& call, const Identity& who) {
  MUST(call.request.responder != nullptr);
  if (queue.requests == kReportsMax)
    co_return refuse(503, "the queue of reports is full: try again when one has ended");
  ReportRun run(node, *queue.pace, call, who);
  ++queue.requests;
  co_await queue.places.acquire();
  Response response = co_await run.respond();
  queue.places.release();
  --queue.requests;
  co_return response;
}

}  // namespace

void add_report_requests(Routes& routes, const std::shared_ptr<ReadPace>& pace, Node& node) {
  routes.add_for_caller(
      RouteSpec("POST", "/api/v1/report", Need::login,
                "Streams a [report](report.md) of one period, with the permissions of the caller's role.")
          .field("keyspace", field::string.required(), "The table's keyspace.")
          .field("table", field::string.required(), "A table of readings.")
          .field("column", field::string,
                 "The field to report. If the table has several, this or `columns` is required.")
          .field("columns", field::string.list(),
                 "Several fields to report. The header then names each after its series.")
          .field("month", field::string, "A month such as `2026-12`, or `last`. It replaces `from` and `to`.")
          .field("from", field::string, "The start, such as `2026-12-01` or `2026-12-01T06:00`.")
          .field("to", field::string, "The end, which is excluded.")
          .field("every", field::string, "The window, such as `15m`, `1w` or `1mo`. Default: `1d`.")
          .field("aggregate", field::string.one_of(kReportAggregates),
                 "`avg` (the default) or `mean`, `min`, `max`, `sum`, `count`, `first`, `last`, `increase` or "
                 "`time_weighted_avg`.")
          .field("time_zone", field::string, "The zone of the period, the windows and the times. Default: `UTC`.")
          .field("round", field::integer.between(0, kReportPlacesMax),
                 "Round to so many decimal places. Default: no rounding.")
          .field("decimal_comma", field::boolean, "Write numbers as `1234,5`.")
          .field(
              "delimiter", field::string,
              "A comma, a semicolon, a vertical bar or `tab`. Default: a comma, or a semicolon with `decimal_comma`.")
          .field("series", field::object(kReportSeriesShape).list(),
                 "Only the series that have all `tags` of any one element. Default: all series.")
          .field("consistency", field::string.one_of("one|local_quorum|quorum|all"),
                 "Default: `quorum`, or `one` with a warning while one of two data nodes is down.")
          .field("require_complete", field::boolean,
                 "Fail with 409 unless every site, broker and roll-up has delivered the whole period, and has lost "
                 "none of it.")
          .strict()
          .for_limited_logins()
          .example(R"({"keyspace": "plant", "table": "readings", "month": "2026-01", "time_zone": "Europe/Berlin"})")
          .succeeds_with({{200, "text/csv"}})
          .returns("CSV with a line for each window and a column for each series and field. After a late failure, the "
                   "last line "
                   "begins with `ERROR:` and the transfer is broken off."),
      [&node, queue = std::make_shared<ReportQueue>(pace)](const Call& call, const Identity& who) {
        return run_report(node, *queue, call, who);
      });
}

}  // namespace ringlet::http
