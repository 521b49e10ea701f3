// How many rows of a restore nobody sees: live in the files that came, and gone where these are merged with what the table held, for a
// newer deletion hides them. Reads both whole, on Env::asked, with the memory of a merge.
#pragma once

#include <functional>
#include <vector>

#include "core/env/env.h"

namespace ringlet {

struct HiddenRowsWork {
  TableId table;
  std::vector<FileId> brought, held;  // none of them is unlinked meanwhile
  std::function<Status()> going_on;   // asked now and then; an error ends the work
};
Task<Result<uint64_t>> count_hidden_rows(Env& env, HiddenRowsWork work);

}  // namespace ringlet
