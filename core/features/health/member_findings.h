// The findings about members' names, their automatic replacement and the ring's secret. None takes this node out of service.
#pragma once

#include "core/features/health/feature_health.h"

namespace ringlet {

FeatureHealth member_health();
// Replaces general advice that is wrong while a member is empty or is receiving its rows.
void advise_for_members(Node& node, Verdict& verdict);

}  // namespace ringlet
