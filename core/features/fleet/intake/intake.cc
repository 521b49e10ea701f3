// Blocks run on the caller's shard. Lists of columns run on shard 0, where those that change the schema take turns.
#include "core/features/fleet/intake/intake.h"

#include "core/base/limits.h"
#include "core/base/utf8.h"
#include "core/catalog/sites/site_access.h"
#include "core/features/fleet/intake/delivery_records.h"
#include "core/features/fleet/intake/site_schema.h"
#include "core/features/fleet/intake/write_block.h"
#include "core/features/ingest/service/ingest.h"
#include "core/features/spec/reminders.h"
#include "core/node/calls.h"
#include "core/node/client_events.h"
#include "core/node/node.h"
#include "core/query/write_admission.h"
#include "core/replication/blocks/block_gatherer.h"
#include "core/series/series_option.h"

namespace ringlet {
namespace {

constexpr size_t kBytesPerCell = 96;  // of memory, until its batch is written
constexpr size_t kBatchesAtOnce = 128;
constexpr int64_t kTransitSecondsMax = 60;  // a larger difference is that of the clocks

Timestamp horizon_of(const Shard& shard, const Identity& who, const BlockTable& name) {
  const TableRef table = name ? shard.schema->table(name->first, name->second) : nullptr;
  return table && check_may_write(*shard.schema, who, *table) ? shard.horizons.current->of(table->id) : kNoTimestamp;
}

Task<Result<Bytes>> acknowledge(Node& node, const Call& call, const BlockTable& table,
                                const std::vector<Status>& answers, const StoreSerial& store_serial) {
  Result<HubSerial> serial;
  const auto is_written = [](const Status& answer) { return answer.has_value(); };
  if (call.client.identity.site && store_serial && (answers.empty() || std::ranges::any_of(answers, is_written))) {
    Executor& caller = *Executor::current();
    co_await node.env().shards.front()->hop();
    serial = co_await store_serial();
    co_await caller.hop();
  }
  if (!serial)
    co_return fail(Errc::overloaded, "the hub cannot record that the rows have arrived: " + serial.error().detail);
  co_return encode_block_answers(
      answers, {horizon_of(node.shards()[call.shard], call.client.identity, table), serial->first, serial->second});
}

Task<void> record_mark(Node& node, const Call& call, const BlockTable& name, std::optional<BlockMark> mark) {
  const SchemaRef schema = node.shards()[call.shard].schema;
  const Identity& who = call.client.identity;
  const TableRef table = who.site && name ? schema->table(name->first, name->second) : nullptr;
  if (!table || !check_may_write(*schema, who, *table)) co_return;
  Executor& caller = *Executor::current();
  co_await node.env().shards.front()->hop();
  co_await node.service<DeliveryRecords>().add_block(who.site->name, table->keyspace + '.' + table->name, mark);
  co_await caller.hop();
}

Task<Result<Bytes>> take_progress(Node& node, const Call& call) {
  const auto site = call.client.identity.site;
  if (!site) co_return fail(Errc::unauthorized, "only a site can send its progress");
  CO_TRY(const SiteProgress progress, decode_site_progress(call.payload));
  co_return encode_progress_request(co_await node.service<DeliveryRecords>().add_progress(site->name, progress));
}

class BlockRun {
 public:
  BlockRun(Node& node, const Call& call) : processor_(node.processor(call.shard)), call_(call) {}

  static Task<Result<Bytes>> answer(Node& node, const Call& call, bool is_marked, const StoreSerial& store_serial,
                                    const AdjustBlock& adjust) {
    BytesView block = call.payload;
    std::optional<BlockMark> mark;
    if (is_marked) {
      CO_TRY(mark, take_block_mark(block));
    }
    MemoryBudget* const budget = call.context.memory;
    MemoryShare memory(budget);
    while (budget != nullptr && !memory.grow_to(std::min(declared_cells(block) * kBytesPerCell, budget->bytes() / 4)))
      if (!co_await budget->freed().wait_until(call.context.deadline) || !call.context.check())
        co_return fail(Errc::overloaded, "there is no request memory for the column block: try again later");
    BlockRun run(node, call);
    CO_TRY_STATUS(decode_write_block(block, run.block_));
    if (adjust) CO_TRY_STATUS(co_await adjust(call, run.block_));
    co_await record_mark(node, call, run.block_.table, mark);
    run.answers_.resize(run.block_.batches.size());
    BlockGatherer readings(node.coordinator(call.shard), static_cast<Consistency>(run.block_.consistency),
                           call.context);
    TaskGroup writers;
    for (size_t i = 0; i < kBatchesAtOnce && run.next_ < run.answers_.size(); ++i)
      writers.spawn(run.write_batches(readings));
    co_await writers.join();
    co_await readings.join();
    co_return co_await acknowledge(node, call, run.block_.table, run.answers_, store_serial);
  }

 private:
  Task<void> write_batches(BlockGatherer& readings) {
    while (next_ < answers_.size()) {
      const size_t index = next_++;
      co_await Executor::current()->yield_after_turn();
      BatchRequest request = take_request(index);
      request.blocks = &readings;
      if (auto done = co_await processor_.batch(request, call_.client, call_.context); !done)
        answers_[index] = fail(std::move(done).error());
    }
  }

  // A TTL loses the seconds that the block has taken, so that a cell expires at the same second at both ends.
  BatchRequest take_request(size_t index) {
    BatchRequest request{BatchRequest::Kind::unlogged};
    request.options.consistency = static_cast<Consistency>(block_.consistency);
    const int64_t now = to_seconds(call_.context.clock.wall()).raw, sent = block_.sent_at.raw;
    const bool is_timed = sent != 0 && sent >= now - kTransitSecondsMax && sent <= now + kTransitSecondsMax;
    if (is_timed) request.options.now_in_seconds = now;
    for (WriteBlock::Statement& statement : block_.batches[index]) {
      if (is_timed && statement.ttl != 0) shorten(statement.values[statement.ttl - 1].bytes, now - sent);
      request.statements.push_back({statement.id, true, std::move(statement.values)});
    }
    return request;
  }

  void shorten(BytesView& ttl, int64_t by) {
    const int64_t left = ByteReader(ttl).big<int32_t>();
    if (by == 0 || ttl.size() != sizeof(int32_t) || left <= 1) return;
    Bytes& shorter = block_.numbers.emplace_back();
    ByteWriter(shorter).big(static_cast<int32_t>(std::clamp<int64_t>(left - by, 1, kTtlSecondsMax)));
    ttl = shorter;
  }

  QueryProcessor& processor_;
  const Call& call_;
  WriteBlock block_;
  std::vector<Status> answers_;
  size_t next_ = 0;
};

class ColumnLists {
 public:
  explicit ColumnLists(Node& node) : node_(node) {}

  // A call that waits holds nothing but its payload, and plans again when it is woken.
  Task<Result<Bytes>> answer(const Call& call) {
    for (;;) {
      CO_TRY_STATUS(call.context.check());
      if (Result<Step> step = plan(call); !step) {
        co_return fail(std::move(step).error());
      } else if (step->new_keyspace.empty() && step->plan.command.changes.empty()) {
        co_await note_unmerged(*step, call.client.identity.site->name);
        co_return encode_hub_table(step->plan.table);
      } else if (!std::exchange(is_changing_, true)) {
        const Status changed = co_await change(*std::move(step), call.client.identity);
        is_changing_ = false;
        changed_.notify_all();
        if (!changed && changed.error().code != Errc::schema_conflict) co_return fail(changed.error());
      }
      while (is_changing_)
        if (!co_await changed_.wait_until(call.context.deadline))
          co_return fail(Errc::overloaded, "other sites are changing the hub's schema: try again later");
    }
  }

 private:
  struct Step {
    std::string new_keyspace;  // it comes first
    SiteSchemaPlan plan;
    std::string table;  // as the site names it, with its keyspace
  };

  // A failure must not keep the rows out. The site's next list repeats the attempt.
  Task<void> note_unmerged(const Step& step, const std::string& site) {
    const std::string subject = printable("Site " + site + ", table " + step.table);
    const std::vector<Reminder> known = reminders_in(*node_.catalog().entries(), kSitesUnmerged);
    const bool is_known = std::ranges::count(known, subject, &Reminder::subject) != 0;
    if (!is_known && !step.plan.unmerged.empty())
      std::ignore = co_await add_reminders(node_.catalog(), kSitesUnmerged, {{subject, printable(step.plan.unmerged)}});
    if (is_known && step.plan.unmerged.empty())
      std::ignore = co_await remove_reminders(node_.catalog(), kSitesUnmerged,
                                              [&subject](const Reminder& one) { return one.subject == subject; });
  }

  Result<Step> plan(const Call& call) {
    const Identity& who = call.client.identity;
    if (!who.site) return fail(Errc::unauthorized, "only a site can send a list of columns: use CREATE TABLE");
    TRY(ColumnList list, decode_column_list(call.payload));
    Shard& home = node_.shards()[ShardId{0}];
    TRY_STATUS(authorize_site(*home.schema, *who.site, {SiteRequest::Action::use_keyspace, list.keyspace}));
    if (!home.schema->keyspace(list.keyspace) && !list.keyspace.empty()) return Step{list.keyspace};
    if (!rng_) rng_ = node_.env().rng.stream("site tables");
    const SchemaPlanning planning{{},    {},      home.stamps,
                                  *rng_, kNobody, node_.admission(home.id).author(*home.schema, who).guardrails};
    if (node_.catalog().format() < FormatVersion{series::kSeriesOptionFormat}) list.series.reset();
    if (node_.catalog().format() < FormatVersion{series::kMeterOptionFormat}) list.meters.reset();
    std::string table = list.keyspace + "." + list.table;
    TRY(SiteSchemaPlan planned,
        plan_site_schema(std::move(list), home.schema, who.site->name, planning, node_.info().memory_bytes));
    return Step{{}, std::move(planned), std::move(table)};
  }

  Task<Status> change(Step step, const Identity& who) {
    const ingest::Writer hub{.identity = {kNodeItself, who.name}};
    if (!step.new_keyspace.empty()) {
      Status created = co_await node_.service<ingest::Ingest>().create_keyspace(step.new_keyspace, hub);
      if (!created && ingest::is_permanent(created.error())) created.error().code = Errc::config;
      co_return created;
    }
    CO_TRY_STATUS(co_await node_.catalog().propose(std::move(step.plan.command)));
    announce(step.plan, who.site->name);
    co_return Status{};
  }

  void announce(const SiteSchemaPlan& plan, const std::string& site) {
    for (const SchemaChange& event : plan.events) node_.client_events().announce(event);
    const SchemaChange& last = plan.events.back();
    std::string text =
        (last.change == "CREATED" ? "created " : "changed ") + last.keyspace + "." + last.name + " for site " + site;
    for (const auto& [own, here] : plan.table.renamed)
      if (!here.empty() && text.size() < 1000)
        text.append("; its column ").append(own).append(" is stored as ").append(here);
    node_.env().log.info("hub", printable(text));
  }

  Node& node_;
  std::unique_ptr<Rng> rng_;
  bool is_changing_ = false;
  Event changed_;
};

}  // namespace

void serve_intake(Node& node, StoreSerial store_serial, AdjustBlock adjust) {
  node.add_service(std::make_unique<DeliveryRecords>(node));
  for (const bool is_marked : {false, true})
    node.calls().handle(
        is_marked ? CallKind::marked_blocks : CallKind::blocks,
        [&node, is_marked, store_serial, adjust](const Call& call) {
          return BlockRun::answer(node, call, is_marked, store_serial, adjust);
        },
        Calls::RunsOn::callers_shard);
  node.calls().handle(CallKind::progress, [&node](const Call& call) { return take_progress(node, call); });
  node.calls().handle(CallKind::columns,
                      [lists = std::make_shared<ColumnLists>(node)](const Call& call) { return lists->answer(call); });
}

std::optional<Finding> find_sites_unmerged(Node& node) {
  std::vector<std::string> cases;
  for (const Reminder& one : reminders_in(*node.catalog().entries(), kSitesUnmerged))
    cases.push_back(one.subject + ": " + one.text);
  if (cases.empty()) return {};
  return Finding{.title = "Queries, roll-ups and alerts miss the readings of some sites.",
                 .means = in_a_row(cases) + ".",
                 .todo =
                     "Give the site's table the key and types of the hub's, or another name. Then run `ringlet status "
                     "--dismiss sites_unmerged`.",
                 .is_local = false,
                 .is_dismissible = true};
}

}  // namespace ringlet
