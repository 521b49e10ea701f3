// The client for MQTT sources on the real network.
//
// Always holds: only addresses that net/client/address_rule.h permits are dialled, and a broker's certificate is always verified.
#pragma once

#include "cli/serve/machine.h"
#include "core/features/ingest/service/held_source.h"
#include "net/client/proxy.h"

namespace ringlet::cli {

ingest::BrokerClient network_broker_client(Machine& machine, const client::Proxy& proxy);  // both outlive it

}  // namespace ringlet::cli
