// Compares the sources that a rule names with those in the catalog.
#include "core/features/ingest/sources/rule_binding.h"

#include <algorithm>

#include "core/features/ingest/sources/source.h"

namespace ringlet::ingest {

std::vector<std::string> missing_sources(const CatalogEntries& entries, const MqttRule& rule) {
  std::vector<std::string> missing;
  for (const std::string& name : rule.sources)
    if (name != kListenerName && !entries.contains(std::string(kSourceEntryPrefix) + name)) missing.push_back(name);
  return missing;
}

Status check_binding(const CatalogEntries& before, const CatalogEntries& after, const MqttRule& rule) {
  const MqttRule former = find_rule(before, rule.filter).value_or(MqttRule());
  for (const std::string& name : missing_sources(after, rule))
    if (std::ranges::count(former.sources, name) == 0)
      return fail(Errc::invalid, "there is no MQTT source named " + excerpt(name) +
                                     ": add it first with `ringlet mqtt source add`, or write " +
                                     std::string(kListenerName) + " for devices that publish straight to Ringlet");
  return {};
}

}  // namespace ringlet::ingest
