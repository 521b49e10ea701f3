// Snapshots share what did not change: only keyspaces that are other objects are looked into. A keyspace that came or went says so for
// all that is in it.
#include "core/node/schema_events.h"

#include "core/data/data_set.h"

namespace ringlet {
namespace {

// Moves `at` up to `name`, and returns whether it is there. Names must be asked for in ascending order.
template <class Things>
bool advance_to(const Things& things, typename Things::const_iterator& at, const std::string& name) {
  for (; at != things.end(); ++at)
    if (const int order = at->first.compare(name); order >= 0) return order == 0;
  return false;
}

// Of tables or types, by name; `is_same` for two of a name.
template <class Things, class IsSame>
void compare(const Things& before, const Things& after, const char* target, const std::string& keyspace, IsSame is_same,
             std::vector<SchemaChange>& events) {
  auto old = before.begin(), kept = after.begin();
  for (const auto& [name, thing] : after) {
    if (is_set_aside(name)) continue;
    if (!advance_to(before, old, name))
      events.push_back({"CREATED", target, keyspace, name, {}});
    else if (!is_same(old->second, thing))
      events.push_back({"UPDATED", target, keyspace, name, {}});
  }
  for (const auto& [name, thing] : before)
    if (!advance_to(after, kept, name) && !is_set_aside(name))
      events.push_back({"DROPPED", target, keyspace, name, {}});
}

}  // namespace

std::vector<SchemaChange> schema_events(const Schema& before, const Schema& after) {
  std::vector<SchemaChange> events;
  for (const auto& [name, keyspace] : after.keyspaces) {
    const auto old = before.keyspaces.find(name);
    if (old == before.keyspaces.end()) {
      events.push_back({"CREATED", "KEYSPACE", name, {}, {}});
      continue;
    }
    if (old->second == keyspace) continue;
    const Keyspace& was = *old->second;
    const bool has_new_options = was.options != keyspace->options;
    if (was.replication != keyspace->replication || has_new_options || was.durable_writes != keyspace->durable_writes)
      events.push_back({"UPDATED", "KEYSPACE", name, {}, {}});
    const auto same = [](const auto& a, const auto& b) { return a == b; };
    compare(was.types, keyspace->types, "TYPE", name, same, events);
    // Drivers would fetch each of the tables that only took over the keyspace's retention.
    if (has_new_options && after.version.raw == before.version.raw + 1) continue;
    const auto looks_same = [](const TableRef& a, const TableRef& b) { return a == b || is_exchanged(a->id, b->id); };
    compare(was.tables, keyspace->tables, "TABLE", name, looks_same, events);
  }
  for (const auto& [name, keyspace] : before.keyspaces)
    if (!after.keyspaces.contains(name)) events.push_back({"DROPPED", "KEYSPACE", name, {}, {}});
  return events;
}

}  // namespace ringlet
