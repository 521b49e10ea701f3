// admit() is on the path of every write, so it allocates nothing and reads no clock for an ordinary one.
#include "core/query/write_admission.h"

#include "core/base/numbers.h"
#include "core/catalog/sites/site_access.h"
#include "core/query/authorization.h"
#include "core/time/client_clock.h"

namespace ringlet {

Status check_may_write(const Schema& schema, const Identity& who, const Table& table) {
  if (who.site) return authorize_site(schema, *who.site, {.action = SiteRequest::Action::write_table, .table = &table});
  return need(schema, who, Permission::modify, table_resource(table.keyspace, table.name));
}

// While passwords are off everybody is a superuser, so guardrails then apply to everybody.
WriteAdmission::Author WriteAdmission::author(const Schema& schema, const Identity& who) const {
  const bool is_free = !node_.guardrails.any() || (schema.access != nullptr && is_superuser(schema, who.role));
  return {schema, who, is_free ? nullptr : &node_.guardrails};
}

bool WriteAdmission::must_measure_disk(const Author& author) const {
  return author.guardrails != nullptr && author.guardrails->bounds(Guardrail::data_disk_usage_percentage) &&
         disk_usage_.is_old(env_.clock.now());
}

Result<WriteAdmission::Admitted> WriteAdmission::admit(const Author& author, const Write& write) {
  TRY_STATUS(author.who.site ? check_site(author, write) : check_permission(author, write.table));
  // A node's own record must replace the one that it wrote while its clock was ahead.
  if (author.who.role != kNodeItself || !write.table.keyspace.starts_with("ringlet_"))
    TRY_STATUS(check_timestamp(write));
  const auto is_ahead_of = [&write](Timestamp time) {
    return write.at.raw > time.raw + FutureDataHint::kAheadMicrosMin;
  };
  const bool is_from_future = is_ahead_of(shard_.stamps.newest()) && is_ahead_of(env_.clock.wall());
  if (is_from_future) [[unlikely]]
    coordinator_.shards().future_data.note_here(env_.clock.now());
  Admitted admitted;
  if (author.guardrails != nullptr) [[unlikely]] {
    std::vector<std::string> warnings;
    TRY_STATUS(check_disk_level(fullest_disk(*author.guardrails, write), warnings));
    admitted.is_disk_filling = !warnings.empty();
  }
  admitted.is_below_horizon = write.at < shard_.horizons.current->of(write.table.id);
  const HorizonMap& evictions = shard_.horizons.evicted_below;
  if (const auto evicted = evictions.find(write.table.id); evicted != evictions.end()) [[unlikely]] {
    constexpr int64_t kPromptMicros = 5'000'000;  // an eviction may overtake a new write on its way
    // By a wall clock that is set to before the eviction, correct timestamps look ahead.
    const Timestamp wall = env_.clock.wall();
    const bool is_older = write.at < evicted->second, is_late = is_older && write.at.raw < wall.raw - kPromptMicros;
    const bool is_clock_behind = wall.raw + FutureDataHint::kAheadMicrosMin < evicted->second.raw;
    admitted.may_predate_eviction = is_late || (is_from_future && (is_older || !is_clock_behind));
  }
  return admitted;
}

Status WriteAdmission::check_permission(const Author& author, const Table& table) {
  const RoleId role = author.who.role;
  if (author.schema.access == nullptr || role == kNodeItself) return {};
  Permit& permit = permits_[(role.raw + table.id.raw[3] + table.id.raw[15]) % permits_.size()];
  if (permit.version == author.schema.version && permit.role == role && permit.table == table.id) return {};
  TRY_STATUS(check_may_write(author.schema, author.who, table));
  permit = {author.schema.version, role, table.id};
  return {};
}

// Retention removes the oldest timestamps first, so rows from the future would outlast those of other sites.
Status WriteAdmission::check_site(const Author& author, const Write& write) const {
  constexpr int64_t kAheadMicrosMax = kSiteAheadSecondsMax * 1'000'000;
  const SiteLogin& login = *author.who.site;
  const Schema& schema = *shard_.schema;  // the author's may be from before a revocation
  TRY_STATUS(check_may_write(schema, author.who, write.table));
  TRY_STATUS(authorize_site(schema, login,
                            {.action = SiteRequest::Action::partition, .table = &write.table, .key = write.key}));
  TRY_STATUS(check_timestamp(write));  // what no waiting would help
  if (!write.is_stamped_by_node && write.at.raw > env_.clock.wall().raw + kAheadMicrosMax)
    return fail(Errc::overloaded, "a timestamp of site " + login.name +
                                      " is more than an hour ahead of the hub's clock, so its rows have to wait: "
                                      "check both clocks");
  const uint64_t limit = site_of(schema, login)->bytes_per_day;
  login.usage->set_limit(limit);
  const Duration wait = login.usage->wait(env_.clock.now());
  if (wait.nanos == 0) return {};
  login.usage->note_held_back();
  return fail(Errc::overloaded, "site " + login.name + " has reached its limit of " + std::to_string(limit) +
                                    " bytes a day: try again in " + time_span(static_cast<double>(wait.nanos) / 1e9) +
                                    ", or raise the limit at the hub");
}

void WriteAdmission::charge(const Identity& who, size_t bytes) const {
  if (who.site) who.site->usage->charge(bytes, env_.clock.now());
}

bool WriteAdmission::must_await_horizon(const TableId& table) const {
  const Timestamp horizon = shard_.horizons.current->of(table);
  return horizon != kNoTimestamp && is_in_future(horizon, env_.clock.wall()) && !shard_.stamps.behind();
}

Task<void> WriteAdmission::await_horizon(Instant request_deadline) {
  constexpr Duration kWaitMax = seconds(5);
  MUST(shard_.horizons.keeper != nullptr);
  const Instant now = env_.clock.now();
  return shard_.horizons.keeper->await_lowering(now + std::min(kWaitMax, Duration{(request_deadline - now).nanos / 2}));
}

// No later write wins over a timestamp from the far future, which comes from a wrong unit or a wrong clock. So it is rejected, if the node
// knows the time and has not assigned such timestamps itself.
Status WriteAdmission::check_timestamp(const Write& write) const {
  if (write.is_stamped_by_node || write.at.raw <= shard_.stamps.newest().raw + kClocksApartMicros) return {};
  const int64_t seconds_max = node_.timestamp_ahead_seconds_max;
  if (seconds_max == 0 || write.at.raw <= env_.clock.wall().raw + seconds_max * 1'000'000 ||
      !shard_.timestamps.is_clock_trusted())
    return {};
  return fail(Errc::invalid, "the timestamp " + std::to_string(write.at.raw) + " is more than " +
                                 std::to_string(seconds_max / 3600) +
                                 " hours in the future; timestamps are microseconds since 1970 "
                                 "(timestamp-ahead-hours-max)");
}

DiskLevel WriteAdmission::fullest_disk(const Guardrails& guardrails, const Write& write) const {
  DiskLevel fullest = DiskLevel::fine;
  if (write.is_deletion || !guardrails.bounds(Guardrail::data_disk_usage_percentage)) return fullest;
  const DiskLevel own = disk_level(guardrails, disk_usage_.percent());
  for (const Token token : write.partitions)
    fullest = std::max(fullest, coordinator_.disk_level(write.table.id, token, own));
  return fullest;
}

}  // namespace ringlet
