// Each call is a round trip for statements that are new, and one for all batches together.
#include "net/client/cql_uplink.h"

#include <algorithm>
#include <array>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/data/identifier.h"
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
constexpr size_t kRequestsAtOnce = 512;    // blocks or batches; the others wait for the next call
constexpr Duration kSchemaWithin = seconds(30);
// Most NATs keep an idle connection for five minutes or more. The probes cost 1.2 MB a month, or 4.9 MB at the shortest interval.
constexpr Duration kProbeAfterMost = seconds(220), kProbeAfterLeast = seconds(55), kDropRemembered = seconds(86400);
// Estimates for what no open socket can count.
constexpr uint64_t kClosingBytes = 200, kFailedHandshakeBytes = 3000;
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
  if (settings.user.starts_with("site/") && (error.code == Errc::unauthorized || error.code == Errc::bad_credentials)) {
    error.detail += " (if this lasts, get a new token with `ringlet site add --replace` on the hub)";
    return error;
  }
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

void answer_block(const CqlAnswer& response, const std::vector<UplinkBatch*>& batches) {
  Status whole = meaning_of(response);
  if (whole)
    whole = response.payload ? decode_block_answers(*response.payload, batches)
                             : fail(Errc::io, "the target sent an unexpected response to a column block");
  if (whole) return;
  for (UplinkBatch* batch : batches) batch->answer = whole;
}

}  // namespace

// Sites spread over the nodes of their hub.
CqlUplink::CqlUplink(Means means, const UplinkSettings& settings)
    : means_(std::move(means)), settings_(settings), probe_after_(kProbeAfterMost) {
  if (is_site_uplink(settings_) && !settings_.to.empty()) host_ = checksum32(settings_.site, 0) % settings_.to.size();
}

void CqlUplink::stop() {
  stopped_ = true;
  if (link_) link_->stop();
}

Task<Status> CqlUplink::send(std::vector<UplinkBatch>& batches, Instant deadline) {
  MUST(link_ != nullptr);
  Refusals refusals;
  // A site first declares each new table, which has its own time limit.
  const Duration within = deadline - means_.loop.clock().now();
  Status sent = co_await prepare(batches, within, refusals);
  if (sent) sent = co_await send_prepared(batches, means_.loop.clock().now() + within, refusals);
  const bool has_forgotten = std::ranges::any_of(batches, [this](const UplinkBatch& batch) {
    if (!batch.answer || *batch.answer) return false;
    // A hub's shard that has no plan calls a statement of a dropped table invalid. Only a new list of columns brings the table back.
    const Errc code = batch.answer->error().code;
    return code == Errc::unprepared || (is_site_uplink(settings_) && (code == Errc::invalid || code == Errc::config));
  });
  size_t prepared = 0;
  for (const auto& of_table : prepared_) prepared += of_table.second.size() + 1;
  if (has_forgotten || prepared > kPreparedMax) prepared_.clear();
  if (!sent && link_) hang_up();
  co_return sent;
}

void CqlUplink::close_link() {
  past_bytes_ = wire_bytes() + kClosingBytes;
  link_.reset();
}

// After the network has dropped an idle connection, the next one is probed twice as often.
void CqlUplink::forget_dead_link() {
  const CqlLink::State state = link_ ? link_->state() : CqlLink::State::open;
  if (state == CqlLink::State::open) return;
  close_link();
  const Instant now = means_.loop.clock().now();
  if (now > dropped_at_ + kDropRemembered) probe_after_ = kProbeAfterMost;
  if (state != CqlLink::State::dropped) return;
  dropped_at_ = now;
  probe_after_ = std::max(kProbeAfterLeast, Duration{probe_after_.nanos / 2});
}

void CqlUplink::hang_up() {
  close_link();
  host_ = (host_ + 1) % settings_.to.size();
}

// Tries each host once, and returns the first one's error. A rejected login says more than any other error, and an unknown name less.
Task<Status> CqlUplink::connect() {
  forget_dead_link();
  Status first;
  for (size_t tried = 0; !link_ && tried < settings_.to.size(); ++tried) {
    if (stopped_) co_return fail(Errc::cancelled, "the uplink is stopping");
    const Status connected = co_await connect_to(settings_.to[host_]);
    if (connected) break;
    if (!link_ && connected.error().code != Errc::io) past_bytes_ += kFailedHandshakeBytes;
    if (first || (first.error().code == Errc::not_found && connected.error().code != Errc::not_found) ||
        connected.error().code == Errc::bad_credentials)
      first = fail(with_remedy(connected.error(), settings_));
    hang_up();
  }
  co_return link_ ? Status{} : first;
}

Task<Status> CqlUplink::connect_to(const UplinkHost& host) {
  const Clock& clock = means_.loop.clock();
  const Instant deadline = clock.now() + kConnectWithin;
  CO_TRY(auto stream, co_await dial(host, deadline));
  CO_TRY(link_, co_await CqlLink::open(clock, std::move(stream), settings_.user, settings_.password, deadline));
  link_->keep_alive(probe_after_, means_.proxy.is_used_for(host.host));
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
  if (!link_) co_return fail(Errc::io, "the connection to the target is closed");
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

Task<Result<HubTable>> CqlUplink::declare(TableRef table) {
  return declare_columns(*this, std::move(table), means_.loop.clock().now() + kSchemaWithin);
}

Task<Status> CqlUplink::check(TableRef table) {
  if (is_site_uplink(settings_)) {
    CO_TRY(const HubTable there, co_await declare(table));
    co_return there.refusal.empty() ? Status{} : fail(Errc::config, there.refusal);
  }
  MUST(link_ != nullptr);
  std::vector<UplinkBatch> probes(1);
  probes.front().statements = probe_statements(*table);
  probes.front().table = table;
  prepared_.clear();  // the table may have changed since
  Refusals refusals;
  if (const Status asked = co_await prepare(probes, kSchemaWithin, refusals); !asked) {
    hang_up();
    co_return asked;
  }
  const std::string* const refused = first_unprepared(probes.front());
  if (refused == nullptr) co_return co_await check_permission(probes.front());
  Error error = refusals.at({table->id, *refused});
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
Task<Status> CqlUplink::check_permission(const UplinkBatch& probes) {
  const cassandra::Statement& insert = probes.statements.front();
  Bytes request;
  append_execute(0, prepared_[probes.table->id].at(insert.text), insert.values, {.consistency = settings_.consistency},
                 request);
  CO_TRY(const CqlAnswer answer, co_await ask(std::move(request), means_.loop.clock().now() + kSchemaWithin));
  const auto* error = std::get_if<CqlError>(&answer.body);
  if (error == nullptr || error->code != kCqlUnauthorized) co_return Status{};
  co_return fail(Errc::unauthorized, kTargetReports + error->message);
}

Task<Result<std::vector<TargetColumn>>> CqlUplink::columns(TableRef table) {
  if (is_site_uplink(settings_)) {
    const Result<HubTable> there = co_await declare(table);
    if (!there && link_ && blame_for(there.error()) == Blame::table) co_return std::vector<TargetColumn>{};
    CO_TRY_STATUS(there);
    refusal_ = there->refusal;
    co_return there->columns_of(*table);
  }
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
  if (is_site_uplink(settings_)) co_return fail(Errc::config, refusal_);
  CO_TRY(const CqlAnswer answer, co_await query(std::move(statement)));
  co_return meaning_of(answer);
}

// The keyspace is only created if it is missing, because a role that may create tables may not be allowed to create keyspaces.
Task<Status> CqlUplink::create(TableRef table) {
  if (is_site_uplink(settings_)) {
    CO_TRY_STATUS(co_await declare(table));
    co_return Status{};
  }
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
    // Only Ringlet accepts this. Any other target gets the next statement, which also reports a lasting error.
    if (others == rows_of(peers).size())
      CO_TRY_STATUS(co_await query("CREATE KEYSPACE IF NOT EXISTS " + quote_if_needed(table->keyspace) +
                                   " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 'auto'}"));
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
Task<Status> CqlUplink::prepare(const std::vector<UplinkBatch>& batches, Duration within, Refusals& refusals) {
  if (prepared_.empty()) hub_names_.clear();
  std::map<Refusals::key_type, std::pair<const cassandra::Statement*, TableRef>> texts;
  for (const UplinkBatch& batch : batches)
    for (const cassandra::Statement& statement : batch.statements)
      if (!prepared_[batch.table->id].contains(statement.text))
        texts.try_emplace({batch.table->id, statement.text}, &statement, batch.table);
  if (texts.empty()) co_return Status{};
  Bytes requests;
  int16_t stream = 0;
  TableRef declared;
  Result<HubTable> there;
  for (const auto& [key, first] : texts) {
    Result<std::string> text = key.second;
    if (is_site_uplink(settings_)) {
      if (std::exchange(declared, first.second) != first.second) there = co_await declare(declared);
      if (!link_) co_return fail(there.error());
      if (there) hub_names_[declared->id] = there->name;
      text = there ? there->translate(key.second, *declared) : fail(there.error());
    }
    if (text)
      append_prepare(stream++, *text, requests);
    else
      refusals.insert({key, text.error()});
  }
  std::vector<std::optional<CqlAnswer>> answers(static_cast<size_t>(stream));
  CO_TRY_STATUS(co_await link_->ask(requests, answers, means_.loop.clock().now() + within));
  auto answer = answers.begin();
  for (const auto& [key, first] : texts) {
    if (refusals.contains(key)) continue;
    const auto& [table, text] = key;
    const CqlAnswer& about = **answer++;
    if (const auto* prepared = std::get_if<CqlPrepared>(&about.body)) {
      if (const Status fits = check_types(*prepared, *first.first, first.second))
        prepared_[table][text] = prepared->id;
      else
        refusals.insert({key, fits.error()});
      continue;
    }
    const Status why = meaning_of(about);
    Error error = why ? Error{Errc::io, "the target did not prepare the statement", {}} : why.error();
    if (error.code == Errc::invalid) error = {Errc::config, kTargetReports + error.detail, {}};
    if (text.contains("scylla_timeuuid_list_index"))
      error.detail =
          "only Ringlet and ScyllaDB accept elements of non-frozen lists: limit the uplink to the other columns";
    refusals.insert({key, std::move(error)});
  }
  co_return Status{};
}

const std::string* CqlUplink::first_unprepared(const UplinkBatch& batch) {
  for (const cassandra::Statement& statement : batch.statements)
    if (!prepared_[batch.table->id].contains(statement.text)) return &statement.text;
  return nullptr;
}

void CqlUplink::append_block(int16_t stream, const WriteBlockBuilder& block, std::span<UplinkBatch* const> batches,
                             Bytes& out) const {
  const Table& table = *batches.front()->table;
  const auto renamed = hub_names_.find(table.id);
  const std::pair name(table.keyspace, renamed == hub_names_.end() ? table.name : renamed->second);
  const Bytes mark = takes_progress() ? mark_of(batches, settings_) : Bytes();
  append_call(stream, static_cast<uint8_t>(mark.empty() ? CallKind::blocks : CallKind::marked_blocks),
              mark + block.finish(settings_.consistency, name), out);
}

// A batch that is too large for a block travels as a BATCH message.
std::vector<CqlUplink::Request> CqlUplink::make_requests(std::vector<UplinkBatch>& batches, const Refusals& refusals,
                                                         Bytes& out) {
  std::vector<Request> requests;
  WriteBlockBuilder block;
  std::vector<UplinkBatch*> in_block;
  size_t begin = 0;
  const auto end_request = [&](Request request) {
    if (link_->compresses()) compress_request(out, begin);
    begin = out.size();
    requests.push_back(std::move(request));
  };
  const auto end_block = [&] {
    if (in_block.empty()) return;
    append_block(static_cast<int16_t>(requests.size()), std::exchange(block, {}), in_block, out);
    end_request({std::exchange(in_block, {}), true});
  };
  for (UplinkBatch& batch : batches) {
    if (const std::string* text = first_unprepared(batch)) {
      batch.answer = fail(refusals.at({batch.table->id, *text}));
      continue;
    }
    if (requests.size() >= kRequestsAtOnce) break;
    std::vector<BytesView> ids;
    ids.reserve(batch.statements.size());
    for (const cassandra::Statement& statement : batch.statements)
      ids.emplace_back(prepared_[batch.table->id].at(statement.text));
    if (!in_block.empty() && (in_block.front()->table->id != batch.table->id ||
                              (takes_progress() && in_block.front()->is_history != batch.is_history)))
      end_block();
    bool is_in_block = link_->offers_calls() && block.add(batch, ids);
    if (!is_in_block && !in_block.empty()) {
      end_block();
      is_in_block = block.add(batch, ids);
    }
    if (is_in_block) {
      in_block.push_back(&batch);
      continue;
    }
    std::vector<CqlBatchPart> parts(ids.size());
    for (size_t i = 0; i < ids.size(); ++i) parts[i] = {ids[i], batch.statements[i].values};
    append_unlogged_batch(static_cast<int16_t>(requests.size()), parts, settings_.consistency, out);
    end_request({{&batch}});
  }
  end_block();
  return requests;
}

Task<Status> CqlUplink::send_prepared(std::vector<UplinkBatch>& batches, Instant deadline, const Refusals& refusals) {
  Bytes bytes;
  const std::vector<Request> sent = make_requests(batches, refusals, bytes);
  if (sent.empty()) co_return Status{};
  std::vector<std::optional<CqlAnswer>> answers(sent.size());
  Status asked = co_await link_->ask(bytes, answers, deadline);
  for (size_t i = 0; i < sent.size(); ++i) {
    if (!answers[i]) continue;
    if (!sent[i].is_block) {
      UplinkBatch& batch = *sent[i].batches.front();
      if (Status meaning = meaning_of(*answers[i]); !meaning || !link_->offers_calls()) {
        batch.answer = std::move(meaning);
        continue;
      }
      bytes.clear();  // only a block's response says whether a Ringlet has kept the rows
      append_block(0, {}, sent[i].batches, bytes);
      answers[i].reset();
      if (asked) asked = co_await link_->ask(bytes, {&answers[i], 1}, deadline);
    }
    if (answers[i]) answer_block(*answers[i], sent[i].batches);
  }
  co_return asked;
}

}  // namespace ringlet::client
