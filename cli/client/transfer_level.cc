// The wait begins again if replicas fail much later, so a rolling restart does not lower the level.
#include "cli/client/transfer_level.h"

#include <poll.h>

#include "core/base/utf8.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {

bool TransferLevel::may_repeat(uint16_t tried, Time now) {
  constexpr std::chrono::seconds kNewOutageAfter{30};
  if (!may_fall_ || tried == kOne) return false;
  if (!first_failure_ || now - last_failure_ > kNewOutageAfter) first_failure_ = now;
  last_failure_ = now;
  if (now - *first_failure_ >= kPatience) code_ = kOne;
  return true;
}

Result<CqlAnswer> TransferLevel::run(CqlOptions options,
                                     const std::function<Result<CqlAnswer>(const CqlOptions&)>& send) {
  constexpr int kRepeatAfterMs = 200, kRepeatsMax = 40;
  for (int repeats = 0;; ::poll(nullptr, 0, kRepeatAfterMs)) {
    if (was_interrupted()) return fail(Errc::cancelled, "interrupted");
    options.consistency = code_;
    Result<CqlAnswer> answer = send(options);
    const auto* error = answer ? std::get_if<CqlError>(&answer->body) : nullptr;
    // A node that has just died causes timeouts until it counts as down.
    const bool lacks_replicas = error != nullptr && (error->code == kCqlUnavailable || error->code == kCqlReadTimeout);
    if (!lacks_replicas || ++repeats > kRepeatsMax || !may_repeat(options.consistency)) return answer;
  }
}

std::string read_gap_of(CqlClient& client, const std::string& keyspace, bool is_below_quorum) {
  if (const auto gaps = rows_of(client.query("SELECT keyspace_name, down, unrepaired FROM system_views.read_gaps")))
    for (const auto& row : gaps->rows)
      if (row.size() == 3 && row[0] == keyspace) return printable(row[is_below_quorum ? 1 : 2].value_or(""));
  return {};
}

}  // namespace ringlet::cli
