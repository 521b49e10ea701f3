// The findings about members' names, their automatic replacement and the ring's secret. None takes this node out of service.
#pragma once

#include "core/features/health/feature_health.h"

namespace ringlet {

FeatureHealth member_health();
// A node that has no room for the rows that it is receiving must not advise deleting them.
void advise_for_streaming_node(Node& node, Verdict& verdict);

}  // namespace ringlet
