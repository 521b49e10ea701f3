// Entries by their distance from the start. Members are looked for from the end: the log is short, and they change rarely.
#include "core/catalog/raft/raft_log.h"

#include "core/base/must.h"
#include "core/base/ring_limits.h"

namespace ringlet::raft {
namespace {

size_t bytes_of(const Entry& entry) {
  const Bytes* command = std::get_if<Bytes>(&entry.content);
  return command == nullptr ? 0 : command->size();
}

}  // namespace

Log::Log(Checkpoint start, std::vector<Entry> entries) : start_(std::move(start)) {
  for (Entry& entry : entries) append(std::move(entry));
}

Position Log::last() const {
  return entries_.empty() ? start_.at : Position{entries_.back().index, entries_.back().term};
}

std::optional<Term> Log::term_at(LogIndex index) const {
  if (index == start()) return start_.at.term;
  if (index < start() || index > last().index) return std::nullopt;
  return at(index).term;
}

LogIndex Log::before_term(Term term) const {
  for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry)
    if (entry->term < term) return entry->index;
  return start();
}

void Log::append(Entry entry) {
  MUST(entry.index == next(last().index) && entry.term >= last().term);
  entries_.push_back(std::move(entry));
}

void Log::drop_after(LogIndex index) {
  MUST(index >= start());
  while (last().index > index) entries_.pop_back();
}

void Log::forget_applied(LogIndex applied, size_t entries_kept) {
  MUST(start() <= applied && applied <= last().index);
  size_t bytes = 0;
  LogIndex through = applied;
  for (size_t kept = 0; through > start() && kept < entries_kept; ++kept) {
    bytes += bytes_of(at(through));
    if (bytes > kRaftBytesAtOnceMax) break;
    --through.raw;
  }
  if (through == start()) return;
  start_ = {{through, at(through).term}, Members(members_at(through))};
  while (!entries_.empty() && entries_.front().index <= through) entries_.pop_front();
}

std::vector<Entry> Log::some_after(LogIndex index) const {
  MUST(index >= start());
  std::vector<Entry> found;
  size_t bytes = 0;
  for (LogIndex i = next(index); i <= last().index && found.size() < kRaftEntriesAtOnceMax; i = next(i)) {
    bytes += bytes_of(at(i));
    if (bytes > kRaftBytesAtOnceMax && !found.empty()) break;
    found.push_back(at(i));
  }
  return found;
}

std::vector<Entry> Log::between(LogIndex after, LogIndex through) const {
  MUST(start() <= after && after <= through && through <= last().index);
  std::vector<Entry> found;
  for (LogIndex i = next(after); i <= through; i = next(i)) found.push_back(at(i));
  return found;
}

size_t Log::command_bytes_after(LogIndex index) const {
  MUST(index >= start());
  size_t bytes = 0;
  for (LogIndex i = next(index); i <= last().index; i = next(i)) bytes += bytes_of(at(i));
  return bytes;
}

const Members& Log::members_at(LogIndex index) const {
  for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry)
    if (const Members* members = std::get_if<Members>(&entry->content); members != nullptr && entry->index <= index)
      return *members;
  return start_.members;
}

LogIndex Log::members_since() const {
  for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry)
    if (std::holds_alternative<Members>(entry->content)) return entry->index;
  return start();
}

}  // namespace ringlet::raft
