// A hub's requests for its sites' diagnoses, and their answers, in the table ringlet_fleet.diagnoses. On shard 0's executor.
//
// Always holds
//   - a site can store only the one diagnosis that was requested, as printable lines of a limited size
//   - a request and its answer expire after a week
#pragma once

#include <cstdint>
#include <string>

#include "core/features/fleet/sites/records.h"
#include "core/node/node.h"

namespace ringlet::fleet {

struct StoredDiagnosis {
  uint64_t open_request = 0;  // 0: there is none
  Timestamp received{0};      // by the hub's clock; 0: there is no text
  std::string text;
};

Task<Status> request_diagnosis(Node& node, std::string site);  // an open request stays as it is
Task<Result<StoredDiagnosis>> stored_diagnosis(Node& node, std::string site);
// Stores the report's diagnosis, and returns the request that is still open, or 0.
Task<Result<uint64_t>> exchange_diagnosis(Node& node, std::string site, const SiteReport& report);
Task<void> forget_diagnosis(Node& node, std::string site);

}  // namespace ringlet::fleet
