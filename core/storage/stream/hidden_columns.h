// What a reader must not see of columns that were dropped, taken out of a stream of fragments. A row of which nothing else is left is
// not yielded, so that nobody counts it.
#pragma once

#include <memory>
#include <vector>

#include "core/data/reconcile.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

using HiddenColumns = std::shared_ptr<const std::vector<HiddenColumn>>;  // null: the table has dropped no column

std::unique_ptr<FragmentStream> without_hidden(std::unique_ptr<FragmentStream> source, HiddenColumns hidden);

}  // namespace ringlet
