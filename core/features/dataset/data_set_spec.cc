// What a node gets from data sets.
#include "core/features/dataset/data_set_spec.h"

#include "core/features/dataset/data_set_entries.h"
#include "core/features/dataset/data_sets.h"
#include "core/features/jobs/ring_jobs.h"

namespace ringlet {
namespace {

void add_data_sets(Node& node, const FeatureContext& context) {
  auto data_sets = std::make_shared<DataSets>(node, context.options.open_store, context.options.store_threads);
  node.service<RingJobs>().add_source(*data_sets);
  add_part(node, std::move(data_sets));
}

void add_idle_data_sets(Node& node, const FeatureContext& context) {
  add_idle<DataSets>(node, context.options.open_store);
}

}  // namespace

FeatureSpec data_set_spec() {
  return {
      .add_services = add_data_sets,
      .add_passive_services = add_idle_data_sets,
      .entry_kinds = {data_set_source_entries(), data_set_follow_entries()},
  };
}

}  // namespace ringlet
