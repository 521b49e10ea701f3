// Makes, changes and ends uplinks on every shard.
#include "core/uplink/uplinks.h"

#include <algorithm>

#include "core/env/remove_tree.h"
#include "core/env/run_on.h"

namespace ringlet {

using Visit = std::function<Task<void>(Shard&)>;  // one type for all: each would bring its own code
static constexpr size_t kNearBytesLeast = 64u << 10, kNearBytesMost = 1u << 20;  // of each uplink in each shard

// The uplinks in one shard, as the feed of its tables.
class Uplinks::OfShard final : public ChangeFeed {
 public:
  struct One {
    std::unique_ptr<UplinkSender> sender;
    std::unique_ptr<TaskGroup> running;
  };
  std::vector<One> all;

  bool wants(const Table& table) const {
    return std::ranges::any_of(all, [&](const One& one) { return one.sender->lane_of(table) != nullptr; });
  }
  void begin(One& one, const UplinkDialer& dialer, ShardId shard) {
    one.running->spawn(one.sender->run(dialer(one.sender->settings(), shard)));
  }
  Task<void> end(One& one) {
    one.sender->stop();
    return one.running->join();
  }

  void written(const TableRef& table, BytesView mutation, LogPosition end) override {
    for (const One& one : all)
      if (UplinkLane* lane = one.sender->lane_of(*table)) {
        lane->written(table, mutation, end);
        one.sender->wake();
      }
  }
  std::vector<std::string> begin_flush(const TableRef& table) override {
    std::vector<std::string> folders;
    for (const One& one : all)
      if (UplinkLane* lane = one.sender->lane_of(*table); lane != nullptr && lane->begin_flush())
        folders.push_back(uplink_table_folder(one.sender->settings().name, table->id));
    return folders;
  }
  void flushed(const TableRef& table, const SstableReader& file) override {
    for (const One& one : all)
      if (UplinkLane* lane = one.sender->lane_of(*table)) {
        lane->flushed(waiting_file(table->id, file));
        one.sender->wake();
      }
  }
};

Uplinks::Uplinks(Env& env, LocalStore& local, Shards& shards, size_t memory_bytes)
    : env_(env),
      local_(local),
      shards_(shards),
      near_bytes_(std::clamp(memory_bytes / 256, kNearBytesLeast, kNearBytesMost)) {
  for (uint16_t s = 0; s < shards.count(); ++s) of_shards_.push_back(std::make_unique<OfShard>());
}

Uplinks::~Uplinks() = default;

const char* Uplinks::Line::state() const {
  if (settings->paused) return "paused";
  if (!report.trouble.empty()) return "waiting";
  return report.waiting_rows == 0 && report.is_complete ? "up to date" : "sending";
}

// --- start and stop -----------------------------------------------------------------------------------------------------

Task<Status> Uplinks::open(SchemaRef schema) {
  CO_TRY(const auto stored, co_await local_.setting(kUplinksSetting));
  if (!stored || stored->empty()) co_return Status{};
  CO_TRY(const auto settings, decode_uplinks(*stored));
  for (const UplinkSettings& one : settings) {
    all_.push_back(std::make_shared<const UplinkSettings>(one));
    CO_TRY(auto senders, co_await make_senders(all_.back()));
    for (uint16_t s = 0; s < shards_.count(); ++s)  // no shard runs yet
      CO_TRY_STATUS(co_await give_to_shard(shards_[ShardId{s}], std::move(senders[s]), *schema));
  }
  co_return Status{};
}

Task<Result<std::vector<std::unique_ptr<UplinkSender>>>> Uplinks::make_senders(SettingsRef settings) {
  std::vector<UplinkProgress> left;
  std::optional<uint16_t> shards_before;  // as the first record tells
  for (uint16_t s = 0; s < shards_before.value_or(shards_.count()); ++s) {
    CO_TRY(const auto stored, co_await local_.setting(progress_setting(settings->name, ShardId{s})));
    left.emplace_back();  // a shard that has stored nothing yet begins with the log
    if (!stored || stored->empty()) continue;
    CO_TRY(left.back(), decode_progress(*stored));
    if (!shards_before) shards_before = left.back().shard_count;
  }
  const std::vector<UplinkProgress> progress = spread_progress(std::move(left), shards_.count());
  std::vector<std::unique_ptr<UplinkSender>> senders;
  for (uint16_t s = 0; s < shards_.count(); ++s)
    senders.push_back(std::make_unique<UplinkSender>(
        UplinkSender::Parts{env_, local_, shards_[ShardId{s}].engine, ShardId{s}, shards_.count(), near_bytes_},
        settings, progress[s]));
  std::vector<std::string> damaged;
  const auto find_left = [&] { return find_left_files(env_.disk, settings->name, damaged); };
  const auto files = co_await run_on(env_.background, find_left);
  for (const std::string& why : damaged)
    env_.log.error("uplink", "a queue file of " + settings->name + " is unusable: " + why);
  CO_TRY_STATUS(files ? Status{} : fail(files.error()));
  for (const LeftFile& file : *files) senders[file.file.id.raw % senders.size()]->add(file);
  co_return senders;
}

// On that shard, or before it runs.
Task<Status> Uplinks::give_to_shard(Shard& shard, std::unique_ptr<UplinkSender> sender, const Schema& schema) {
  OfShard& here = *of_shards_[shard.id.raw];
  const SettingsRef settings = find(sender->settings().name);
  here.all.push_back({std::move(sender), std::make_unique<TaskGroup>()});
  for (const UplinkTable& wanted : settings->tables)
    if (const TableRef table = schema.table(wanted.keyspace, wanted.table))
      CO_TRY_STATUS(co_await set_change_feed(shard.engine, table->id, &here));
  co_return Status{};
}

Task<void> Uplinks::begin(UplinkDialer dialer) {
  dialer_ = std::move(dialer);
  Visit start = [this](Shard& shard) -> Task<void> {
    for (OfShard::One& one : of_shards_[shard.id.raw]->all) of_shards_[shard.id.raw]->begin(one, dialer_, shard.id);
    co_return;
  };
  co_await shards_.visit_all(start);
}

Task<void> Uplinks::stop() {
  co_await one_at_a_time_.acquire();
  Visit end = [this](Shard& shard) -> Task<void> {
    for (OfShard::One& one : of_shards_[shard.id.raw]->all) co_await of_shards_[shard.id.raw]->end(one);
  };
  co_await shards_.visit_all(end);
  dialer_ = {};
  one_at_a_time_.release();
}

Task<Status> Uplinks::store() {
  Status stored;
  for (const auto& here : of_shards_)
    for (const OfShard::One& one : here->all)
      if (Status done = co_await one.sender->store(); !done && stored) stored = std::move(done);
  co_return stored;
}

Task<void> Uplinks::table_made(Shard& shard, TableRef table) {
  OfShard& here = *of_shards_[shard.id.raw];
  if (here.wants(*table)) (void)co_await set_change_feed(shard.engine, table->id, &here);
}

// --- changes ------------------------------------------------------------------------------------------------------------

Uplinks::SettingsRef Uplinks::find(const std::string& name) const {
  const auto found = std::ranges::find(all_, name, [](const SettingsRef& one) { return one->name; });
  return found == all_.end() ? nullptr : *found;
}

Task<Status> Uplinks::remember(std::vector<SettingsRef> all) {
  std::vector<UplinkSettings> settings;
  for (const SettingsRef& one : all) settings.push_back(*one);
  CO_TRY_STATUS(co_await local_.set_setting(kUplinksSetting, encode_uplinks(settings)));
  all_ = std::move(all);
  co_return Status{};
}

static bool is_plain_name(const std::string& name) {
  const auto plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
  };
  return !name.empty() && name.size() <= 48 && std::ranges::all_of(name, plain);
}

static Status check(const UplinkSettings& settings, const Schema& schema) {
  if (!is_plain_name(settings.name))
    return fail(Errc::invalid, "an uplink name may contain only letters, digits, - and _, and at most 48 characters");
  if (settings.to.empty()) return fail(Errc::invalid, "an uplink needs an address to send to");
  if (settings.tables.empty() || settings.tables.size() > kUplinkTablesMax)
    return fail(Errc::invalid, "an uplink must have 1 to " + std::to_string(kUplinkTablesMax) + " tables");
  for (const UplinkTable& wanted : settings.tables) {
    const TableRef table = schema.table(wanted.keyspace, wanted.table);
    if (!table) return fail(Errc::invalid, "there is no table " + wanted.name());
    TRY_STATUS(check_route(*table, wanted.route));
  }
  return {};
}

Task<Status> Uplinks::add(UplinkSettings settings, SchemaRef schema) {
  co_await one_at_a_time_.acquire();
  const Status added = co_await add_here(std::move(settings), std::move(schema));
  one_at_a_time_.release();
  co_return added;
}

Task<Status> Uplinks::add_here(UplinkSettings settings, SchemaRef schema) {
  CO_TRY_STATUS(check(settings, *schema));
  if (find(settings.name)) co_return fail(Errc::already_exists, "the uplink " + settings.name + " already exists");
  if (all_.size() >= kUplinksMax)
    co_return fail(Errc::invalid,
                   "a node can have at most " + std::to_string(kUplinksMax) + " uplinks: remove one first");
  std::vector<SettingsRef> all = all_;
  all.push_back(std::make_shared<const UplinkSettings>(std::move(settings)));
  const SettingsRef made = all.back();
  CO_TRY_STATUS(co_await remember(std::move(all)));
  CO_TRY(auto senders, co_await make_senders(made));
  Status given;
  Visit give = [&](Shard& shard) -> Task<void> {
    const Status done = co_await give_to_shard(shard, std::move(senders[shard.id.raw]), *schema);
    if (!done && given) given = done;
    OfShard& here = *of_shards_[shard.id.raw];
    if (dialer_) here.begin(here.all.back(), dialer_, shard.id);
  };
  co_await shards_.visit_all(give);
  co_return given;
}

Task<Status> Uplinks::change(std::string name, std::function<void(UplinkSettings&)> how) {
  std::vector<SettingsRef> all = all_;
  const auto old = std::ranges::find(all, name, [](const SettingsRef& one) { return one->name; });
  if (old == all.end()) co_return fail(Errc::not_found, "there is no uplink " + name);
  UplinkSettings settings = **old;
  how(settings);
  const auto changed = std::make_shared<const UplinkSettings>(std::move(settings));
  *old = changed;
  CO_TRY_STATUS(co_await remember(std::move(all)));
  Visit tell = [&](Shard& shard) -> Task<void> {
    for (OfShard::One& one : of_shards_[shard.id.raw]->all)
      if (one.sender->settings().name == name) one.sender->change(changed);
    co_return;
  };
  co_await shards_.visit_all(tell);
  co_return Status{};
}

Task<Status> Uplinks::pause(std::string name, bool paused) {
  co_await one_at_a_time_.acquire();
  auto how = [paused](UplinkSettings& settings) { settings.paused = paused; };
  const Status changed = co_await change(std::move(name), how);
  one_at_a_time_.release();
  co_return changed;
}

Task<Status> Uplinks::remove(std::string name) {
  co_await one_at_a_time_.acquire();
  const Status removed = co_await remove_here(std::move(name));
  one_at_a_time_.release();
  co_return removed;
}

Task<Status> Uplinks::remove_here(std::string name) {
  const SettingsRef gone = find(name);
  if (!gone) co_return fail(Errc::not_found, "there is no uplink " + name);
  std::vector<SettingsRef> all = all_;
  std::erase(all, gone);
  CO_TRY_STATUS(co_await remember(std::move(all)));
  Visit end = [&](Shard& shard) -> Task<void> {
    OfShard& here = *of_shards_[shard.id.raw];
    const auto at =
        std::ranges::find(here.all, name, [](const OfShard::One& one) { return one.sender->settings().name; });
    if (at == here.all.end()) co_return;
    OfShard::One one = std::move(*at);
    here.all.erase(at);
    for (const UplinkTable& wanted : gone->tables)
      if (const TableRef table = shard.schema->table(wanted.keyspace, wanted.table); table && !here.wants(*table))
        (void)co_await set_change_feed(shard.engine, table->id, nullptr);
    co_await here.end(one);
  };
  co_await shards_.visit_all(end);
  for (uint16_t s = 0; s < shards_.count(); ++s)
    CO_TRY_STATUS(co_await local_.set_setting(progress_setting(name, ShardId{s}), {}));
  const auto remove_folder = [&] { return remove_uplink_folder(env_.disk, name); };
  co_return co_await run_on(env_.background, remove_folder);
}

Task<Status> Uplinks::copy(std::string name) {
  co_await one_at_a_time_.acquire();
  const SettingsRef settings = find(name);
  Status copied = settings ? Status{} : fail(Errc::not_found, "there is no uplink " + name);
  Visit link = [&](Shard& shard) -> Task<void> {
    for (OfShard::One& one : of_shards_[shard.id.raw]->all)
      for (const UplinkTable& wanted : settings->tables) {
        const TableRef table = shard.schema->table(wanted.keyspace, wanted.table);
        if (one.sender->settings().name != name || !table || !copied) continue;
        shard.engine.keep_names();
        copied = co_await copy_table(shard, *one.sender, table);
        shard.engine.let_names_go();
      }
  };
  if (copied) co_await shards_.visit_all(link);
  one_at_a_time_.release();
  co_return copied;
}

// A file of several shards is the business of one.
Task<Status> Uplinks::copy_table(Shard& shard, UplinkSender& sender, TableRef table) {
  CO_TRY(const auto files, co_await shard.engine.flushed_files(table->id));
  Status copied;
  std::vector<UplinkLane::WaitingFile> links;
  co_await env_.background.hop();
  for (const ManifestFile& file : files) {
    if (file.shard_count != shards_.count() && file.id.raw % shards_.count() != shard.id.raw) continue;
    auto linked = copy_file(env_.disk, sender.settings().name, table->id, file.id);
    if (linked)
      links.push_back(*linked);
    else if (copied)
      copied = fail(linked.error());
  }
  co_await shard.executor.hop();
  for (const UplinkLane::WaitingFile& file : links) sender.add({file, table->keyspace, table->name});
  sender.wake();
  co_return copied;
}

Task<Status> Uplinks::forget_losses(std::string name) {
  if (!find(name)) co_return fail(Errc::not_found, "there is no uplink " + name);
  Status stored;
  Visit forget = [&](Shard& shard) -> Task<void> {
    for (OfShard::One& one : of_shards_[shard.id.raw]->all) {
      if (one.sender->settings().name != name || !stored) continue;
      one.sender->forget_losses();
      stored = co_await one.sender->store();
    }
  };
  co_await one_at_a_time_.acquire();  // remove() takes senders away
  co_await shards_.visit_all(forget);
  one_at_a_time_.release();
  CO_TRY_STATUS(stored);
  const auto remove_rows = [&] { return remove_refused(env_.disk, name); };
  co_return co_await run_on(env_.background, remove_rows);
}

Task<Result<Bytes>> Uplinks::refused(std::string name) {
  if (!find(name)) co_return fail(Errc::not_found, "there is no uplink " + name);
  const auto read = [&] { return read_refused(env_.disk, name); };
  co_return co_await run_on(env_.background, read);
}

Task<Result<std::vector<Uplinks::Line>>> Uplinks::report() {
  std::vector<Line> lines;
  for (const SettingsRef& one : all_) lines.push_back({one, {}});
  Visit ask = [&](Shard& shard) -> Task<void> {
    for (const OfShard::One& one : of_shards_[shard.id.raw]->all)
      for (Line& line : lines)
        if (line.settings->name == one.sender->settings().name) line.report.add(one.sender->report());
    co_return;
  };
  co_await shards_.visit_all(ask);
  co_return lines;
}

Task<Result<std::vector<UplinkOfNode>>> Uplinks::for_views() {
  const auto ask = [&] { return report(); };
  const auto lines = co_await run_on(*env_.shards.front(), ask);
  if (!lines) co_return fail(lines.error());
  std::vector<UplinkOfNode> all;
  for (const Line& line : *lines) {
    const UplinkReport& of = line.report;
    std::map<std::string, std::string> tables;
    for (const UplinkTable& table : line.settings->tables) tables[table.name()] = table.name_there();
    all.push_back({line.settings->name, line.state(), of.trouble, of.host_id, std::move(tables), of.waiting_rows,
                   of.waiting_bytes, of.oldest, of.sent_rows, of.refused_rows, of.losses.rows});
  }
  co_return all;
}

}  // namespace ringlet
