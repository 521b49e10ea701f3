// Each call is a round trip for statements that are new, and one for all batches together.
#include "net/client/cql_uplink.h"

#include <algorithm>
#include <array>

#include "core/base/must.h"
#include "core/data/value.h"
#include "core/features/uplink/target_schema.h"
#include "net/client/circle.h"
#include "net/client/proxy_tunnel.h"
#include "net/client/type_match.h"
#include "net/transport/tcp.h"

namespace ringlet::client {
namespace {

constexpr Duration kConnectWithin = seconds(15);
constexpr Duration kSilence = seconds(8);  // a stop may have to wait for as long
constexpr size_t kPreparedMax = 1024;      // of a connection: then it begins anew
constexpr size_t kBatchesAtOnce = 512;     // the others wait for the next call
constexpr Duration kSchemaWithin = seconds(30);
constexpr const char* kTargetReports = "the target reports: ";

// What became of a batch, in the words of UplinkBatch::answer.
Status meaning_of(const CqlAnswer& answer) {
  const auto* error = std::get_if<CqlError>(&answer.body);
  if (error == nullptr) return {};
  const std::string why = kTargetReports + error->message;
  switch (error->code) {
    case kCqlInvalid:
    case kCqlSyntax:
      return fail(Errc::invalid, error->message);  // kept beside the rejected row
    case kCqlUnauthorized:
    case kCqlConfig:
      return fail(Errc::config, why);
    case kCqlUnprepared:
      return fail(Errc::unprepared, why);
    case kCqlOverloaded:
    case kCqlUnavailable:
    case kCqlBootstrapping:
      return fail(Errc::overloaded, why);
    case kCqlWriteTimeout:
      return fail(Errc::timeout, why);
    default:
      return fail(Errc::io, why);
  }
}

Result<Bytes> payload_of(CqlAnswer answer) {
  if (answer.payload) return *std::move(answer.payload);
  const auto* error = std::get_if<CqlError>(&answer.body);
  if (error == nullptr) return fail(Errc::protocol, "the target sent an unexpected response to a call");
  if (error->code == kCqlUnauthorized) return fail(Errc::unauthorized, error->message);
  if (error->code == kCqlBadCredentials) return fail(Errc::bad_credentials, error->message);
  return fail(error->code == kCqlReadTimeout ? Errc::timeout : meaning_of(answer).error().code, error->message);
}

// Names the flags that help.
Error with_remedy(Error error, const UplinkSettings& settings) {
  if (error.code == Errc::unauthorized)
    error.detail += settings.authority.empty()
                        ? " (name the target's CA with --to-ca, or a client certificate with --to-cert and --to-key)"
                        : " (check --to-ca, and --to-cert and --to-key if the target requires a client certificate)";
  if (error.code == Errc::bad_credentials) error.detail += " (check --to-user and --to-password-file)";
  return error;
}

std::string text_literal(const std::string& text) { return to_literal(*native_type(TypeKind::text), text); }

Status check_types(const CqlPrepared& there, const cassandra::Statement& statement, const TableRef& table) {
  const std::vector<TypeRef> here = marker_types(statement, table);
  for (size_t i = 0; i < here.size() && i < there.binds.size(); ++i)
    TRY_STATUS(check_type_there(there.binds[i].name, *here[i], *there.binds[i].type));
  return {};
}

}  // namespace

void CqlUplink::stop() {
  stopped_ = true;
  if (link_) link_->stop();
}

Task<Status> CqlUplink::send(std::vector<UplinkBatch>& batches, Instant deadline) {
  MUST(link_ != nullptr);
  Refusals refusals;
  Status sent = co_await prepare(batches, deadline, refusals);
  if (sent) sent = co_await send_prepared(batches, deadline, refusals);
  const bool has_forgotten = std::ranges::any_of(batches, [](const UplinkBatch& batch) {
    return batch.answer && !*batch.answer && batch.answer->error().code == Errc::unprepared;
  });
  if (has_forgotten || prepared_.size() > kPreparedMax) prepared_.clear();
  if (!sent) hang_up();
  co_return sent;
}

void CqlUplink::hang_up() {
  link_.reset();
  host_ = (host_ + 1) % settings_.to.size();
}

// Tries each host once, and returns the first one's error.
Task<Status> CqlUplink::connect() {
  Status first;
  for (size_t tried = 0; !link_ && tried < settings_.to.size(); ++tried) {
    if (stopped_) co_return fail(Errc::cancelled, "the uplink is stopping");
    const Status connected = co_await connect_to(settings_.to[host_]);
    if (connected) break;
    if (first) first = fail(with_remedy(connected.error(), settings_));
    hang_up();
  }
  co_return link_ ? Status{} : first;
}

Task<Status> CqlUplink::connect_to(const UplinkHost& host) {
  const Clock& clock = means_.loop.clock();
  const Instant deadline = clock.now() + kConnectWithin;
  CO_TRY(auto stream, co_await dial(host, deadline));
  CO_TRY(link_, co_await CqlLink::open(clock, std::move(stream), settings_.user, settings_.password, deadline));
  prepared_.clear();
  if (stopped_) link_->stop();
  co_return co_await look_for_circle(deadline);
}

Task<Result<CqlAnswer>> CqlUplink::query(std::string text) {
  Bytes request;
  append_query(0, text, {}, request);
  return ask(std::move(request), means_.loop.clock().now() + kSchemaWithin);
}

Task<Result<Bytes>> CqlUplink::call(CallKind kind, Bytes payload, Instant deadline) {
  MUST(link_ != nullptr);
  if (!link_->offers_calls()) {
    hang_up();  // only a new connection can show that this has changed
    co_return fail(Errc::config,
                   "the target is not a hub: it must run Ringlet 0.3 or later, after `ringlet ring finalize`");
  }
  Bytes request;
  append_call(0, static_cast<uint8_t>(kind), payload, request);
  if (link_->compresses()) compress_request(request, 0);
  CO_TRY(CqlAnswer answer, co_await ask(std::move(request), deadline));
  co_return payload_of(std::move(answer));
}

Task<Result<CqlAnswer>> CqlUplink::ask(Bytes request, Instant deadline) {
  MUST(link_ != nullptr);
  std::optional<CqlAnswer> answer;
  const Status asked = co_await link_->ask(request, {&answer, 1}, deadline);
  if (asked) co_return *std::move(answer);
  hang_up();
  co_return fail(asked.error());
}

Task<Status> CqlUplink::check(TableRef table) {
  MUST(link_ != nullptr);
  std::vector<UplinkBatch> probes(1);
  probes.front().statements = probe_statements(*table);
  probes.front().table = table;
  prepared_.clear();  // the table may have changed since
  Refusals refusals;
  if (const Status asked = co_await prepare(probes, means_.loop.clock().now() + kSchemaWithin, refusals); !asked) {
    hang_up();
    co_return asked;
  }
  const std::string* const refused = first_unprepared(probes.front());
  if (refused == nullptr) co_return co_await check_permission(probes.front().statements.front());
  Error error = refusals.at(*refused);
  if (error.code != Errc::config) co_return fail(error);
  if (refused->starts_with("DELETE")) co_return fail(Errc::config, "the primary key differs: " + error.detail);
  CO_TRY(const CqlAnswer listed,
         co_await query("SELECT table_name FROM system_schema.tables WHERE keyspace_name = " +
                        text_literal(table->keyspace) + " AND table_name = " + text_literal(table->name)));
  if (const auto* rows = std::get_if<CqlRows>(&listed.body); rows != nullptr && rows->rows.empty())
    error.code = Errc::not_found;
  co_return fail(error);
}

// A target authorizes a statement before it looks at the values. The key is null, so the INSERT is rejected either way and writes nothing.
Task<Status> CqlUplink::check_permission(const cassandra::Statement& insert) {
  Bytes request;
  append_execute(0, prepared_.at(insert.text), insert.values, {.consistency = settings_.consistency}, request);
  CO_TRY(const CqlAnswer answer, co_await ask(std::move(request), means_.loop.clock().now() + kSchemaWithin));
  const auto* error = std::get_if<CqlError>(&answer.body);
  if (error == nullptr || error->code != kCqlUnauthorized) co_return Status{};
  co_return fail(Errc::unauthorized, kTargetReports + error->message);
}

Task<Result<std::vector<TargetColumn>>> CqlUplink::columns(TableRef table) {
  CO_TRY(const CqlAnswer answer,
         co_await query("SELECT column_name, kind FROM system_schema.columns WHERE keyspace_name = " +
                        text_literal(table->keyspace) + " AND table_name = " + text_literal(table->name)));
  if (const Status listed = meaning_of(answer); !listed && listed.error().code == Errc::overloaded)
    co_return fail(listed.error());
  std::vector<TargetColumn> all;
  if (const auto* rows = std::get_if<CqlRows>(&answer.body))
    for (const CqlValues& row : rows->rows)
      if (row.size() == 2 && row[0]) all.push_back({*row[0], row[1] == "partition_key" || row[1] == "clustering"});
  co_return all;
}

Task<Status> CqlUplink::alter(std::string statement) {
  CO_TRY(const CqlAnswer answer, co_await query(std::move(statement)));
  co_return meaning_of(answer);
}

// The keyspace is only created if it is missing, because a role that may create tables may not be allowed to create keyspaces.
Task<Status> CqlUplink::create(TableRef table) {
  const auto rows_of = [](const CqlAnswer& answer) {
    const auto* rows = std::get_if<CqlRows>(&answer.body);
    return rows != nullptr ? rows->rows : std::vector<CqlValues>{};
  };
  std::vector<std::string> statements = create_table_statements(*table);
  CO_TRY(const CqlAnswer keyspace,
         co_await query("SELECT keyspace_name FROM system_schema.keyspaces WHERE keyspace_name = " +
                        text_literal(table->keyspace)));
  if (rows_of(keyspace).empty()) {
    CO_TRY(const CqlAnswer local, co_await query("SELECT data_center FROM system.local"));
    CO_TRY(const CqlAnswer peers, co_await query("SELECT data_center FROM system.peers"));
    const std::vector<CqlValues> own = rows_of(local);
    if (own.empty() || own.front().size() != 1)
      co_return fail(Errc::config, "it does not name its data center: create the keyspace there first");
    const auto others = static_cast<size_t>(std::ranges::count(rows_of(peers), own.front()));
    statements.insert(statements.begin(),
                      create_keyspace_statement(*table, own.front().front().value_or(""), others + 1));
  }
  for (const std::string& statement : statements) CO_TRY_STATUS(co_await alter(statement));
  co_return Status{};
}

Task<Status> CqlUplink::look_for_circle(Instant deadline) {
  Bytes questions;
  append_query(0, "SELECT host_id FROM system.local", {}, questions);
  append_query(1, "SELECT host_id FROM system.peers", {}, questions);
  append_query(2, "SELECT host_id, tables, name FROM system_views.uplinks", {}, questions);
  std::array<std::optional<CqlAnswer>, 3> answers;
  CO_TRY_STATUS(co_await link_->ask(questions, answers, deadline));
  TargetFacts target;
  for (const size_t of_ring : {0, 1})
    if (const auto* nodes = std::get_if<CqlRows>(&answers[of_ring]->body))
      for (const auto& row : nodes->rows)
        if (row.size() == 1 && row[0] && row[0]->size() == sizeof(Uuid))
          target.ring.push_back(uuid_from_bytes(*row[0]));
  if (auto* uplinks = std::get_if<CqlRows>(&answers[2]->body)) target.uplinks = std::move(*uplinks);
  CO_TRY_STATUS(refuse_circle(settings_, means_.host_id, target));
  if (!target.ring.empty()) target_id_ = target.ring.front();
  co_return Status{};
}

Task<Result<std::unique_ptr<Stream>>> CqlUplink::dial(const UplinkHost& host, Instant deadline) {
  const Proxy& proxy = means_.proxy;
  const bool is_proxied = proxy.is_used_for(host.host);
  co_await means_.names.hop();  // what blocks
  const auto addresses = means_.addresses(is_proxied ? proxy.host : host.host);
  const auto context = settings_.tls ? means_.trust(settings_) : std::shared_ptr<const TlsContext>();
  co_await means_.loop.hop();
  if (!addresses) co_return is_proxied ? proxy.failed(addresses.error()) : fail(addresses.error());
  if (!context) co_return fail(context.error());
  const std::string address = (*addresses)[dials_++ % addresses->size()];
  const Instant tunnel_by = means_.loop.clock().now() + kSilence;
  auto dialled = co_await tcp_connect(means_.loop, address, is_proxied ? proxy.port : host.port, kSilence);
  if (!dialled) co_return is_proxied ? proxy.failed(dialled.error()) : fail(dialled.error());
  std::unique_ptr<Stream> connected = *std::move(dialled);
  if (is_proxied)
    CO_TRY_STATUS(co_await open_tunnel(*connected, proxy, host.host, host.port, means_.loop.clock(), tunnel_by));
  if (!settings_.tls) co_return connected;
  co_return co_await begin_tls(std::move(connected), *context, host.host, means_.handshakes, scratch_,
                               means_.loop.clock(), deadline);
}

// A statement that the target cannot even prepare is of a table that it lacks, or that looks different there.
Task<Status> CqlUplink::prepare(const std::vector<UplinkBatch>& batches, Instant deadline, Refusals& refusals) {
  std::map<std::string, std::pair<const cassandra::Statement*, TableRef>> texts;
  for (const UplinkBatch& batch : batches)
    for (const cassandra::Statement& statement : batch.statements)
      if (!prepared_.contains(statement.text)) texts.try_emplace(statement.text, &statement, batch.table);
  if (texts.empty()) co_return Status{};
  Bytes requests;
  int16_t stream = 0;
  for (const auto& [text, first] : texts) append_prepare(stream++, text, requests);
  std::vector<std::optional<CqlAnswer>> answers(texts.size());
  CO_TRY_STATUS(co_await link_->ask(requests, answers, deadline));
  auto answer = answers.begin();
  for (const auto& [text, first] : texts) {
    const CqlAnswer& about = **answer++;
    if (const auto* prepared = std::get_if<CqlPrepared>(&about.body)) {
      if (const Status fits = check_types(*prepared, *first.first, first.second))
        prepared_[text] = prepared->id;
      else
        refusals.insert({text, fits.error()});
      continue;
    }
    const Status why = meaning_of(about);
    Error error = why ? Error{Errc::io, "the target did not prepare the statement", {}} : why.error();
    if (error.code == Errc::invalid) error = {Errc::config, kTargetReports + error.detail, {}};
    if (text.contains("scylla_timeuuid_list_index"))
      error.detail =
          "only Ringlet and ScyllaDB accept elements of non-frozen lists: limit the uplink to the other columns";
    refusals.insert({text, std::move(error)});
  }
  co_return Status{};
}

const std::string* CqlUplink::first_unprepared(const UplinkBatch& batch) const {
  for (const cassandra::Statement& statement : batch.statements)
    if (!prepared_.contains(statement.text)) return &statement.text;
  return nullptr;
}

Task<Status> CqlUplink::send_prepared(std::vector<UplinkBatch>& batches, Instant deadline, const Refusals& refusals) {
  std::vector<UplinkBatch*> sent;
  Bytes requests;
  for (UplinkBatch& batch : batches) {
    if (sent.size() == kBatchesAtOnce) break;
    if (const std::string* text = first_unprepared(batch)) {
      batch.answer = fail(refusals.at(*text));
      continue;
    }
    std::vector<CqlBatchPart> parts;
    for (const cassandra::Statement& statement : batch.statements)
      parts.push_back({prepared_.at(statement.text), statement.values});
    const size_t begin = requests.size();
    append_unlogged_batch(static_cast<int16_t>(sent.size()), parts, settings_.consistency, requests);
    if (link_->compresses()) compress_request(requests, begin);
    sent.push_back(&batch);
  }
  if (sent.empty()) co_return Status{};
  std::vector<std::optional<CqlAnswer>> answers(sent.size());
  Status asked = co_await link_->ask(requests, answers, deadline);
  for (size_t i = 0; i < sent.size(); ++i)
    if (answers[i]) sent[i]->answer = meaning_of(*answers[i]);
  co_return asked;
}

}  // namespace ringlet::client
