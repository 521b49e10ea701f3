// ringlet report: copies the node's report to stdout. Output that is incomplete has only whole lines, and the last one says so.
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/client/admin_response.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "core/base/json.h"
#include "core/base/utf8.h"
#include "net/admin/report/report_endings.h"
#include "net/admin/report/report_format.h"
#include "net/admin/report/report_period.h"
#include "net/admin/report/report_plan.h"

namespace ringlet::cli {
namespace {

struct ReportWork {
  AdminOptions admin;
  http::PeriodText period{.every = "1d", .zone = "UTC"};
  std::string table, aggregate = "avg", consistency, delimiter;
  std::vector<std::string> columns, tags;
  std::optional<uint32_t> places;
  bool requires_complete = false, has_decimal_comma = false;
};

// A series needs one of the values of each tag, so the node gets every combination.
Result<Json> selected_series(const std::vector<std::string>& tags) {
  std::map<std::string, std::set<std::string>> values;
  for (const std::string& tag : tags) {
    const std::string name = tag.substr(0, tag.find('='));
    if (name.empty() || name == tag) return fail(Errc::config, "--tag '" + printable(tag) + "': write TAG=VALUE");
    values[name].insert(tag.substr(name.size() + 1));
  }
  Json all = tags.empty() ? Json::array() : Json::array({Json::object()});
  for (const auto& [name, choices] : values) {
    if (all.size() * choices.size() > http::kReportSeriesMax)
      return fail(Errc::config, "--tag: the values have more than 2,000 combinations: give fewer");
    for (Json& one : std::exchange(all, Json::array()))
      for (const std::string& value : choices) {
        one["tags"][name] = value;
        all.push_back(one);
      }
  }
  return all;
}

Result<std::string> report_body(const ReportWork& work) {
  const auto [keyspace, table] = split_name(work.table);
  if (keyspace.empty() || table.empty()) return fail(Errc::config, "a table is required: specify it as KEYSPACE.TABLE");
  if (work.period.month.empty() && work.period.from.empty())
    return fail(Errc::config, "a period is required: use --month, or --from and --to");
  if (const auto period = http::ReportPeriod::parse(work.period, 0); !period)
    return fail(Errc::config, period.error().detail);
  if (const auto format = http::ReportFormat::parse(work.delimiter, work.has_decimal_comma, work.places); !format)
    return fail(Errc::config, format.error().detail);
  Json body = {{"keyspace", keyspace},          {"table", table},
               {"month", work.period.month},    {"from", work.period.from},
               {"to", work.period.to},          {"every", work.period.every},
               {"time_zone", work.period.zone}, {"aggregate", work.aggregate}};
  // Earlier releases refuse members that they do not know, so those are sent only when they are needed.
  if (work.columns.size() == 1) body["column"] = work.columns[0];
  if (work.columns.size() > 1) body["columns"] = work.columns;
  if (work.places) body["round"] = *work.places;
  if (work.has_decimal_comma) body["decimal_comma"] = true;
  if (!work.delimiter.empty()) body["delimiter"] = work.delimiter;
  if (!work.consistency.empty()) body["consistency"] = work.consistency;
  if (work.requires_complete) body["require_complete"] = true;
  TRY(body["series"], selected_series(work.tags));
  return body.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Status print_report_lines(std::string_view lines) {
  if (std::fwrite(lines.data(), 1, lines.size(), stdout) == lines.size() && std::fflush(stdout) == 0) return {};
  return fail(Errc::io, std::string("the report is incomplete, because writing it failed: ") + std::strerror(errno));
}

Status copy_report(const ReportWork& work) {
  TRY(const std::string body, report_body(work));
  TRY(AdminResponse response, AdminResponse::open(work.admin.address, "POST", "/api/v1/report", body));
  std::string pending;
  while (true) {
    const Result<Bytes> piece = response.read();
    if (piece && piece->empty() && pending.empty()) return {};
    if (piece && !piece->empty() && pending.size() < kAnswerBytesMax)
      pending += *piece;
    else
      pending = std::string(http::kReportFailure) + "the transfer was broken off: check the node's log\n";
    const std::string_view lines = std::string_view(pending).substr(0, pending.rfind('\n') + 1);
    if (lines.empty()) continue;
    TRY_STATUS(print_report_lines(lines));
    std::string_view last = lines.substr(0, lines.size() - 1);
    last.remove_prefix(last.rfind('\n') + 1);
    if (last.starts_with(http::kReportFailure)) return fail(Errc::io, std::string(last.substr(last.find(' ') + 1)));
    if (last.starts_with(http::kReportWarning))
      std::fprintf(stderr, "warning: %s\n", printable(last.substr(http::kReportWarning.size())).c_str());
    pending.erase(0, lines.size());
  }
}

}  // namespace

void add_report(CommandLine& line) {
  Verb* command = line.add_verb("report", "print a period as CSV, with a column for each series");
  auto work = std::make_shared<ReportWork>();
  command->add_option("table", &work->table, "a table of readings")->type_name("KEYSPACE.TABLE")->required();
  command
      ->add_option("--column", &work->columns,
                   "the field to report, if the table has several; repeat it to report more than one")
      ->type_name("COLUMN");
  const Argument* month =
      command->add_option("--month", &work->period.month, "the period: a month such as 2026-12, or last")
          ->type_name("MONTH");
  Argument* from =
      command->add_option("--from", &work->period.from, "the start, such as 2026-12-01 or 2026-12-01T06:00");
  Argument* to = command->add_option("--to", &work->period.to, "the end, which is excluded");
  from->type_name("TIME")->excludes(month)->needs(to);
  to->type_name("TIME")->needs(from);
  command->add_option("--every", &work->period.every, "the window of each line, such as 15m, 1h, 1w or 1mo")
      ->type_name("TIME");
  command->add_option("--aggregate", &work->aggregate, "what to compute for each window")
      ->type_name("NAME")
      ->one_of({"avg", "mean", "min", "max", "sum", "count", "first", "last", "increase", "time_weighted_avg"});
  command->add_option("--time-zone", &work->period.zone, "the zone of the period, the windows and the printed times")
      ->type_name("ZONE");
  command
      ->add_option("--tag", &work->tags,
                   "only series with this tag; repeat it to require other tags or allow other values")
      ->type_name("TAG=VALUE");
  command->add_option("--round", &work->places, "round the values to this many decimal places")
      ->between(0, http::kReportPlacesMax);
  command->add_flag("--decimal-comma", work->has_decimal_comma, "write numbers as 1234,5");
  command
      ->add_option("--delimiter", &work->delimiter,
                   "a comma, a semicolon, | or the word tab (default: a comma, or a semicolon with --decimal-comma)")
      ->type_name("CHAR");
  command
      ->add_option(
          "--consistency", &work->consistency,
          "how many replicas must respond (default: quorum, or one with a warning while one of two nodes is down)")
      ->type_name("LEVEL")
      ->one_of({"one", "local_quorum", "quorum", "all"});
  command->add_flag("--require-complete", work->requires_complete,
                    "fail unless every site, broker and roll-up has delivered the whole period");
  add_admin_options(*command, work->admin, /*has_json=*/false);
  command->add_examples(
      {{"ringlet report plant.meters --month last --aggregate increase --time-zone Europe/Berlin",
        "print what each meter counted on each day of last month"},
       {"ringlet report plant.meters --month last --column import_kwh --column export_kwh --round 2 --decimal-comma",
        "print two fields for a spreadsheet that expects semicolons and decimal commas"}});
  command->runs([work] {
    if (work->period.every.ends_with('M'))
      std::fprintf(stderr, "warning: M in --every means minutes; write m for minutes, or mo for months\n");
    const Status done = copy_report(*work);
    return done ? kDone : fail_with(done.error());
  });
}

}  // namespace ringlet::cli
