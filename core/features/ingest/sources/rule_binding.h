// Whether the sources that MQTT rules are bound to exist. Pure.
//
// A rule keeps the name of a source that is removed, so it takes that source's messages again if the source comes back.
#pragma once

#include <string>
#include <vector>

#include "core/features/ingest/mqtt/mqtt_rule.h"

namespace ringlet::ingest {

std::vector<std::string> missing_sources(const CatalogEntries& entries, const MqttRule& rule);
// Errc::invalid if the rule names a source that `after` lacks, unless the rule with its filter in `before` names it too.
Status check_binding(const CatalogEntries& before, const CatalogEntries& after, const MqttRule& rule);

}  // namespace ringlet::ingest
