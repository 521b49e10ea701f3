// What a node gets from setup files.
#include "core/features/setup/setup_spec.h"

#include <optional>

#include "core/features/setup/applier.h"
#include "core/features/setup/record.h"
#include "core/node/node.h"

namespace ringlet::setup {
namespace {

std::optional<Finding> find_setup_failed(Node& node) {
  const auto* applier = node.find_service<Applier>();
  if (applier == nullptr || applier->problem().empty()) return {};
  return Finding{
      .title = "The setup file has not been applied.",
      .means = "The node keeps its previous setup: " + applier->problem() + ".",
      .todo = "Correct the file, and check it with `ringlet setup apply FILE --dry-run`. The node retries by itself."};
}

}  // namespace

FeatureSpec setup_spec() {
  return {.entry_kinds = {setup_entries()}, .health = {.findings = {{"setup_failed", find_setup_failed}}}};
}

}  // namespace ringlet::setup
