// Guardrails: how much a statement may ask for, with the names, levels and words of Cassandra's. Beyond the first bound it is carried out
// and answers with a warning, beyond the second it is refused and nothing is done. Pure.
//
// An operator sets them, in the configuration file: without one there are none. As in Cassandra, superusers are free of them.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "core/base/result.h"

namespace ringlet {

enum class Guardrail : uint8_t {
  keyspaces,
  tables,
  columns_per_table,
  secondary_indexes_per_table,
  fields_per_udt,
  column_value_size,  // bytes of one value, element, key or field
  items_per_collection,
  collection_size,  // bytes
  page_size,        // rows
  partition_keys_in_select,
  in_select_cartesian_product,
  data_disk_usage_percentage,
  partition_size,        // bytes in one file; nothing is refused: what is too large is told in the node's log
  partition_tombstones,  // in one file; likewise
};
inline constexpr size_t kGuardrails = 14;
const char* name_of(Guardrail which);  // its settings are this with _warn_threshold and _fail_threshold
inline constexpr const char* kAllowFilteringEnabled = "allow_filtering_enabled";  // the one setting that is a flag

class Guardrails {
 public:
  Guardrails() { bounds_[static_cast<size_t>(Guardrail::in_select_cartesian_product)].fail = kInValuesMax; }
  static constexpr uint64_t kNoBound = UINT64_MAX;
  struct Bounds {
    uint64_t warn = kNoBound, fail = kNoBound;
  };
  // Errc::config: a warning would come where the statement is refused already.
  Status set(Guardrail which, Bounds bounds);
  const Bounds& of(Guardrail which) const { return bounds_[static_cast<size_t>(which)]; }
  void set_allows_filtering(bool allows) { allows_filtering_ = allows; }
  bool allows_filtering() const { return allows_filtering_; }
  bool any() const { return any_bound_ || !allows_filtering_; }
  bool bounds(Guardrail which) const { return of(which).warn != kNoBound || of(which).fail != kNoBound; }
  bool may_say(Guardrail which, uint64_t number) const { return number > of(which).warn || number > of(which).fail; }

  // Errc::invalid beyond the second bound. `what` is what has the number: a table's name, a column's.
  Status check(Guardrail which, uint64_t number, std::string_view what, std::vector<std::string>& warnings) const;

 private:
  std::array<Bounds, kGuardrails> bounds_;
  bool any_bound_ = false, allows_filtering_ = true;
};

}  // namespace ringlet
