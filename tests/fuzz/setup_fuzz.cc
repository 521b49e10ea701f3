// Any bytes as a setup file and as its stored records. The export of a file that can be applied must be readable.
#include <cstdint>
#include <tuple>
#include <utility>

#include "core/base/must.h"
#include "core/env/seeded_rng.h"
#include "core/features/fleet/sites/records.h"
#include "core/features/ingest/service/rule_trial.h"
#include "core/os/os_clock.h"
#include "core/query/ddl/schema_statements.h"
#include "net/admin/setup/setup_export.h"
#include "net/admin/setup/setup_plan.h"
#include "net/admin/setup/way_back.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Bytes bytes(reinterpret_cast<const char*>(data), size);
  std::ignore = setup::decode_setup_record(bytes);
  std::ignore = setup::decode_content(bytes);
  std::ignore = decode_revocations(bytes);
  std::ignore = fleet::from_bytes<http::WayBack>(bytes);
  std::ignore = fleet::from_bytes<http::StatedSetup>(bytes);
  std::ignore = fleet::from_bytes<ingest::ProvenRules>(bytes);
  auto file = http::read_setup_file(bytes, "north");
  if (!file) return 0;
  const OsClock clock;
  Stamps stamps(clock, ShardId{0}, 1);
  SeededRng rng(1);
  const SchemaPlanning planning{"", {{"datacenter1", 1}}, stamps, rng};
  const auto plan = http::plan_setup({*std::move(file)}, {.format = kSetupFormat}, {planning});
  if (plan) MUST(http::read_setup_file(http::export_setup(plan->after)));
  return 0;
}
