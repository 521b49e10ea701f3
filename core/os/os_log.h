// OsLog: the node's log, kept in memory and written to a descriptor by a thread of its own.
//
// Always holds
//   - write() never waits for the descriptor: a paused terminal, or a pipe that nobody reads, holds up no shard
//   - lines leave in their order. Where one had to make room before it was written, a line says how many are missing there
//   - the destructor writes what is left, unless nobody has taken anything of it for a second
//   - its file (log_file.h) has a second thread, so a hung disk and a slow reader do not wait for each other
#pragma once

#include <unistd.h>

#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>

#include "core/env/log.h"
#include "core/os/log_file.h"

namespace ringlet {

class OsLog final : public Log {
 public:
  using Format = std::string (*)(const LogLine&);  // with its line feed
  struct Options {
    Format format = nullptr;  // null: lines are kept in memory alone
    LogLevel least = LogLevel::info;
    int descriptor = STDERR_FILENO;  // stays open for as long as this
    size_t bytes_kept = kLogBytesKept;
  };
  OsLog() : OsLog(Options{}) {}
  explicit OsLog(Options options);
  ~OsLog() override;

  void write(LogLevel level, std::string_view component, std::string_view text) override;
  std::vector<LogLine> lines_after(uint64_t number) const override;
  // Takes in what earlier runs left in that file, before this run's lines, and keeps those there from now on. Once, and only by whom
  // the file belongs to. REQUIRES: a format, for the writer's thread.
  void keep_in(std::string path);

 private:
  void run();
  void keep_news();
  LogLine next_unwritten();
  bool put(std::string_view text);
  bool wait_until_taken();

  const Options options_;
  mutable std::mutex mutex_;  // guards all of these
  std::condition_variable wake_;
  std::deque<LogLine> lines_;
  size_t bytes_ = 0, unwritten_ = 0, lost_ = 0;  // unwritten: so many of the newest lines
  uint64_t last_number_ = 0;
  std::unique_ptr<LogFile> file_;  // once it is there, the keeper's
  uint64_t kept_through_ = 0;      // the number of the last line that went to it
  bool stopping_ = false;
  std::thread writer_, keeper_;
};

}  // namespace ringlet
