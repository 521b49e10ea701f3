// Lines are collected into requests for one keyspace. Each response brings that keyspace's horizons, and an empty request only those.
#include "cli/transfer/line_importer.h"

#include <poll.h>

#include <ctime>

#include "cli/client/text_table.h"
#include "cli/transfer/annotated_points.h"
#include "cli/transfer/influx_keyspaces.h"
#include "cli/transfer/line_protocol_file.h"
#include "cli/transfer/point_repeats.h"
#include "core/base/ascii.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/data/retention_limits.h"
#include "core/data/time_text.h"
#include "core/features/ingest/schema/names.h"
#include "net/client/url.h"

namespace ringlet::cli {
namespace {

using Json = nlohmann::json;
using Next = LineProtocolReader::Next;

constexpr size_t kRequestBytes = 1u << 20, kRequestLines = 10'000, kHeadBytes = 256u << 10;
constexpr uint64_t kProblemsShown = 10;
constexpr uint64_t kImportSeconds = 3600;  // that an import is expected to take at most
constexpr int kAttemptsMax = 8, kFirstWaitMs = 100;

// One pass over the file.
struct Points {
  explicit Points(const LineImportOptions& options) : keyspaces(options.keyspace, options.default_policy) {}

  Status open(const LineImportOptions& options) {
    TRY(input, TextInput::open(options.file.path, options.file.encoding, {}, true));
    TRY_STATUS(input->skip_lines(options.file.lines_skipped));
    reader = LineProtocolReader(ingest::time_unit_ns(options.precision).value_or(0), options.file.lines_skipped + 1);
    TRY(const BytesView head, input->peek(kHeadBytes));
    if (!is_annotated(head)) return {};
    if (!options.precision.empty()) return fail(Errc::config, "annotated CSV has dates; leave out --precision");
    annotated.emplace(head, options.file.lines_skipped + 1);
    reader = LineProtocolReader(1);
    return {};
  }

  Result<Next> next_annotated() {
    TRY(const CsvReader::Next next, annotated->next());
    if (next == CsvReader::Next::more_bytes) return Next::more_bytes;
    if (next == CsvReader::Next::end) return Next::end;
    return reader.take(annotated->line(), annotated->text(), annotated->problem());
  }

  // Never more_bytes.
  Result<Next> next() {
    while (true) {
      const Result<Next> next = annotated ? next_annotated() : reader.next();
      if (!next) return fail(Errc::invalid, input->name() + ": " + next.error().detail);
      if (*next == Next::end) return next;
      if (*next == Next::more_bytes) {
        TRY(const Bytes piece, input->read());
        if (annotated)
          annotated->feed(piece);
        else
          piece.empty() ? reader.finish() : reader.feed(piece);
        continue;
      }
      is_new_origin = origin != reader.origin();
      if (!is_new_origin) return next;
      auto found = keyspaces.keyspace_of(origin.emplace(reader.origin()), reader.origins(), reader.default_policy());
      if (!found) return fail(Errc::invalid, where() + ": " + found.error().detail);
      keyspace = *std::move(found);
      return next;
    }
  }

  std::string where() const { return input->name() + ": line " + std::to_string(reader.line()); }

  std::unique_ptr<TextInput> input;
  LineProtocolReader reader;
  std::optional<AnnotatedPoints> annotated;  // it makes the reader's lines
  InfluxKeyspaces keyspaces;
  std::optional<InfluxOrigin> origin;
  std::string keyspace;  // empty: the points are skipped
  bool is_new_origin = false;
};

struct Request {
  struct Line {
    uint64_t in_file, in_body;
    size_t begin, size;
    int64_t time_ns;
  };
  std::string body;
  std::vector<Line> lines;
  uint64_t newlines = 0;
};

int64_t integer_at(const Json& json, const std::string& name, int64_t otherwise) {
  const auto found = json.find(name);
  return found != json.end() && found->is_number_integer() ? found->get<int64_t>() : otherwise;
}

class LineImporter {
 public:
  explicit LineImporter(const LineImportOptions& options)
      : options_(options),
        points_(options),
        refused_rows_(options.errors_file, false),
        progress_("import", options.quiet),
        level_(options.consistency) {}

  Result<LineImportSummary> run() {
    if (is_same_file(options_.errors_file, options_.file.path))
      return fail(Errc::invalid,
                  "cannot write rejected lines to " + options_.errors_file + ", which is being imported");
    TRY_STATUS(points_.open(options_));
    TRY(const BytesView head, points_.input->peek(kHeadBytes));
    if (!points_.annotated && !may_be_line_protocol(head))
      return fail(Errc::config, points_.input->name() +
                                    " is not line protocol or annotated CSV, so its table must be given as "
                                    "KEYSPACE.TABLE, not '" +
                                    options_.keyspace + "'");
    if (points_.input->bytes() > 0)
      if (const Status checked = check_file(); !checked) return stopped(checked.error());
    Status done = send_points();
    // What comes before a line that stops the import is stored.
    if (const Status flushed = done || done.error().code == Errc::invalid ? flush() : Status{}; done) done = flushed;
    progress_.clear();
    const Status kept = refused_rows_.finish();
    if (!done) return stopped(done.error());
    TRY_STATUS(kept);
    if (points_.annotated && points_.annotated->empty_rows() > 0)
      tell("skipped " + counted(points_.annotated->empty_rows(), "row") + " without a value");
    if (announced_.empty())
      return fail(Errc::invalid, points_.input->name() + " has no points; check the command that wrote it");
    TRY_STATUS(warn_of_retention());
    if (const uint64_t deleted = summary_.points.conflicts.deleted; deleted > 0)
      tell("warning: an earlier DELETE hides " + counted(deleted, "point") +
           " of this import. To bring them back, import again with --overwrite");
    summary_.points.is_below_quorum = level_.has_fallen_back();
    summary_.points.seconds = progress_.seconds();
    return summary_;
  }

 private:
  struct Keyspace {
    Json horizons;                             // by table
    std::map<std::string, int64_t> oldest;     // of the points sent to the tables that have one
    std::optional<int64_t> new_table_horizon;  // set if the keyspace has retention
    std::string database;                      // its original name
    std::optional<int64_t> oldest_in_file;     // unknown for a pipe
  };

  std::unexpected<Error> stopped(const Error& error) const {
    return fail(error.code,
                error.detail + (!has_sent_ ? ". Nothing was imported"
                                           : ". The import stopped after " + counted(summary_.points.rows, "point") +
                                                 ", and can be repeated once that is fixed"));
  }

  void tell(const std::string& text) {
    progress_.clear();
    std::fprintf(stderr, "import: %s\n", printable(text).c_str());
  }

  Result<Json> post(const std::string& keyspace, const std::string& body, uint64_t first_repeat) {
    const std::string path = "/api/v1/import?db=" + client::percent_encoded(keyspaces_[keyspace].database, false) +
                             "&precision=" + client::percent_encoded(options_.precision, false) +
                             "&first_repeat=" + std::to_string(first_repeat) +
                             (options_.overwrites ? "&overwrite=true" : "") + "&consistency=";
    const auto send = [&] {
      return ask_admin(options_.node, "POST", path + lower_case(consistency_name(level_.code())), body);
    };
    Result<std::string> text = send();
    // HTTP has one status for an overloaded node and for missing replicas.
    for (int attempt = 1; !text && text.error().code == Errc::overloaded && attempt < kAttemptsMax; ++attempt) {
      ::poll(nullptr, 0, kFirstWaitMs << attempt);
      level_.may_repeat(level_.code());
      text = send();
    }
    if (!text) return fail(Errc::io, text.error().detail);
    Json response = Json::parse(*text, nullptr, false);
    if (!response.is_object() || !response["horizons"].is_object() || !response["rejections"].is_array())
      return fail(Errc::protocol, "the server is not a node's HTTP port; check --host and --http-port");
    if (options_.overwrites && !response.contains("replaced"))
      return fail(Errc::invalid, "--overwrite needs release 0.4.0 or later on the node: upgrade it");
    keyspaces_[keyspace].horizons = std::move(response["horizons"]);
    if (response["new_table_horizon"].is_number())
      keyspaces_[keyspace].new_table_horizon = integer_at(response, "new_table_horizon", INT64_MIN);
    return response;
  }

  Status open_keyspace(const Points& points) {
    if (keyspaces_.contains(points.keyspace)) return {};
    keyspaces_[points.keyspace].database = points.keyspaces.database_of(points.keyspace);
    TRY_STATUS(post(points.keyspace, {}, 0));
    return {};
  }

  Status check_horizon(const Points& points) {
    TRY_STATUS(open_keyspace(points));
    Keyspace& keyspace = keyspaces_[points.keyspace];
    if (keyspace.horizons.empty() && !keyspace.new_table_horizon) return {};
    const std::string table = ingest::table_name(points.reader.series().measurement());
    if (!keyspace.horizons.contains(table) && !keyspace.new_table_horizon) return {};
    const int64_t time = *points.reader.point().time_ns / 1000,
                  horizon = integer_at(keyspace.horizons, table, keyspace.new_table_horizon.value_or(INT64_MIN));
    if (time < horizon)
      return fail(Errc::invalid, points.where() + " is older than the retention horizon of " + points.keyspace + '.' +
                                     table + " (" + timestamp_text(horizon / 1000) +
                                     "), so it would not be kept: export only newer points, or use another keyspace");
    int64_t& oldest = keyspace.oldest.try_emplace(table, time).first->second;
    oldest = std::min(oldest, time);
    return {};
  }

  Status check_file() {
    Points points(options_);
    TRY_STATUS(points.open(options_));
    for (uint64_t bad_lines = 0;;) {
      TRY(const Next next, points.next());
      if (next == Next::end) return {};
      if (points.keyspace.empty()) continue;
      if (next == Next::point) {
        TRY_STATUS(check_horizon(points));
        std::optional<int64_t>& oldest = keyspaces_[points.keyspace].oldest_in_file;
        oldest = std::min(oldest.value_or(INT64_MAX), *points.reader.point().time_ns / 1000);
        continue;
      }
      if (bad_lines++ == 0)
        first_problem_ = "line " + std::to_string(points.reader.line()) + ": " + points.reader.problem();
      TRY_STATUS(check_errors(bad_lines));
    }
  }

  Status check_errors(uint64_t rejected) const {
    if (rejected <= options_.errors_max) return {};
    const std::string& file = points_.input->name();
    if (options_.errors_max == 0)
      return fail(Errc::invalid, file + ": " + first_problem_ + " (use --max-errors N to tolerate N rejected lines)");
    return fail(Errc::invalid, file + ": more than " + counted(options_.errors_max, "line") +
                                   " rejected, the first at " + first_problem_);
  }

  Status send_points() {
    while (true) {
      TRY(const Next next, points_.next());
      if (next == Next::end) return {};
      if (points_.is_new_origin) TRY_STATUS(begin_origin());
      if (keyspace_.empty()) continue;
      const LineProtocolReader& reader = points_.reader;
      if (next == Next::bad) {
        reject(reader.line(), reader.text(), reader.problem());
        TRY_STATUS(check_errors(summary_.points.refused));
        continue;
      }
      TRY_STATUS(check_horizon(points_));
      Request& request = repeats_.may_repeat(keyspace_, reader.series(), reader.point()) ? later_ : first_;
      request.lines.push_back(
          {reader.line(), request.newlines + 1, request.body.size(), reader.text().size(), *reader.point().time_ns});
      request.body.append(reader.text()).push_back('\n');
      request.newlines += 1 + static_cast<uint64_t>(std::ranges::count(reader.text(), '\n'));
      if (request.body.size() >= kRequestBytes || request.lines.size() == kRequestLines) TRY_STATUS(flush());
    }
  }

  Status begin_origin() {
    TRY_STATUS(flush());
    origin_ = *points_.origin;
    keyspace_ = points_.keyspace;
    if (!announced_.insert(origin_).second) return {};
    if (!keyspace_.empty()) summary_.keyspaces += (summary_.keyspaces.empty() ? "" : ", ") + keyspace_;
    if (origin_.database.empty()) return {};
    tell("database " + origin_.database + ", policy " + origin_.policy + ": " +
         (keyspace_.empty() ? "skipped, because it holds InfluxDB's own statistics" : "keyspace " + keyspace_));
    if (keyspace_.empty()) return {};
    TRY_STATUS(open_keyspace(points_));
    if (const uint64_t duration = points_.reader.duration_seconds(); duration != 0) {
      const Status set = set_duration(keyspaces_[keyspace_], duration);
      tell("its duration is " + retention_option({0, duration})["max_age"] +
           (set ? ", which is now the keyspace's max_age" : ", but " + set.error().detail));
    }
    return {};
  }

  // The node refuses a duration for existing tables. No point of the file may reach it while the import runs either.
  Status set_duration(const Keyspace& keyspace, uint64_t duration) {
    const int64_t kept_from =
        std::time(nullptr) - static_cast<int64_t>(duration - std::min(duration / 2, kImportSeconds));
    if (keyspace.new_table_horizon) return fail(Errc::invalid, "the keyspace keeps the retention that it has");
    if (keyspace.oldest_in_file.value_or(INT64_MIN) < kept_from * 1'000'000)
      return fail(
          Errc::invalid,
          "it was not set, because it could remove imported points. Set it with ALTER KEYSPACE ... WITH retention");
    std::string create = "CREATE DATABASE \"";
    for (const char c : keyspace.database) create.append(c == '"' || c == '\\' ? 1 : 0, '\\').push_back(c);
    create += "\" WITH DURATION " + std::to_string(duration) + 's';
    TRY_STATUS(ask_admin(options_.node, "POST", "/query?q=" + client::percent_encoded(create, false)));
    return {};
  }

  Status flush() {
    const Request first = std::exchange(first_, {}), later = std::exchange(later_, {});
    TRY_STATUS(send(first, 0));
    TRY_STATUS(send(later, std::exchange(next_repeat_, next_repeat_ + later.newlines)));
    progress_.update(points_.input->bytes_read(), points_.input->bytes(), summary_.points.rows);
    return check_errors(summary_.points.refused);
  }

  Status send(const Request& request, uint64_t first_repeat) {
    if (request.lines.empty()) return {};
    has_sent_ = true;
    TRY(Json response, post(keyspace_, request.body, first_repeat));
    summary_.points.rows += static_cast<uint64_t>(integer_at(response, "stored", 0));
    const auto count = [&response](const char* name) { return static_cast<uint64_t>(integer_at(response, name, 0)); };
    summary_.points.conflicts.add({count("replaced"), count("edited"), count("deleted")});
    std::vector<bool> is_rejected(request.lines.size());
    for (const Json& rejection : response["rejections"]) {
      const auto number = static_cast<uint64_t>(integer_at(rejection, "line", 0));
      const auto line = std::ranges::lower_bound(request.lines, number, {}, &Request::Line::in_body);
      if (line == request.lines.end()) return fail(Errc::protocol, "the node rejected a line that was not sent");
      is_rejected[static_cast<size_t>(line - request.lines.begin())] = true;
      const auto error = rejection.find("error");
      reject(line->in_file, std::string_view(request.body).substr(line->begin, line->size),
             error != rejection.end() && error->is_string() ? error->get<std::string>() : "");
    }
    for (size_t i = 0; i < request.lines.size(); ++i)
      if (const int64_t ns = request.lines[i].time_ns; !is_rejected[i])
        summary_.points.times.add((ns / 1'000'000) - (ns % 1'000'000 < 0 ? 1 : 0));
    return {};
  }

  // The file of rejected lines names the same databases and policies, so that its lines go to the same keyspaces.
  void reject(uint64_t line, std::string_view text, const std::string& problem) {
    const std::string report = "line " + std::to_string(line) + ": " + problem;
    if (++summary_.points.refused == 1) {
      first_problem_ = report;
      for (const InfluxOrigin& origin : points_.reader.origins()) refused_rows_.add(origin.comments());
    }
    if (std::exchange(rejected_origin_, origin_) != origin_) refused_rows_.add(origin_.comments());
    refused_rows_.add(text.empty() ? "# " + report : text);
    if (summary_.points.refused <= std::min(kProblemsShown, options_.errors_max))
      tell(points_.input->name() + ": " + report);
  }

  // Whether a file fits into max_bytes shows only when it is stored.
  Status warn_of_retention() {
    for (auto& [name, keyspace] : keyspaces_) {
      if (!keyspace.oldest.empty()) TRY_STATUS(post(name, {}, 0));
      for (const auto& [table, oldest] : keyspace.oldest)
        if (oldest < integer_at(keyspace.horizons, table, INT64_MIN))
          tell("the retention of " + name + '.' + table + " has already removed the oldest points of this import");
    }
    return {};
  }

  const LineImportOptions& options_;
  Points points_;
  PointRepeats repeats_;
  std::map<std::string, Keyspace> keyspaces_;
  std::set<InfluxOrigin> announced_;
  InfluxOrigin origin_, rejected_origin_;
  std::string keyspace_;   // of origin_, and of the two requests
  Request first_, later_;  // the points that repeat none, and those that may
  uint64_t next_repeat_ = 1;
  bool has_sent_ = false;
  RefusedRows refused_rows_;
  std::string first_problem_;
  Progress progress_;
  TransferLevel level_;
  LineImportSummary summary_;
};

}  // namespace

Result<std::vector<std::string>> describe_lines(const LineImportOptions& options) {
  Points points(options);
  TRY_STATUS(points.open(options));
  std::map<std::string, uint64_t> counts;
  for (std::string place;;) {
    TRY(const Next next, points.next());
    if (next == Next::end) break;
    if (const InfluxOrigin& origin = *points.origin; points.is_new_origin)
      place = (origin.database.empty() ? "" : "database " + origin.database + ", policy " + origin.policy + ": ") +
              (points.keyspace.empty() ? "skipping " : "keyspace " + points.keyspace + " gets ");
    counts[place] += next == Next::point ? 1 : 0;
  }
  std::vector<std::string> lines;
  lines.reserve(counts.size());
  for (const auto& [place, count] : counts) lines.push_back(place + counted(count, "point"));
  return lines;
}

// Errors quote the file, which is untrusted.
Result<LineImportSummary> import_lines(const LineImportOptions& options) {
  auto summary = LineImporter(options).run();
  if (!summary) summary.error().detail = printable(summary.error().detail);
  return summary;
}

}  // namespace ringlet::cli
