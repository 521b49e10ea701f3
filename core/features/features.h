// The list of features, for `ringlet serve` and the simulator.
#pragma once

#include "core/features/spec/feature_spec.h"
#include "core/features/uplink/target.h"
#include "core/node/node.h"
#include "core/node/node_options.h"

namespace ringlet {

std::span<const FeatureSpec> feature_specs();

std::vector<std::string_view> finding_codes();  // of the node and of all features

// The kinds of catalog entry that backups take or that hold secrets, in the order in which they are restored.
EntryKinds entry_kinds();

// Node::start() with the features that take part in the start (core/node/early_feature.h).
Task<Result<std::unique_ptr<Node>>> start_node(Env& env, NodeOptions options);

// Adds the services without starting them, so that the caller can first connect them to its routes. Then call node.services().start().
void add_services(Node& node, ServiceOptions options);

}  // namespace ringlet
