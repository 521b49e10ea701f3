// Sets the soft limit to the hard one, up to kDescriptorsMax.
#include "cli/client/descriptor_limit.h"

#include <sys/resource.h>

#include <algorithm>

namespace ringlet::cli {

void raise_descriptor_limit() {
  constexpr rlim_t kDescriptorsMax = 65536;
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = std::min<rlim_t>(limit.rlim_max, kDescriptorsMax);
  setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace ringlet::cli
