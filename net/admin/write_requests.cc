// Reads parameters, decompresses the body, hands slices of it to Ingest, and gives errors the form of the API's version.
#include "net/admin/write_requests.h"

#include "core/base/ascii.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/catalog/catalog.h"
#include "core/compression/gzip_stream.h"
#include "core/features/influxql/influxql_spec.h"
#include "core/features/ingest/schema/names.h"
#include "core/features/ingest/service/ingest.h"
#include "core/node/node.h"
#include "net/admin/answers.h"
#include "net/admin/import_report.h"
#include "net/admin/influx_answers.h"
#include "net/admin/json_body.h"
#include "net/http/limits.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {
namespace {

using ingest::excerpt;

constexpr size_t kSliceBytesMax = 384u << 10;  // of text that is stored at a time, if there is memory for it
constexpr size_t kUnchargedBytes = kStreamedPieceBytes;
constexpr uint64_t kFirstRepeatMax = uint64_t{1} << 60;  // which cannot overflow a timestamp
constexpr std::string_view kImportPath = "/api/v1/import";

// The body without its Content-Encoding. A piece needs at most kStreamedPieceBytes beyond the capacity of `out`.
class DecodedBody {
 public:
  DecodedBody(BodyReader& body, bool is_gzip) : body_(body) {
    if (is_gzip) gzip_.emplace();
  }

  Task<std::expected<bool, Refusal>> read(Bytes& out) {
    if (!gzip_) co_return co_await body_.read(out);
    if (rest_.empty() && needs_input_ && !has_ended_) {
      packed_.clear();
      const auto ended = co_await body_.read(packed_);
      if (!ended) co_return ended;
      has_ended_ = *ended;
      rest_ = packed_;
    }
    const size_t before = out.size();
    const bool is_valid = gzip_->unpack(rest_, kStreamedPieceBytes, out);
    needs_input_ = out.size() - before < kStreamedPieceBytes;
    unpacked_bytes_ += out.size() - before;
    if (unpacked_bytes_ > kStreamedBodyBytesMax)
      co_return std::unexpected(
          Refusal{413, "the body is larger than " + byte_size(kStreamedBodyBytesMax) + " after decompression"});
    const bool is_last = has_ended_ && needs_input_;
    if (!is_valid || (is_last && !gzip_->is_complete()))
      co_return std::unexpected(Refusal{400, "the body is not valid gzip, although Content-Encoding says so"});
    co_return is_last;
  }

 private:
  BodyReader& body_;
  std::optional<GzipStream> gzip_;
  Bytes packed_;
  BytesView rest_;  // of packed_
  size_t unpacked_bytes_ = 0;
  bool needs_input_ = true, has_ended_ = false;
};

struct WriteParameters {
  std::string database, keyspace;
  int64_t unit_ns = 1;
  Consistency level = Consistency::one;
  std::optional<ingest::History> history;
};

Result<WriteParameters> parameters_of(const Schema& schema, const Call& call) {
  const bool is_bucket = call.request.path == "/api/v2/write";
  const std::string database = string_of(call.query, is_bucket ? "bucket" : "db");
  if (database.empty())
    return fail(Errc::invalid,
                is_bucket ? "bucket is required: add ?bucket=KEYSPACE" : "database is required: add ?db=KEYSPACE");
  WriteParameters parameters;
  TRY(parameters.database, is_bucket ? database_of_bucket(schema, database)
                                     : database_of_policy(schema, database, string_of(call.query, "rp")));
  parameters.keyspace = ingest::keyspace_name(parameters.database);
  if (call.request.path == kImportPath) {
    const uint64_t first_repeat = count_of(call.query, "first_repeat").value_or(0);
    parameters.history = {static_cast<int64_t>(std::min(first_repeat, kFirstRepeatMax)),
                          is_set(call.query, "overwrite")};
  }

  std::string precision = string_of(call.query, "precision");
  if (precision.empty()) precision = call.request.path == "/api/v3/write_lp" ? "auto" : "ns";
  const auto unit_ns = precision == "auto" ? 0 : ingest::time_unit_ns(precision);
  if (!unit_ns)
    return fail(Errc::invalid, "invalid precision " + excerpt(precision) + ": use ns, us, ms, s, m, h or auto");
  parameters.unit_ns = *unit_ns;

  const std::string level = upper_case(string_of(call.query, "consistency"));
  if (level.empty()) return parameters;
  for (const Consistency known :
       {Consistency::any, Consistency::one, Consistency::quorum, Consistency::local_quorum, Consistency::all})
    if (level == to_string(known)) return parameters.level = known, parameters;
  return fail(Errc::invalid, "invalid consistency " + excerpt(level) + ": use any, one, quorum, local_quorum or all");
}

Response outcome_of(const ingest::LineSource& lines) {
  const auto& first = lines.first_rejection();
  if (!first) return {.status = 204};
  return refuse(first->error.code == Errc::unauthorized ? 403 : 400,
                std::string(lines.stored() > 0 ? "partial write: " : "") + "line " + std::to_string(first->source) +
                    ": " + first->error.detail + " (" + counted(lines.rejected(), "line") + " rejected, " +
                    grouped(lines.stored()) + " stored)");
}

// Gzip's checksum comes last, so stored lines may be damaged. Clients drop a batch after 400, but after 503 they overwrite those lines
// and add the missing ones.
Response broken_body(const Refusal& refusal, uint64_t stored) {
  if (stored == 0) return refuse(refusal.status, refusal.reason);
  const std::string why = refusal.reason + " (" + counted(stored, "line") + " stored)";
  return refusal.status == 400 ? retry_later(why + ", and the stored lines may be damaged")
                               : refuse(refusal.status, why);
}

Task<Response> write(const Call& call, const Identity& who, Node& node, ReadPace& pace) {
  MUST(call.request.streamed != nullptr);
  auto& ingest = node.service<ingest::Ingest>();
  const auto parameters = parameters_of(*node.catalog().schema(), call);
  if (!parameters) co_return refuse(parameters.error());
  const std::string encoding = lower_case(call.request.header("content-encoding").value_or("identity"));
  if (encoding != "identity" && encoding != "gzip")
    co_return refuse(415, "the Content-Encoding " + excerpt(encoding) + " is not supported: use gzip or none");
  const ingest::Writer writer{who,
                              host_of(call.request.peer),
                              ingest::Protocol::http,
                              parameters->level,
                              parameters->history,
                              parameters->database};
  ingest::LineSource lines(parameters->keyspace, parameters->unit_ns, ingest.arrival_ns());
  ImportReport report(lines);
  ingest::PointSource& source = writer.history ? static_cast<ingest::PointSource&>(report) : lines;
  DecodedBody body(*call.request.streamed, encoding == "gzip");
  MemoryShare memory(&ingest.buffers());
  Bytes text = std::exchange(ingest.spare_text(), {});
  const auto charge = [&text] {
    return std::max(text.capacity(), 2 * text.size()) - std::min(text.capacity(), kUnchargedBytes);
  };
  const Clock& clock = node.env().clock;
  const bool shares_syncs = ingest.settings().shares_syncs;
  bool may_wait = shares_syncs && !writer.history && ingest.http_pace().may_wait(writer.address, clock.now());
  Status postponed;
  for (bool is_last = false; !is_last;) {
    // Without memory the slices get shorter. Only a long line has to wait for it.
    if (text.size() > kUnchargedBytes && !co_await ingest.reserve(memory, charge()))
      co_return retry_later("other requests are using the memory for long lines");
    do {
      const auto ended = co_await body.read(text);
      if (!ended) co_return broken_body(ended.error(), lines.stored());
      is_last = *ended;
      co_await Executor::current()->yield_after_turn();
    } while (!is_last && text.size() < kSliceBytesMax && (text.size() < kUnchargedBytes || memory.grow_to(charge())));
    may_wait &= is_last && text.size() <= kUnchargedBytes;
    co_await ingest.shared_syncs().take_turn(writer.protocol, may_wait);
    lines.feed(text, is_last);
    pace.begin_write();
    const Status stored = co_await ingest.store(source, writer, writer.history ? nullptr : &postponed);
    pace.end_write();
    if (!stored) co_return retry_later(stored.error().detail);
    text.erase(0, text.size() - lines.rest().size());
  }
  if (!postponed) co_return retry_later(postponed.error().detail);
  if (shares_syncs) ingest.http_pace().answered(writer.address, clock.now());
  text.clear();
  if (text.capacity() <= 2 * kSliceBytesMax && text.capacity() > ingest.spare_text().capacity())
    ingest.spare_text() = std::move(text);
  if (const std::string policy = call.request.parameter("rp").value_or(""); !policy.empty() && lines.stored() > 0)
    influxql::note_written_policy(node, call.request.parameter("db").value_or(""), policy);
  Response outcome = outcome_of(lines);
  if (writer.history && outcome.status != 403) co_return report.response(node, parameters->keyspace, who);
  co_return outcome;
}

RouteSpec write_spec(std::string_view path, std::string_view help, std::string_view database,
                     void (*adapt)(Response&)) {
  return RouteSpec("POST", path, Need::login, help)
      .parameter(database, field::string, "The keyspace. Required.")
      .parameter("precision", field::string, "Unit of the lines' times: `ns`, `us`, `ms`, `s`, `m`, `h` or `auto`.")
      .parameter("consistency", field::string, "`any`, `one` (the default), `quorum`, `local_quorum` or `all`.")
      .returns("Status 204 once every point is durable. See [Line protocol](line-protocol.md#responses).")
      .raw_body("text/plain")
      .succeeds_with({{204, ""}})
      .streams_body()
      .adapted_by(adapt);
}

}  // namespace

void add_write_requests(Routes& routes, const std::shared_ptr<ReadPace>& pace, Node& node) {
  const auto writes = [&node, pace](const Call& call, const Identity& who) { return write(call, who, node, *pace); };
  routes.add_for_caller(write_spec("/write", "Stores line protocol, as InfluxDB 1 does.", "db", as_version_1)
                            .parameter("rp", field::string, "A retention policy. It counts only if it was created.")
                            .parameter("u", field::string, "A role, instead of the `Authorization` header.")
                            .parameter("p", field::string, "Its password, or an API token.")
                            .for_devices(),
                        writes);
  routes.add_for_caller(
      write_spec("/api/v2/write", "Stores line protocol, as InfluxDB 2 does.", "bucket", as_version_2).for_devices(),
      writes);
  routes.add_for_caller(
      write_spec("/api/v3/write_lp", "Stores line protocol, as InfluxDB 3 does.", "db", as_version_1).for_devices(),
      writes);
  routes.add_for_caller(
      write_spec(kImportPath, "Stores line protocol with each point's time as its write timestamp.", "db", nullptr)
          .parameter(
              "first_repeat", field::integer,
              "For points that may replace earlier ones: the microseconds to add for the first line, and one more "
              "for each further line.")
          .parameter("overwrite", field::boolean,
                     "Also win over deletions, and over values written more than an hour after their time.")
          .succeeds_with({{200}})
          .returns("`stored`, `rejected`, the first 10,000 `rejections`, the points that `replaced` stored values or "
                   "lost to `edited` or `deleted` ones, "
                   "and the retention horizons in `horizons` and `new_table_horizon`."),
      writes);
}

}  // namespace ringlet::http
