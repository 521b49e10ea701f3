// WindowKey: the key columns of a source that its roll-up's table has too. Pure.
//
// Always holds
//   - a new target follows the source's description (core/series/description.h), and an existing one keeps its key
//   - the target has the columns in the source's order
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/series/description.h"
#include "core/series/series_option.h"

namespace ringlet {

struct WindowKey {          // points into the source
  series::Columns leading;  // all that precede the time, including buckets
  const Column* time = nullptr;
  series::Columns trailing;  // follow the time and identify a series
  series::Columns mixed;     // the same, but the existing target lacks them

  std::vector<Column> target_columns() const;
};

// `target` may be null, and `time_name` may be empty. Errc::invalid says why the tables do not fit.
Result<WindowKey> window_key(const Table& source, const Table* target, const std::string& time_name);

// The option with which a new target has the same series and time as its source.
series::SeriesOption inherited_series_option(const Table& source, const WindowKey& key);

}  // namespace ringlet
