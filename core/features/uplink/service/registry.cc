// Every step compares what runs with what should, so an interrupted one can be repeated.
#include "core/features/uplink/service/registry.h"

#include <algorithm>
#include <set>

#include "core/env/run_on.h"
#include "core/features/uplink/service/migration.h"

namespace ringlet {

Task<UplinkLock> lock_for_scope(Semaphore& semaphore) {
  co_await semaphore.acquire();
  co_return UplinkLock(&semaphore, [](Semaphore* held) { held->release(); });
}

Result<RunningUplinkRef> UplinkRegistry::find(const std::string& name) const {
  for (const RunningUplinkRef& uplink : all_)
    if (uplink->settings->name == name) return uplink;
  return fail(Errc::not_found, "there is no uplink " + name);
}

RunningUplinkRef UplinkRegistry::find(uint64_t id) const {
  const auto found = std::ranges::find(all_, id, [](const RunningUplinkRef& one) { return one->settings->id; });
  return found == all_.end() || id == 0 ? nullptr : *found;
}

std::vector<UplinkSettings> UplinkRegistry::entries() const {
  std::vector<UplinkSettings> all;
  for (const auto& [name, bytes] : entries_under(*node_.catalog.entries(), kUplinkEntryPrefix))
    if (auto entry = decode_uplink_entry(bytes)) all.push_back(*std::move(entry));
  return all;
}

UplinkSettings UplinkRegistry::entry_for(const RunningUplink& local, const std::vector<UplinkSettings>& entries) const {
  std::set<uint64_t> taken;
  for (const RunningUplinkRef& uplink : all_) taken.insert(uplink->settings->id);
  return migrated_entry(*local.settings, entries, taken);
}

Task<Status> UplinkRegistry::open() {
  CO_TRY(const auto stored_marks, co_await node_.local.setting(kUplinkMarksSetting));
  CO_TRY(const auto stored_local, co_await node_.local.setting(kUplinksSetting));
  saved_marks_ = stored_marks.value_or(encode_marks({}));
  saved_local_ = stored_local.value_or(Bytes()).empty() ? encode_uplinks({}) : *stored_local;
  CO_TRY(const std::vector<UplinkMark> marks, decode_marks(saved_marks_));
  CO_TRY(std::vector<UplinkSettings> of_node, decode_uplinks(saved_local_));
  for (const auto& [name, bytes] : entries_under(*node_.catalog.entries(), kUplinkEntryPrefix))
    if (const auto entry = decode_uplink_entry(bytes); !entry)
      node_.env.log.error("uplink", "the uplink " + name + " cannot run: " + entry.error().detail);

  const std::vector<UplinkSettings> of_ring = entries();
  for (const UplinkMark& mark : marks) {
    const auto entry = std::ranges::find(of_ring, mark.id, &UplinkSettings::id);
    if (entry == of_ring.end())
      orphans_.push_back(mark);
    else
      all_.emplace_back(std::make_shared<RunningUplink>(node_, *entry, mark.store))->copies = mark.copies;
  }
  for (UplinkSettings& settings : of_node) {
    if (std::ranges::count(marks, settings.name, &UplinkMark::store) > 0) continue;  // it has migrated
    note_key_names(settings, *node_.catalog.schema());
    all_.push_back(std::make_shared<RunningUplink>(node_, settings, settings.name));
  }
  for (const RunningUplinkRef& uplink : all_) CO_TRY_STATUS(co_await uplink->attach());
  std::ignore = co_await follow_catalog();  // start() tries again
  co_return Status{};
}

// Goes on after an error: an uplink must see the writes even when the disk is too full to note that it exists.
Task<Status> UplinkRegistry::follow_catalog() {
  const UplinkLock held = co_await lock();
  Status status;
  const auto note = [&status](Status done) {
    if (status) status = std::move(done);
  };
  if (RingRef ring = co_await node_.catalog.ring(); ring != node_.ring) {
    node_.ring = std::move(ring);
    co_await node_.on_each_shard([this](UplinkFeed& feed) -> Task<void> { co_return feed.here.ring.set(node_.ring); });
  }
  const std::vector<UplinkSettings> of_ring = entries();
  std::set<uint64_t> awaited;  // entries that an uplink of this node will become, once they have its limits
  for (const RunningUplinkRef& uplink : std::vector(all_)) {
    const UplinkSettingsRef before = uplink->settings;
    const UplinkSettings wanted = before->id == 0 ? entry_for(*uplink, of_ring) : *before;
    const auto entry = std::ranges::find(of_ring, wanted.id, &UplinkSettings::id);
    if (before->id == 0 && (entry == of_ring.end() || *entry != wanted)) {
      awaited.insert(wanted.id);
    } else if (entry == of_ring.end()) {
      orphans_.push_back({before->id, uplink->shared->store});
      std::erase(all_, uplink);
      co_await uplink->detach();
    } else if (*entry != *before) {
      if (before->id == 0) uplink->copies = 0;
      co_await uplink->apply(*entry);
    }
  }
  if (!orphans_.empty()) note(co_await save());
  while (status && !orphans_.empty()) {
    note(co_await erase_store(orphans_.back().store));
    if (status) orphans_.pop_back();
  }
  note(co_await save());
  for (const UplinkSettings& entry : of_ring) {
    if (find(entry.id) || awaited.contains(entry.id)) continue;
    const auto has_name = [&entry](const RunningUplinkRef& other) { return other->shared->store == entry.name; };
    const bool is_taken = !status || std::ranges::any_of(all_, has_name);
    const auto uplink = std::make_shared<RunningUplink>(
        node_, entry, is_taken ? entry.name + "." + std::to_string(entry.id) : entry.name);
    const Status attached = co_await uplink->attach();
    if (attached)
      all_.push_back(uplink);
    else
      node_.env.log.error("uplink",
                          "the uplink " + entry.name + " cannot start and will be retried: " + attached.error().detail);
    note(attached);
  }
  note(co_await save());
  co_return status;
}

// The marks come first: until the node's own record is gone, a mark says that it has migrated.
Task<Status> UplinkRegistry::save() {
  std::vector<UplinkMark> marks = orphans_;
  std::vector<UplinkSettings> of_node;
  for (const RunningUplinkRef& uplink : all_) {
    if (uplink->settings->id == 0)
      of_node.push_back(*uplink->settings);
    else
      marks.push_back({uplink->settings->id, uplink->shared->store, uplink->copies});
  }
  if (Bytes bytes = encode_marks(marks); bytes != saved_marks_) {
    CO_TRY_STATUS(co_await node_.local.set_setting(kUplinkMarksSetting, bytes));
    saved_marks_ = std::move(bytes);
  }
  if (Bytes bytes = encode_uplinks(of_node); bytes != saved_local_) {
    CO_TRY_STATUS(co_await node_.local.set_setting(kUplinksSetting, bytes));
    saved_local_ = std::move(bytes);
  }
  co_return Status{};
}

// The files go first, because their space may be needed for the rest.
Task<Status> UplinkRegistry::erase_store(std::string store) {
  const auto remove_folder = [&] { return remove_uplink_folder(node_.env.disk, store); };
  CO_TRY_STATUS(co_await run_on(node_.env.background, remove_folder));
  for (uint16_t s = 0; s < node_.shards.count(); ++s)
    CO_TRY_STATUS(co_await node_.local.set_setting(progress_setting(store, ShardId{s}), {}));
  co_return Status{};
}

Task<Status> UplinkRegistry::add_local(UplinkSettings settings) {
  const auto uplink = std::make_shared<RunningUplink>(node_, settings, settings.name);
  CO_TRY_STATUS(co_await uplink->attach());
  all_.push_back(uplink);
  const Status saved = co_await save();
  if (saved) co_return saved;
  all_.pop_back();
  co_await uplink->detach();
  co_return saved;
}

Task<Status> UplinkRegistry::remove_local(RunningUplinkRef uplink) {
  std::erase(all_, uplink);
  if (const Status saved = co_await save(); !saved) {
    all_.push_back(uplink);
    co_return saved;
  }
  co_await uplink->detach();
  co_return co_await erase_store(uplink->shared->store);
}

}  // namespace ringlet
