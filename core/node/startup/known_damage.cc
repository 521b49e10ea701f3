// Looks at what the shards know of damaged files, and stores it where it has changed.
#include "core/node/startup/known_damage.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/fields.h"
#include "core/base/numbers.h"
#include "core/node/startup/known_gaps.h"
#include "core/storage/write_journal.h"

namespace ringlet {
namespace {

constexpr Duration kLookEvery = seconds(10);
constexpr size_t kFilesTold = 3;  // of those that one scrub found damaged
constexpr const char *kFiles = "damaged-files", *kLosses = "start-losses";

void damaged_files_fields(Fields& f, DamagedFiles& files) { f.until_end(files); }

void losses_fields(Fields& f, std::vector<DataLoss>& losses) {
  f.until_end(losses, [&f](DataLoss& loss) {
    f.choice(loss.kind, DataLoss::Kind::scrub);
    f(loss.at);
    if (loss.kind == DataLoss::Kind::scrub) f(loss.table);
    f(loss.what);
  });
}

// The items before a fault still count.
template <class T>
T readable_items(BytesView bytes, void (*fields)(Fields&, T&)) {
  T items;
  ByteReader in(bytes);
  decode_fields(in, fields, items);
  return items;
}

// Unlike the list of losses, the mark is never cleared.
Task<void> change_loss_mark(Env& env, LocalStore& local) {
  const auto before = co_await local.setting(kLossMarkSetting);
  const uint64_t mark = hash64(before ? before->value_or("") : "", static_cast<uint64_t>(env.clock.wall().raw));
  (void)co_await local.set_setting(kLossMarkSetting, std::to_string(mark));
}

}  // namespace

Bytes encode_damaged_files(const DamagedFiles& files) { return encode_record(files, damaged_files_fields); }
DamagedFiles decode_damaged_files(BytesView bytes) { return readable_items(bytes, damaged_files_fields); }
Bytes encode_losses(const std::vector<DataLoss>& losses) { return encode_record(losses, losses_fields); }
std::vector<DataLoss> decode_losses(BytesView bytes) { return readable_items(bytes, losses_fields); }

KnownDamage::KnownDamage(Env& env, LocalStore& local, KnownGaps& gaps)
    : PeriodicService(env.clock, kLookEvery, PeriodicTask::FirstRun::now), env_(env), local_(local), gaps_(gaps) {}

Task<Status> KnownDamage::load(Shards& shards) {
  shards_ = &shards;
  CO_TRY(const auto files, co_await local_.setting(kFiles));
  CO_TRY(const auto losses, co_await local_.setting(kLosses));
  if (losses) losses_ = decode_losses(*losses);
  if (!files) co_return Status{};
  for (const auto& [table, file] : decode_damaged_files(*files)) {
    bool remembered = false;
    for (uint16_t s = 0; s < shards.count(); ++s)
      remembered = shards[ShardId{s}].engine.remember_damage(table, file) || remembered;
    if (remembered) files_.insert({table, file});
  }
  co_return Status{};
}

Task<void> KnownDamage::add_losses(const LogReplayReport& log, const RebuildReport& rebuild) {
  const Timestamp now = env_.clock.wall();
  std::vector<DataLoss> found;
  if (!rebuild.why.empty()) found.push_back({DataLoss::Kind::rebuild, now, rebuild.why});
  if (!found.empty() || !log.holes.empty()) co_await change_loss_mark(env_, local_);
  if (!gaps_.covers_log_holes())
    for (const std::string& hole : log.holes) found.push_back({DataLoss::Kind::log_hole, now, hole});
  (void)co_await add(std::move(found));  // after a failure it is reported only in this run
}

Task<void> KnownDamage::add_scrub(TableId table, const std::vector<std::string>& damage) {
  if (damage.empty()) co_return;
  co_await change_loss_mark(env_, local_);
  if (co_await gaps_.has_other_replicas(table)) co_return;
  std::string what;
  for (size_t i = 0; i < std::min(damage.size(), kFilesTold); ++i)
    what +=
        (i == 0 ? "" : ", ") + damage[i].substr(0, damage[i].find(';'));  // how much is lost; then, where the file is
  if (damage.size() > kFilesTold) what += ", and more in " + counted(damage.size() - kFilesTold, "other file");
  (void)co_await add({{DataLoss::Kind::scrub, env_.clock.wall(), std::move(what), table}});
}

Task<Status> KnownDamage::add_doubt(DataLoss loss) {
  std::erase_if(losses_,
                [&loss](const DataLoss& known) { return known.table == loss.table && known.what == loss.what; });
  co_return co_await add({std::move(loss)});
}

Task<Status> KnownDamage::add(std::vector<DataLoss> found) {
  const size_t before = losses_.size();
  for (DataLoss& loss : found)
    if (losses_.size() < kDataLossesKept) losses_.push_back(std::move(loss));
  if (losses_.size() == before) co_return Status{};
  co_return co_await local_.set_setting(kLosses, encode_losses(losses_));
}

Task<void> KnownDamage::accept_losses() {
  if (losses_.empty()) co_return;
  if (co_await local_.set_setting(kLosses, {})) losses_.clear();
}

Task<void> KnownDamage::restored(TableId table) {
  co_await change_loss_mark(env_, local_);
  const auto of_table = [&table](const DataLoss& loss) {
    return loss.kind == DataLoss::Kind::scrub && loss.table == table;
  };
  if (std::erase_if(losses_, of_table) > 0) (void)co_await local_.set_setting(kLosses, encode_losses(losses_));
}

void KnownDamage::tell(const Schema& schema) const {
  std::map<TableId, uint64_t> counts;
  for (const auto& [table, file] : files_) ++counts[table];
  for (const auto& [id, count] : counts)
    if (const TableRef table = schema.table(id)) {
      const std::string name = table->keyspace + "." + table->name;
      env_.log.error("storage",
                     name + " has " + counted(count, "file") +
                         " that an earlier run found corrupt: reads of the corrupt parts fail; `ringlet scrub " + name +
                         "` recovers the readable rows");
    }
}

Task<void> KnownDamage::run() {
  DamagedFiles now;
  auto ask = [&now](Shard& shard) -> Task<Status> {
    for (const auto& [table, files] : shard.engine.damaged_files())
      for (const FileId file : files) now.insert({table, file});
    co_return Status{};
  };
  if (!co_await shards_->run_on_all(ask) || now == files_) co_return;
  if (!now.empty()) on_damaged_files_();
  co_await change_loss_mark(env_, local_);
  if (co_await local_.set_setting(kFiles, encode_damaged_files(now))) files_ = std::move(now);
}

Task<Status> KnownDamage::join() {
  co_await task().join();
  co_await run();
  co_return Status{};
}

}  // namespace ringlet
