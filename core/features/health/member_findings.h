// The findings about members' names, their automatic replacement and the ring's secret. None takes this node out of service.
#pragma once

#include "core/features/health/feature_health.h"

namespace ringlet {

FeatureHealth member_health();

}  // namespace ringlet
