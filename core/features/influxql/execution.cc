// A statement keeps the most memory that it has needed until it ends.
#include "core/features/influxql/execution.h"

#include "core/base/numbers.h"
#include "core/node/node.h"
#include "core/node/upkeep/cache_loan.h"

namespace ringlet::influxql {

size_t Execution::bytes_max() const {
  constexpr size_t kWithoutBudget = 64 << 20;
  return context.memory == nullptr ? kWithoutBudget : context.memory->bytes() / 4 * 3;
}

Status Charge::set(size_t bytes) {
  execution_.bytes += bytes - std::exchange(bytes_, bytes);
  if (execution_.bytes > execution_.bytes_max())
    return invalid("the limit of " + byte_size(execution_.bytes_max()) +
                   " of query memory is exceeded: select fewer series or a shorter time range, add GROUP BY * or "
                   "LIMIT, or raise --memory");
  // The slack of the node's memory plan covers half of the query memory. The route runs statements on the loan's shard.
  const size_t covered = execution_.bytes_max() / 2;
  if (execution_.bytes > covered && execution_.memory.held() <= covered && execution_.options.shard.raw == 0)
    execution_.node.service<CacheLoan>().request();
  if (execution_.memory.grow_to(execution_.bytes)) return {};
  return fail(Errc::overloaded, "the query memory is used up: try again, select less, or raise --memory");
}

size_t series_bytes(const Series& series) {
  size_t bytes = 2 * sizeof(Series) + series.prefix.size() + series.position.size();
  for (const std::string& part : series.key) bytes += sizeof(std::string) + part.size();
  return bytes;
}

}  // namespace ringlet::influxql
