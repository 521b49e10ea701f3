// An export names all its databases before the first point. Files that were joined name more of them later.
#include "cli/transfer/influx_keyspaces.h"

#include <algorithm>

#include "core/features/ingest/point_source.h"
#include "core/features/ingest/schema/names.h"

namespace ringlet::cli {

Result<std::string> InfluxKeyspaces::keyspace_of(const InfluxOrigin& origin, const std::set<InfluxOrigin>& known,
                                                 const std::string& declared_default) {
  constexpr std::string_view kStatistics = "_internal";
  if (const auto found = keyspaces_.find(origin); found != keyspaces_.end()) return found->second;
  bool has_others = false, is_named = false;
  size_t policies = 0;
  for (const InfluxOrigin& one : known) {
    has_others |= one.database != origin.database && one.database != kStatistics;
    is_named |= one.database == name_;
    policies += one.database == origin.database ? 1 : 0;
  }
  if (origin.database == kStatistics && has_others) return keyspaces_[origin];
  const bool is_only = !has_others || origin.database.empty();
  const std::string& name =
      names_.try_emplace(origin.database, is_only    ? name_
                                          : is_named ? origin.database
                                                     : name_ + '_' + origin.database)
          .first->second;
  const std::string& chosen = default_policy_.empty() ? declared_default : default_policy_;
  const bool is_default =
      origin.database.empty() ||
      (chosen.empty() ? policies == 1 || origin.policy == ingest::kDefaultPolicy : origin.policy == chosen);
  const std::string database = is_default ? name : ingest::bucket_name(name, origin.policy);
  std::string keyspace = ingest::keyspace_name(database);
  if (std::ranges::any_of(keyspaces_, [&](const auto& taken) { return taken.second == keyspace; }))
    return fail(Errc::invalid,
                "the points from here on belong to another database or policy than the earlier ones in " + keyspace +
                    ", and would overwrite them; import each export by itself");
  databases_[keyspace] = ingest::check_name(database, "database") ? database : keyspace;
  return keyspaces_[origin] = std::move(keyspace);
}

}  // namespace ringlet::cli
