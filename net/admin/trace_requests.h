// A trace of system_traces for other tools: GET /api/v1/traces/ID answers it as OpenTelemetry's collectors take it at /v1/traces, in its JSON form:
// one span for the request, with an event for each thing that it did. The id is the one that drivers and `TRACING ON` tell.
//
// It is read as whoever asks, who needs to be allowed to SELECT from system_traces. 404: there is none, or it is not stored yet.
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_trace_requests(Routes& routes, Node& node);  // the node outlives every request

}  // namespace ringlet::http
