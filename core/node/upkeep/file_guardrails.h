// The guardrails that no statement can be held to, because what they bound grows over many writes: a partition's bytes and tombstones, and
// a collection's items and bytes. They are asked when a file is written. As in Cassandra nothing is refused then: the node's log tells.
#pragma once

#include "core/env/log.h"
#include "core/replication/rules/guardrails.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {

// For one file of `table`. `guardrails` and `log` outlive the watch.
PartitionWatch watch_guardrails(const TableRef& table, const Guardrails& guardrails, Log& log);

}  // namespace ringlet
