// Merging what several replicas answered, and finding what each of them lacks. Pure.
//
// Always holds
//   - what is merged is what each replica would hold if it knew all that the others know
//   - a replica that has applied what it lacks answers the same page as the merged one
// Pages end in different places: what lies behind the first end is left for the next round.
#pragma once

#include <span>
#include <vector>

#include "core/data/mutation.h"
#include "core/replication/replica_page.h"

namespace ringlet {

struct MergedPage {
  ReplicaPage page;                            // deletions are applied to its rows
  std::vector<std::vector<Mutation>> lacking;  // by replica, in the order of the pages
};

// False if applying the page's own deletions certainly changes nothing, as for most pages.
bool may_hide_rows(const FragmentPage& page);

// REQUIRES: one page at least, all of the same command. Each is freed once it has been compared, because it may hold a large row.
MergedPage merge_pages(std::vector<ReplicaPage> pages, const TableId& table, bool reversed);

// What a replica that has nothing yet lacks of a merged page that is not reversed.
std::vector<Mutation> writes_of(const FragmentPage& merged, const TableId& table);

}  // namespace ringlet
