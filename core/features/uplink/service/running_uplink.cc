// Loads the backlogs, and passes changes and questions to the shards.
#include "core/features/uplink/service/running_uplink.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "core/base/numbers.h"
#include "core/env/run_on.h"

namespace ringlet {
namespace {

constexpr uint64_t kDiskShare = 4;      // the default backlog takes at most this part of the disk
constexpr uint64_t kReceiptsShare = 8;  // and receipts this part of the backlog's limit

// Whether a sender can go on with the new settings: these members are read each time they are needed.
bool keeps_sender(UplinkSettings before, const UplinkSettings& after) {
  before.name = after.name;
  before.id = after.id;
  before.paused = after.paused;
  before.copies = after.copies;
  before.keep_bytes = after.keep_bytes;
  before.is_keep_bytes_explicit = after.is_keep_bytes_explicit;
  before.gather_seconds = after.gather_seconds;
  before.keep_seconds = after.keep_seconds;
  before.adds_columns = after.adds_columns;
  before.is_append_only = after.is_append_only;
  if (before.has_fleet_options()) before.bytes_per_month = after.bytes_per_month;  // its sender counts bytes
  return before == after;
}

// Adds the tables that a stored record still has a cursor for. Null if there are none.
UplinkSettingsRef with_omitted_tables(const UplinkSettings& settings, const std::vector<UplinkProgress>& progress) {
  UplinkSettings wider = settings;
  for (const UplinkProgress& of_shard : progress)
    for (const auto& [name, cursor] : of_shard.cursors) {
      const size_t dot = name.find('.');
      if (dot == std::string::npos || forwarding_of(wider, name)) continue;
      const std::string keyspace = name.substr(0, dot), table = name.substr(dot + 1);
      wider.tables.push_back({keyspace, table, {keyspace, table, {}}});
    }
  return wider == settings ? nullptr : std::make_shared<const UplinkSettings>(std::move(wider));
}

Task<void> run_sender(std::shared_ptr<UplinkSender> sender) { co_await sender->run(); }

// With none if the dialer is empty.
void replace_sender(RunningUplink::OnShard& one, UplinkFeed& feed, const UplinkDialer& dialer) {
  if (one.sender) std::exchange(one.sender, nullptr)->stop();
  if (!dialer) return;
  one.sender =
      std::make_shared<UplinkSender>(one.backlog, dialer(*one.backlog->account().settings, feed.here.shard.id));
  one.had_sender = true;
  feed.senders.spawn(run_sender(one.sender));
}

}  // namespace

Task<void> UplinkNode::on_each_shard(std::function<Task<void>(UplinkFeed&)> work) const {
  auto visit = [&](Shard& shard) { return work(*feeds[shard.id.raw]); };
  co_await shards.visit_all(visit);
}

RunningUplink::RunningUplink(UplinkNode& node, UplinkSettings first_settings, std::string store)
    : settings(std::make_shared<const UplinkSettings>(std::move(first_settings))),
      shared(std::make_shared<UplinkShared>(node.env, std::move(store))),
      node_(node),
      shards_(node.shards.count()) {}

Task<void> RunningUplink::visit(Visit work) {
  return node_.on_each_shard([this, work = std::move(work)](UplinkFeed& feed) -> Task<void> {
    OnShard& one = shards_[feed.here.shard.id.raw];
    if (const auto kept_alive = one.backlog) co_await work(one, feed);
  });
}

Task<Result<std::vector<std::shared_ptr<UplinkBacklog>>>> RunningUplink::load_backlogs() {
  const std::string& store = shared->store;
  std::vector<UplinkProgress> left;
  std::optional<uint16_t> shards_before;  // as the first record tells
  std::map<UplinkFileKey, UplinkFileProgress> recorded;
  for (uint16_t s = 0; s < shards_before.value_or(node_.shards.count()); ++s) {
    CO_TRY(const auto stored, co_await node_.local.setting(progress_setting(store, ShardId{s})));
    left.emplace_back();  // a shard that has stored nothing yet begins with the log
    if (!stored || stored->empty()) continue;
    CO_TRY(left.back(), decode_progress(*stored));
    if (!shards_before) shards_before = left.back().shard_count;
    recorded.merge(left.back().files);
  }
  std::vector<UplinkProgress> progress = spread_progress(std::move(left), node_.shards.count());
  if (!node_.is_started) replay_settings_ = with_omitted_tables(*settings, progress);
  const UplinkSettingsRef first = replay_settings_ ? replay_settings_ : settings;

  std::vector<std::string> damaged;
  const auto find_left = [&] { return find_left_files(node_.env.disk, store, damaged); };
  CO_TRY(std::vector<LeftFile> files, co_await run_on(node_.env.background, find_left));
  for (const std::string& why : damaged)
    node_.env.log.error("uplink", "a queue file of " + settings->name + " is unusable: " + why);
  for (LeftFile& file : files) {
    if (auto known = recorded.extract(file.file.key())) {
      file.file.owed = known.mapped();
      file.is_recorded = true;
    }
    if (const TableRef table = node_.catalog.schema()->table(file.file.table)) {
      file.keyspace = table->keyspace;
      file.table = table->name;
    }
  }
  RowSpan missing;
  for (const auto& [key, owed] : recorded) missing.add(owed.rows);
  if (missing.rows > 0) {
    progress.front().losses.add(missing);
    node_.env.log.warning("uplink", settings->name + " has lost " + counted(missing.rows, "row") +
                                        ": files of its queue are missing or unusable");
  }

  std::vector<std::shared_ptr<UplinkBacklog>> backlogs;
  backlogs.reserve(node_.shards.count());
  for (uint16_t s = 0; s < node_.shards.count(); ++s)
    backlogs.push_back(std::make_shared<UplinkBacklog>(node_.feeds[s]->here, shared, first, progress[s]));
  for (const LeftFile& file : files) {
    // The shard that has a file's rows in its table can send their range without reading the other shards.
    const uint64_t owner = file.shard_count == backlogs.size() ? file.shard : file.file.id.raw;
    backlogs[static_cast<size_t>(owner % backlogs.size())]->add(file);
  }
  for (const auto& [key, owed] : recorded) backlogs.front()->add_missing_file(owed.rows, key);
  co_return backlogs;
}

Task<void> RunningUplink::set_limits() {
  uint64_t bytes = settings->keep_bytes;
  const auto measure = [this] { return node_.env.disk.space(); };
  if (settings->has_default_keep_bytes())
    if (const auto space = co_await run_on(node_.env.background, measure); space && space->total_bytes > 0)
      bytes = std::min(bytes, space->total_bytes / kDiskShare);
  shared->keep_bytes = bytes;
  shared->receipts.limit(bytes / kReceiptsShare);
}

Task<Status> RunningUplink::attach() {
  CO_TRY(const auto backlogs, co_await load_backlogs());
  co_await set_limits();
  co_await node_.on_each_shard([&](UplinkFeed& feed) {
    OnShard& one = shards_[feed.here.shard.id.raw];
    MUST(!one.backlog);
    one.backlog = feed.backlogs.emplace_back(backlogs[feed.here.shard.id.raw]);
    if (node_.is_started) one.backlog->start();
    replace_sender(one, feed, node_.dialer);
    return feed.subscribe(*one.backlog->account().settings);
  });
  co_return Status{};
}

Task<void> RunningUplink::start() {
  if (replay_settings_) co_await apply(*settings);
  co_await visit([](OnShard& one, UplinkFeed&) -> Task<void> { co_return one.backlog->start(); });
}

Task<void> RunningUplink::redial() {
  return visit([this](OnShard& one, UplinkFeed& feed) -> Task<void> {
    if (one.had_sender && node_.dialer) one.backlog->change(one.backlog->account().settings, true);
    co_return replace_sender(one, feed, node_.dialer);
  });
}

Task<void> RunningUplink::apply(UplinkSettings changed) {
  const auto after = std::make_shared<const UplinkSettings>(std::move(changed));
  UplinkSettingsRef before = std::exchange(settings, after);
  if (replay_settings_) before = std::exchange(replay_settings_, nullptr);
  const bool replaces_sender = !keeps_sender(*before, *after);
  if (replaces_sender) shared->accepted_tables = 0;
  co_await set_limits();
  co_await visit([&](OnShard& one, UplinkFeed& feed) -> Task<void> {
    one.backlog->change(after, replaces_sender);
    if (replaces_sender) {
      replace_sender(one, feed, node_.dialer);
      co_await feed.subscribe(*before);
      co_await feed.subscribe(*after);
    } else if (one.sender) {
      one.sender->retry_now();
    }
  });
}

Task<Status> RunningUplink::resend(uint64_t id, Duration ago, Instant asked) {
  if (settings->site.empty())
    co_return fail(Errc::invalid,
                   "the uplink " + settings->name + " has no site, so it does not record what it has sent");
  Status stored;
  co_await visit([&](OnShard& one, UplinkFeed& feed) -> Task<void> {
    if (one.backlog->account().progress.resend_id != id) {
      const int64_t waited = (node_.env.clock.now() - asked).nanos;
      one.backlog->resend(id, Duration{std::min(ago.nanos, INT64_MAX - waited) + waited});
      replace_sender(one, feed, node_.dialer);
    }
    if (stored && !one.backlog->is_resend_stored()) stored = co_await one.backlog->checkpoint();
  });
  co_return stored;
}

Task<void> RunningUplink::detach() {
  co_await visit([this](OnShard& one, UplinkFeed& feed) -> Task<void> {
    replace_sender(one, feed, {});
    const std::shared_ptr<UplinkBacklog> backlog = std::exchange(one.backlog, nullptr);
    std::erase(feed.backlogs, backlog);
    co_await feed.subscribe(*settings);
    co_await backlog->stop();
  });
  co_await shared->receipts.close();
}

Task<Result<UplinkAnswer>> RunningUplink::answer(UplinkQuestion question, NodeId asker, bool awaits_copy) {
  using Kind = UplinkQuestion::Kind;
  UplinkAnswer answer{.is_known = true};
  if (question.kind == Kind::settled) {
    const uint64_t resend_id = first_backlog() != nullptr ? first_backlog()->account().progress.resend_id : 0;
    for (uint64_t& hash : question.receipts.hashes) hash = receipt_for(node_.self, hash ^ resend_id);
    co_await shared->receipts.add(std::move(question.receipts.hashes), question.receipts.bounds);
    co_return answer;
  }
  bool has_table = false;
  Status done;
  const Visit ask = [&](OnShard& one, UplinkFeed&) -> Task<void> {
    const std::shared_ptr<UplinkBacklog> backlog = one.backlog;
    UplinkSender* const sender = one.sender.get();
    if (question.kind == Kind::receipts) {
      for (const TableBacklogRef& table : backlog->tables()) {
        if (table->wanted().name() != question.table) continue;
        has_table = true;
        answer.status.add(sender != nullptr ? sender->replica_status(*table) : table->replica_status(false));
        answer.status.is_failing |= sender == nullptr;
      }
    } else if (question.kind == Kind::report) {
      UplinkReport report = backlog->report();
      report.is_checked = report.is_checked && sender != nullptr && !awaits_copy;
      if (sender != nullptr) sender->add_to(report);
      if (!backlog->account().settings->paused) backlog->account().stall.add_to(report, node_.env.clock.now());
      answer.report.add(report);
    } else if (question.kind == Kind::noted) {
      backlog->account().forget_losses();
      if (done) done = co_await backlog->checkpoint();
    } else if (sender != nullptr) {
      if (question.kind == Kind::refused) answer.text += sender->failing_rows();
      if (question.kind == Kind::skip) sender->skip_failing_rows();
      if (question.kind == Kind::retry) sender->retry_now();
    }
  };
  co_await visit(ask);
  CO_TRY_STATUS(done);

  const std::string& store = shared->store;
  if (question.kind == Kind::receipts) {
    answer.status.is_copying |= awaits_copy;
    if (awaits_copy || !has_table) answer.status.floor = Timestamp{INT64_MIN};
    answer.found = co_await shared->receipts.find(std::move(question.receipts), asker);
  } else if (question.kind == Kind::refused) {
    const auto read = [&] { return read_refused(node_.env.disk, store); };
    CO_TRY(const Bytes rows, co_await run_on(node_.env.background, read));
    answer.text.insert(0, rows);
  } else if (question.kind == Kind::noted) {
    const auto remove_rows = [&] { return remove_refused(node_.env.disk, store); };
    CO_TRY_STATUS(co_await run_on(node_.env.background, remove_rows));
  }
  co_return answer;
}

}  // namespace ringlet
