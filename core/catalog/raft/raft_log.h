// Raft's view of its log: the entries that are not applied yet, a few that are, and who is a member at each place.
//
// What was applied is the state machine's, which is as durable as the log itself: entries up to `start()` are gone from here, and a
// member that lacks them gets a snapshot.
#pragma once

#include <deque>
#include <span>

#include "core/catalog/raft/raft_types.h"

namespace ringlet::raft {

class Log {
 public:
  Log(Checkpoint start, std::vector<Entry> entries);  // which follow it without a gap

  LogIndex start() const { return start_.at.index; }
  Position last() const;
  std::optional<Term> term_at(LogIndex index) const;  // nullopt: not here any more, or not yet
  bool holds(const Position& position) const { return term_at(position.index) == position.term; }
  LogIndex before_term(Term term) const;  // the last entry of an older term, or `start`

  void append(Entry entry);  // MUST follow the last one
  void drop_after(LogIndex index);
  void forget_applied(LogIndex applied, size_t entries_kept);  // and no more bytes than go in one message

  // Entries after `index`, up to `last`; as many as go in one message.
  std::vector<Entry> some_after(LogIndex index) const;
  std::vector<Entry> between(LogIndex after, LogIndex through) const;
  size_t command_bytes_after(LogIndex index) const;

  // The newest members decide, committed or not.
  const Members& members() const { return members_at(last().index); }
  const Members& members_at(LogIndex index) const;
  LogIndex members_since() const;  // the entry that made them; `start` where it is not here any more

 private:
  const Entry& at(LogIndex index) const { return entries_[index.raw - start().raw - 1]; }
  Checkpoint start_;
  std::deque<Entry> entries_;
};

}  // namespace ringlet::raft
