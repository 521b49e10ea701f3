// A ring's uplink changes in the catalog, and the registry follows it.
#include "core/features/uplink/service/editor.h"

#include <algorithm>

#include "core/features/uplink/service/migration.h"
#include "core/features/uplink/service/settings_check.h"

namespace ringlet {
namespace {

constexpr int kProposalsMax = 16;  // each conflict means that another change has succeeded

Result<Uplinks::Added> compare_with_existing(const UplinkSettings& existing, UplinkSettings wanted) {
  if (existing.site != wanted.site)
    return fail(Errc::already_exists,
                "the uplink " + wanted.name +
                    " already exists with another --site: change it with `ringlet uplink set`, or choose another name");
  if (!has_same_destination(existing, wanted))
    return fail(Errc::already_exists,
                "the uplink " + wanted.name +
                    " already exists with another target or other tables: change it with `ringlet uplink set " +
                    wanted.name + "`, or choose another name");
  wanted.to = existing.to;
  wanted.tables = existing.tables;
  wanted.id = existing.id;
  wanted.paused = existing.paused;
  wanted.copies = existing.copies;
  wanted.adds_columns = existing.adds_columns;
  wanted.is_keep_bytes_explicit = existing.is_keep_bytes_explicit;
  return wanted == existing ? Uplinks::Added::exists : Uplinks::Added::exists_with_other_settings;
}

Status check_room_for_one_more(size_t uplinks) {
  if (uplinks < kUplinksMax) return {};
  return fail(Errc::invalid, "there can be at most " + std::to_string(kUplinksMax) + " uplinks: remove one first");
}

uint64_t new_uplink_id(Env& env) { return load_big<uint64_t>(env.rng.secret(sizeof(uint64_t)).data()) | 1; }

}  // namespace

// `plan` returns the entry as it shall be, or nullopt to remove it.
Task<Status> UplinkEditor::propose(std::string name, Plan plan) {
  for (int attempt = 1;; ++attempt) {
    const std::vector<UplinkSettings> of_ring = registry_.entries();
    CO_TRY(const std::optional<UplinkSettings> entry, plan(of_ring));
    if (entry && std::ranges::count(of_ring, *entry) > 0) break;
    SetEntry change{std::string(kUplinkEntryPrefix) + (entry ? entry->name : name), std::nullopt};
    if (entry) change.value = encode_uplink_entry(*entry);
    CatalogCommand command{node_.catalog.schema()->version, {}};
    command.changes.emplace_back(std::move(change));
    const auto done = co_await node_.catalog.propose(std::move(command));
    if (done) break;
    if (done.error().code != Errc::schema_conflict || attempt == kProposalsMax) co_return fail(done.error());
  }
  co_return co_await registry_.follow_catalog();
}

// A node that has the catalog's change may not run it yet, for example while it links a copy. It answers a retry once it does.
Task<Status> UplinkEditor::propose_to_all(std::string name, Plan plan) {
  CO_TRY_STATUS(co_await propose(name, std::move(plan)));
  std::ignore = co_await peers_.tell_all(std::move(name), UplinkQuestion::Kind::retry);
  co_return Status{};
}

Task<Status> UplinkEditor::migrate() {
  const UplinkLock turn = co_await lock_for_scope(turn_);
  if (node_.catalog.format() < kRingUplinksFormat) co_return Status{};
  for (const RunningUplinkRef& uplink : std::vector(registry_.all())) {
    const UplinkSettingsRef before = uplink->settings;
    if (before->id != 0 || node_.is_stopping) continue;
    Plan plan = [&](const std::vector<UplinkSettings>& of_ring) -> Result<std::optional<UplinkSettings>> {
      if (uplink->settings->id != 0) return *uplink->settings;  // another node's entry has arrived meanwhile
      UplinkSettings entry = registry_.entry_for(*uplink, of_ring);
      if (entry.id == 0) entry.id = new_uplink_id(node_.env);
      return entry;
    };
    CO_TRY_STATUS(co_await propose(before->name, plan));
    const std::string& name = uplink->settings->name;
    if (name != before->name)
      node_.env.log.warning("uplink",
                            "this node's uplink " + before->name + " is now called " + name +
                                ", because another node had an uplink of that name with another target or other "
                                "tables. Every node runs both: remove one if it is not needed");
    else if (node_.ring)
      node_.env.log.info("uplink",
                         "the uplink " + name +
                             " now belongs to the ring. If some nodes did not have it, `ringlet uplink copy " + name +
                             "` sends the rows that only they hold");
  }
  co_return Status{};
}

Task<Result<Uplinks::Added>> UplinkEditor::add(UplinkSettings settings) {
  const UplinkLock turn = co_await lock_for_scope(turn_);
  CO_TRY_STATUS(prepare_uplink(settings, *node_.catalog.schema(), node_.catalog.format()));
  if (const auto known = registry_.find(settings.name); known && (*known)->settings->id == 0)
    co_return compare_with_existing(*(*known)->settings, settings);
  if (node_.catalog.format() >= kRingUplinksFormat) {
    Added added = Added::created;
    settings.id = new_uplink_id(node_.env);
    Plan plan = [&](const std::vector<UplinkSettings>& of_ring) -> Result<std::optional<UplinkSettings>> {
      if (const auto existing = std::ranges::find(of_ring, settings.name, &UplinkSettings::name);
          existing != of_ring.end()) {
        TRY(added, compare_with_existing(*existing, settings));
        return *existing;
      }
      TRY_STATUS(check_room_for_one_more(of_ring.size()));
      return settings;
    };
    CO_TRY_STATUS(co_await propose_to_all(settings.name, plan));
    co_return added;
  }
  CO_TRY_STATUS(check_fits_node_record(settings, node_.catalog.format()));
  CO_TRY_STATUS(check_room_for_one_more(registry_.all().size()));
  const UplinkLock held = co_await registry_.lock();
  const Status added = co_await registry_.add_local(std::move(settings));
  background_.wake();  // the format version may have been finalized meanwhile
  CO_TRY_STATUS(added);
  co_return Added::created;
}

Task<Status> UplinkEditor::change(std::string name, Uplinks::Edit edit) {
  const UplinkLock turn = co_await lock_for_scope(turn_);
  CO_TRY(const RunningUplinkRef uplink, registry_.find(name));
  const auto edited = [&](const UplinkSettings& before) -> Result<UplinkSettings> {
    UplinkSettings after = before;
    TRY_STATUS(edit(after));
    TRY_STATUS(prepare_uplink(after, *node_.catalog.schema(), node_.catalog.format(), before.tables));
    return after;
  };
  UplinkLock held = co_await registry_.lock();
  const UplinkSettingsRef before = uplink->settings;
  if (before->id == 0) {
    const Result<UplinkSettings> after = edited(*before);
    Status changed = after ? check_fits_node_record(*after, node_.catalog.format()) : fail(after.error());
    if (changed) {
      co_await uplink->apply(*after);
      changed = co_await registry_.save();
      if (!changed) co_await uplink->apply(*before);
    }
    co_return changed;
  }
  held.reset();
  Plan plan = [&](const std::vector<UplinkSettings>& of_ring) -> Result<std::optional<UplinkSettings>> {
    const auto entry = std::ranges::find(of_ring, before->id, &UplinkSettings::id);
    if (entry == of_ring.end()) return fail(Errc::not_found, "there is no uplink " + name);
    TRY(UplinkSettings after, edited(*entry));
    return after;
  };
  co_return co_await propose_to_all(name, plan);
}

Task<Status> UplinkEditor::remove(std::string name) {
  const UplinkLock turn = co_await lock_for_scope(turn_);
  CO_TRY(const RunningUplinkRef uplink, registry_.find(name));
  UplinkLock held = co_await registry_.lock();
  if (uplink->settings->id != 0) {
    held.reset();
    Plan plan = [](const std::vector<UplinkSettings>&) -> Result<std::optional<UplinkSettings>> {
      return std::nullopt;
    };
    co_return co_await propose(uplink->settings->name, plan);
  }
  const Status removed = co_await registry_.remove_local(uplink);
  background_.wake();  // an entry may have waited for this uplink to migrate
  co_return removed;
}

}  // namespace ringlet
