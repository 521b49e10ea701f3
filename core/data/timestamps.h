// The timestamps in rows and mutations: the newest one, and all of them changed together.
#pragma once

#include "core/data/mutation.h"

namespace ringlet {

Timestamp newest_timestamp(const Mutation& mutation);  // kNoTimestamp: it is empty
Timestamp newest_timestamp_of_row(BytesView row);

// What was stamped `from` is stamped `to` instead; so is, as far below, what a statement writes one microsecond below its own time
// (deletions under what it writes). Other timestamps stay. No counters: their shards hold the time as well.
void move_timestamps(Mutation& mutation, Timestamp from, Timestamp to);

// Appends the row with no timestamp above `most`. What is deleted there lies just below what was written there: where they had
// an order they keep it.
void lower_timestamps(BytesView row, Timestamp most, Bytes& out);
Deletion lowered(const Deletion& deletion, Timestamp most);

}  // namespace ringlet
