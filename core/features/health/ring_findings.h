// The findings about the ring's replicas and membership. Their advice names only commands that can work in the
// ring's present state.
#pragma once

#include "core/features/health/verdict.h"

namespace ringlet {

std::optional<Finding> catalogs_diverged(const HealthFacts& facts);
std::optional<Finding> rival_ring(const HealthFacts& facts);
std::optional<Finding> older_copy(const HealthFacts& facts);
std::optional<Finding> data_unavailable(const HealthFacts& facts);
std::optional<Finding> majority_lost(const HealthFacts& facts);
std::optional<Finding> peer_port_blocked(const HealthFacts& facts);
std::optional<Finding> peer_disk_fails(const HealthFacts& facts);
std::optional<Finding> nodes_silent(const HealthFacts& facts);
std::optional<Finding> single_replica(const HealthFacts& facts);
std::optional<Finding> one_current_copy(const HealthFacts& facts);
std::optional<Finding> takeover_blocked(const HealthFacts& facts);
std::optional<Finding> witness_unused(const HealthFacts& facts);
std::optional<Finding> ring_of_two(const HealthFacts& facts);
std::optional<Finding> node_rejected(const HealthFacts& facts);
std::optional<Finding> too_few_nodes(const HealthFacts& facts);
std::optional<Finding> export_only(const HealthFacts& facts);
std::optional<Finding> secrets_exposed(const HealthFacts& facts);

// Advice that needs every node, such as a restore or a repair, is preceded by that condition while a node is down.
std::string with_all_nodes(const HealthFacts& facts, const std::string& advice);

}  // namespace ringlet
