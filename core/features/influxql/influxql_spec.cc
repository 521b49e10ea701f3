// What a node gets from InfluxQL, which runs inside requests and has no service.
#include "core/features/influxql/influxql_spec.h"

namespace ringlet {

FeatureSpec influxql_spec() { return {}; }

}  // namespace ringlet
