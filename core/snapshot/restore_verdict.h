// Decides whether a restore that has committed counts as a success. It never does if rows are missing without the user's consent.
#pragma once

#include <string>
#include <vector>

#include "core/base/numbers.h"
#include "core/snapshot/restore_plan.h"

namespace ringlet {

// `source` is "snapshot" or "backup". Each entry of `missing` names its cause.
inline Status check_restored_whole(const std::string& source, const RestoreRequest& request,
                                   const std::vector<std::string>& missing) {
  if (missing.empty() || request.incomplete) return {};
  const size_t others = missing.size() - 1;
  return fail(Errc::io, "the " + source + " was restored only in part. It is missing " + missing.front() +
                            (others == 0 ? "" : "; and " + counted(others, "more part")));
}

}  // namespace ringlet
