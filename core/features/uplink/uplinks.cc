// Assembles the service, starts and stops it, and passes each request to its part.
#include "core/features/uplink/uplinks.h"

#include <algorithm>
#include <map>

#include "core/base/numbers.h"
#include "core/env/run_on.h"
#include "core/features/uplink/service/editor.h"
#include "core/features/uplink/service/target_check.h"

namespace ringlet {
namespace {

constexpr size_t kBufferBytesLeast = 64U << 10, kBufferBytesMost = 1U << 20;  // of each uplink in each shard
constexpr Duration kRetryWorkAfter = seconds(5);

ProgressRequest hub_request_in(const UplinkShared& shared) {
  return {.wait_seconds = shared.hub_waits_seconds, .check_seconds = shared.hub_checks_seconds};
}

}  // namespace

struct Uplinks::Parts {
  UplinkNode node;
  PeriodicTask& background;
  UplinkRegistry registry{node};
  UplinkCopier copier{node, registry};
  UplinkPeers peers{node, registry, copier};
  UplinkEditor editor{node, registry, peers, background};
  TargetCheck target_check{node};
};

Uplinks::Uplinks(Env& env, LocalStore& local, Catalog& catalog, Shards& shards, RetentionHolds& holds,
                 const NodeId& self, size_t memory_bytes)
    : holds_(holds),
      background_(env.clock, PeriodicTask::kOnDemand, [this] { return work_in_background(); }),
      parts_(new Parts{{env, local, catalog, shards, self}, background_}) {
  const size_t buffer_bytes = std::clamp(memory_bytes / 256, kBufferBytesLeast, kBufferBytesMost);
  for (uint16_t s = 0; s < shards.count(); ++s)
    parts_->node.feeds.push_back(std::make_unique<UplinkFeed>(
        UplinkShard{env, local, catalog, shards, shards[ShardId{s}], shards.count(), buffer_bytes, self}));
  parts_->node.feeds.front()->on_restore = [this](std::string table, Bytes mark) {
    parts_->copier.note_restore(std::move(table), std::move(mark));
    background_.wake();
  };
  holds_.add(*this);
}

Uplinks::~Uplinks() { holds_.remove(*this); }

Timestamp Uplinks::needed_from(const TableId& table) const {
  Timestamp oldest = kNothingNeeded;
  const TableRef definition = parts_->node.shards[ShardId{0}].schema->table(table);
  if (!definition) return oldest;
  for (const RunningUplinkRef& uplink : parts_->registry.all()) {
    const size_t entry = entry_index(*uplink->settings, definition->keyspace, definition->name);
    if (entry >= std::min(uplink->settings->tables.size(), kUplinkTablesMax)) continue;
    for (const auto& of_shard : uplink->shared->needed_from)
      oldest = std::min(oldest, Timestamp{of_shard[entry].timestamp});
  }
  return oldest;
}

// --- start and stop -----------------------------------------------------------------------------------------------------

Task<Status> Uplinks::open() {
  CO_TRY_STATUS(co_await parts_->registry.open());
  co_return co_await parts_->copier.find_restores();
}

Task<Status> Uplinks::start() {
  const UplinkLock held = co_await parts_->registry.lock();
  for (const RunningUplinkRef& uplink : parts_->registry.all()) co_await uplink->start();
  parts_->node.is_started = true;
  background_.start(PeriodicTask::FirstRun::now);
  co_return Status{};
}

Task<void> Uplinks::begin(UplinkDialer dialer) {
  const UplinkLock held = co_await parts_->registry.lock();
  parts_->node.dialer = parts_->node.is_stopping ? UplinkDialer() : std::move(dialer);
  for (const RunningUplinkRef& uplink : parts_->registry.all()) co_await uplink->redial();
}

Task<void> Uplinks::stop() {
  parts_->node.is_stopping = true;
  background_.stop();
  parts_->target_check.stop();
  co_await begin({});
}

Task<Status> Uplinks::join() {
  co_await background_.join();
  const UplinkLock held = co_await parts_->registry.lock();
  parts_->node.is_started = false;
  co_await parts_->node.on_each_shard([](UplinkFeed& feed) -> Task<void> {
    co_await feed.senders.join();
    for (const auto& backlog : feed.backlogs) co_await backlog->stop();
  });
  co_return Status{};
}

Task<Status> Uplinks::store() {
  Status stored;
  co_await parts_->node.on_each_shard([&stored](UplinkFeed& feed) -> Task<void> {
    for (const auto& backlog : feed.backlogs)
      if (Status done = co_await backlog->checkpoint(); stored) stored = std::move(done);
  });
  co_return stored;
}

Task<void> Uplinks::table_made(Shard& shard, TableRef table) {
  UplinkFeed& feed = *parts_->node.feeds[shard.id.raw];
  if (feed.adopt(*table)) std::ignore = co_await set_change_feed(shard.engine, table->id, &feed);
}

Task<void> Uplinks::on_catalog_change(const CatalogState& before, const CatalogState& after) {
  const auto follow = [](UplinkFeed& feed) -> Task<void> {
    for (const auto& backlog : feed.backlogs) backlog->follow_schema();
    co_return;
  };
  if (!parts_->registry.all().empty()) co_await parts_->node.on_each_shard(follow);
  if (before.entries == after.entries && before.ring == after.ring && before.format == after.format) co_return;
  std::ignore = co_await parts_->registry.follow_catalog();
  background_.wake();  // which also tries again what has failed
}

Task<void> Uplinks::work_in_background() {
  Status done = co_await parts_->registry.follow_catalog();
  if (done) done = co_await parts_->copier.queue_copies();
  const Status migrated = co_await parts_->editor.migrate();
  if (!done || !migrated) background_.run_by(parts_->node.env.clock.now() + kRetryWorkAfter);
}

// --- requests -----------------------------------------------------------------------------------------------------------

Task<Result<Uplinks::Added>> Uplinks::add(UplinkSettings settings) { return parts_->editor.add(std::move(settings)); }
Task<Status> Uplinks::remove(std::string name) { return parts_->editor.remove(std::move(name)); }
Task<Result<std::vector<Uplinks::Line>>> Uplinks::report() { return parts_->peers.report(); }
Task<Result<std::vector<Uplinks::Line>>> Uplinks::ring_report() { return parts_->peers.ring_report(); }
Task<Bytes> Uplinks::answer(PeerRequest request) { return parts_->peers.answer(std::move(request)); }

Task<Status> Uplinks::change(std::string name, Edit edit) {
  return parts_->editor.change(std::move(name), std::move(edit));
}

Task<Status> Uplinks::forget_losses(std::string name) {
  return parts_->peers.tell_all(std::move(name), UplinkQuestion::Kind::noted);
}

Task<Status> Uplinks::skip(std::string name) {
  return parts_->peers.tell_all(std::move(name), UplinkQuestion::Kind::skip);
}

Task<Result<Bytes>> Uplinks::refused(std::string name) {
  return parts_->peers.ask_all(std::move(name), UplinkQuestion::Kind::refused);
}

Task<void> Uplinks::before_copy(NodeId to, const std::vector<Mutation>& mutations) {
  return parts_->peers.before_copy(to, mutations);
}

Task<Status> Uplinks::pause(std::string name, bool paused) {
  Edit edit = [paused](UplinkSettings& settings) {
    settings.paused = paused;
    return Status{};
  };
  CO_TRY_STATUS(co_await change(name, edit));
  co_return paused ? Status{} : co_await parts_->peers.tell_all(name, UplinkQuestion::Kind::retry);
}

Task<Status> Uplinks::copy(std::string name) {
  Edit edit = [](UplinkSettings& settings) {
    ++settings.copies;
    return Status{};
  };
  CO_TRY_STATUS(co_await change(std::move(name), edit));
  const Status queued = co_await parts_->copier.queue_copies();
  if (!queued) background_.wake();
  co_return queued;
}

Task<Status> Uplinks::resend(std::string name, uint64_t id, Duration ago) {
  const Instant asked = parts_->node.env.clock.now();
  CO_TRY(const RunningUplinkRef uplink, parts_->registry.find(name));
  const UplinkLock held = co_await parts_->registry.lock();
  co_return co_await uplink->resend(id, ago, asked);
}

void Uplinks::count_bytes(const std::string& name, uint64_t bytes) {
  if (const auto uplink = parts_->registry.find(name))
    if (UplinkBacklog* const first = (*uplink)->first_backlog()) first->account().count_wire_bytes(bytes);
}

// An uplink that sends in rounds is woken only for a new delay or loss, because its modem should sleep.
void Uplinks::pass_on(const MakeUpstream& make) {
  for (const RunningUplinkRef& uplink : parts_->registry.all()) {
    if (uplink->settings->site.empty()) continue;
    UplinkShared& shared = *uplink->shared;
    ProgressRequest hub = hub_request_in(shared);
    if (!shared.has_hub_answered) hub.wait_seconds = UINT32_MAX;  // its rules may be waiting for any origin
    Upstream upstream = make(*uplink->settings, hub);
    const std::pair news(upstream.digest() + (upstream.is_known ? 1 : 0),
                         uplink->settings->every_seconds == 0 ? upstream.live_ms : 0);
    shared.upstream.add(parts_->node.env.clock.now(), std::move(upstream));
    if (UplinkBacklog* const first = uplink->first_backlog();
        first && std::exchange(shared.last_upstream, news) != news)
      first->account().wake_sender();
  }
}

std::vector<ProgressRequest> Uplinks::hub_requests() const {
  std::vector<ProgressRequest> all;
  for (const RunningUplinkRef& uplink : parts_->registry.all())
    if (!uplink->settings->site.empty()) all.push_back(hub_request_in(*uplink->shared));
  return all;
}

bool Uplinks::take_report_request(const std::string& name) {
  const auto uplink = parts_->registry.find(name);
  return uplink && (*uplink)->shared->hub_wants_report.exchange(false);
}

std::optional<SiteProgress> Uplinks::progress(const std::string& name) const {
  const auto uplink = parts_->registry.find(name);
  UplinkBacklog* const first = uplink ? (*uplink)->first_backlog() : nullptr;
  return first != nullptr ? measure_progress(first->account()) : std::nullopt;
}

Task<Result<std::vector<Uplinks::TableCheck>>> Uplinks::check(std::string name, bool creates) {
  std::ignore = co_await parts_->registry.follow_catalog();  // another node may have just changed the tables
  CO_TRY(const RunningUplinkRef uplink, parts_->registry.find(name));
  CO_TRY(std::vector<TableCheck> checks, co_await parts_->target_check.check(uplink, creates));
  std::ignore = co_await parts_->peers.tell_all(name, UplinkQuestion::Kind::retry);
  co_return checks;
}

const char* Uplinks::Line::state() const {
  const char* const state = report.state(settings->paused);
  return settings->every_seconds > 0 && report.is_checked && std::string_view(state) == "sending" ? "collecting"
                                                                                                  : state;
}

Task<Result<std::vector<UplinkOfNode>>> Uplinks::for_views() {
  const auto ask = [&] { return report(); };
  CO_TRY(const auto lines, co_await run_on(*parts_->node.env.shards.front(), ask));
  std::vector<UplinkOfNode> all;
  for (const Line& line : lines) {
    const UplinkReport& of = line.report;
    std::map<std::string, std::string> tables;
    for (const UplinkTable& table : line.settings->tables) tables[table.name()] = table.name_there();
    all.push_back({line.settings->name, line.state(), of.trouble, of.host_id, std::move(tables), of.waiting_rows,
                   of.waiting_bytes, of.oldest, of.sent_rows, of.refused_rows, of.losses.rows});
  }
  co_return all;
}

void Uplinks::erase_forwarded(std::vector<TableRef>& tables) const {
  for (const RunningUplinkRef& uplink : parts_->registry.all()) {
    if (uplink->settings->paused || uplink->shared->is_unconfirmed) continue;
    std::erase_if(tables, [&](const TableRef& table) {
      return forwarding_of(*uplink->settings, table->keyspace, table->name).has_value();
    });
  }
}

// Streaming hands over the rows that the tables still hold. The backlog's files may hold more, such as rows that retention has removed.
Task<Status> Uplinks::check_can_leave(std::string which) {
  const RingRef ring = parts_->node.ring;
  const auto own = ring ? ring->find(parts_->node.self) : std::nullopt;
  if (!which.empty() && which != to_string(parts_->node.self) && !(own && ring->node(*own).address == which))
    co_return Status{};
  CO_TRY(const std::vector<Line> lines, co_await report());
  for (const Line& line : lines) {
    const UplinkReport& of = line.report;
    if (const uint64_t missing = of.losses.rows + of.refused_rows; missing > 0)
      co_return fail(Errc::invalid, "the uplink " + line.settings->name + " did not deliver " +
                                        counted(missing, "row") +
                                        " of this node, and the record of that would leave with it: read `ringlet "
                                        "uplink` and run `ringlet uplink noted " +
                                        line.settings->name + "`, or add --accept-data-loss");
    if (of.waiting_rows == 0 || (of.waiting_files == 0 && of.trouble.empty() && !line.settings->paused)) continue;
    co_return fail(Errc::invalid, "the uplink " + line.settings->name + " has " + counted(of.waiting_rows, "row") +
                                      " waiting on this node, and some may never be sent if it leaves: wait until "
                                      "`ringlet uplink` shows no backlog, or add --accept-data-loss");
  }
  co_return Status{};
}

}  // namespace ringlet
