// Which tables stop getting some topics when one MQTT rule is added or changed. Pure.
//
// A message goes to the first rule that matches it. So a narrower rule takes topics from the table of a wider one.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/features/ingest/mqtt/mqtt_rule.h"

namespace ringlet::ingest {

struct LostTopics {
  MqttRule loser;      // as it was. It has the changed rule's filter if that rule gives topics up
  std::string topics;  // a filter that matches them
};

// Both lists are in the order of rules_in(), and differ only in the rule with this filter. It returns one entry for each losing rule.
std::vector<LostTopics> lost_topics(std::span<const MqttRule> before, std::span<const MqttRule> after,
                                    std::string_view filter);

}  // namespace ringlet::ingest
