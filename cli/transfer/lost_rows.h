// Whether a key that was proposed for a file would lose its rows, and what would keep them.
#pragma once

#include <cstdint>

#include "cli/transfer/table_proposal.h"

namespace ringlet::cli {

// `replaced`: the rows of the whole file that repeat `key`.
// A few rows that replace others may be corrections, and get a note. More mean that the proposed key is wrong.
Status check_no_rows_are_lost(const SurveyInput& input, const Survey& survey, const KeyParts& key,
                              const ProposalWishes& wishes, uint64_t replaced);

}  // namespace ringlet::cli
