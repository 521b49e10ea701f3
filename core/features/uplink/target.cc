// What a target does unless it can do more, and the meaning of its errors.
#include "core/features/uplink/target.h"

#include "core/base/ascii.h"

namespace ringlet {

Blame blame_for(const Error& rejection) {
  switch (rejection.code) {
    case Errc::config:
    case Errc::unauthorized:
      return Blame::table;
    case Errc::overloaded:
    case Errc::unavailable:
    case Errc::no_space:
    case Errc::unprepared:
      return Blame::target;
    case Errc::invalid:
    case Errc::syntax:
      break;
    default:
      return Blame::unknown;
  }
  // The protocol has one code for these and for bad values. One full node rejects only its own partitions, so accepted rows prove nothing.
  const std::string text = upper_case(rejection.detail);
  for (const char* words : {"DISK USAGE", "DISK_USAGE", "DISK IS FULL", "DISK SPACE", "CONSISTENCY"})
    if (text.contains(words)) return Blame::target;
  return Blame::row;
}

Task<Result<std::vector<TargetColumn>>> UplinkTarget::columns(TableRef /*table*/) {
  co_return std::vector<TargetColumn>{};
}

Task<Status> UplinkTarget::add_columns(TableRef /*table*/, std::vector<std::string> /*names*/) {
  co_return fail(Errc::config, "its schema is fixed");
}

Task<Result<Bytes>> UplinkTarget::call(CallKind /*kind*/, Bytes /*payload*/, Instant /*deadline*/) {
  co_return fail(Errc::config, "the target serves no calls");
}

}  // namespace ringlet
