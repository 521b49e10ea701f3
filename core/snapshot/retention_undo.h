// What a restore changes in the schema, so that retention does not hide the rows that it brings back. Pure.
#pragma once

#include "core/data/horizons.h"
#include "core/snapshot/restore_plan.h"

namespace ringlet {

inline constexpr FormatVersion kHorizonResetFormat{4};

// A merging restore of the snapshot that a tighter retention took, into the tables themselves.
bool undoes_retention(const RestoreRequest& request);

// One node's files of a table that goes into an existing one.
struct SavedRows {
  TableRef table;  // as the snapshot has it
  Timestamp oldest{INT64_MAX};
  uint64_t bytes = 0;
};

struct RetentionUndo {
  const RestoreRequest& request;
  std::vector<SavedRows> saved;
  Timestamp now;

  // Gives tables and keyspaces their saved limits, where the present ones are tighter and would remove saved rows.
  CatalogCommand revert_limits(const Schema& schema, std::vector<std::string>& notes) const;
  // Resets each horizon that hides saved rows although the table's present limits do not ask for that.
  CatalogCommand reset_horizons(const Schema& schema, const Horizons& horizons) const;
};

}  // namespace ringlet
