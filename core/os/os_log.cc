// One writer takes line after line; the others only add to the memory, and wake it.
#include "core/os/os_log.h"

#include <limits.h>
#include <poll.h>
#include <sys/time.h>

#include <cerrno>

#include "core/base/must.h"

namespace ringlet {
namespace {

constexpr int kLookEveryMs = 100, kPatienceAtEndMs = 1000;

Timestamp wall_now() {
  timeval now{};
  gettimeofday(&now, nullptr);
  return Timestamp{int64_t{now.tv_sec} * 1000000 + now.tv_usec};
}

size_t bytes_of(const LogLine& line) { return sizeof(LogLine) + line.component.size() + line.text.size(); }

std::string cut(std::string_view text) {
  if (text.size() <= kLogTextBytesMax) return std::string(text);
  return std::string(text.substr(0, kLogTextBytesMax)) + "...";
}

}  // namespace

OsLog::OsLog(Options options) : options_(options) {
  if (options_.format != nullptr) writer_ = std::thread([this] { run(); });
}

OsLog::~OsLog() {
  {
    const std::lock_guard hold(mutex_);
    stopping_ = true;
  }
  wake_.notify_all();
  if (writer_.joinable()) writer_.join();
  if (keeper_.joinable()) keeper_.join();
}

void OsLog::write(LogLevel level, std::string_view component, std::string_view text) {
  if (level < options_.least) return;
  LogLine line{.at = wall_now(), .level = level, .component = std::string(component), .text = cut(text)};
  {
    const std::lock_guard hold(mutex_);
    last_number_ = std::max(last_number_ + 1, static_cast<uint64_t>(std::max<int64_t>(line.at.raw, 0)));
    line.number = last_number_;
    bytes_ += bytes_of(line);
    lines_.push_back(std::move(line));
    unwritten_ += options_.format != nullptr ? 1 : 0;
    while (bytes_ > options_.bytes_kept && lines_.size() > 1) {
      bytes_ -= bytes_of(lines_.front());
      lines_.pop_front();
      if (unwritten_ <= lines_.size()) continue;
      --unwritten_;
      ++lost_;
    }
  }
  wake_.notify_all();
}

std::vector<LogLine> OsLog::lines_after(uint64_t number) const {
  const std::lock_guard hold(mutex_);
  const auto first = std::ranges::upper_bound(lines_, number, {}, &LogLine::number);
  return {first, lines_.end()};
}

void OsLog::keep_in(std::string path) {
  MUST(options_.format != nullptr);
  auto file = std::make_unique<LogFile>(std::move(path));
  std::vector<LogLine> earlier = file->lines();
  {
    const std::lock_guard hold(mutex_);
    uint64_t last = kept_through_ = earlier.empty() ? 0 : earlier.back().number;
    for (LogLine& line : lines_)
      line.number = last = std::max(last + 1, line.number);  // the clock may have been set back
    last_number_ = std::max(last_number_, last);
    while (!earlier.empty() && bytes_ < options_.bytes_kept) {
      bytes_ += bytes_of(earlier.back());
      lines_.push_front(std::move(earlier.back()));
      earlier.pop_back();
    }
    file_ = std::move(file);
  }
  keeper_ = std::thread([this] { keep_news(); });
}

void OsLog::keep_news() {
  for (;;) {
    std::unique_lock hold(mutex_);
    wake_.wait(hold, [this] { return kept_through_ < last_number_ || stopping_; });
    if (kept_through_ == last_number_) return;
    const std::vector<LogLine> news(std::ranges::upper_bound(lines_, kept_through_, {}, &LogLine::number),
                                    lines_.end());
    kept_through_ = last_number_;
    hold.unlock();
    for (const LogLine& line : news) file_->add(line);
  }
}

// --- the writer's thread ----------------------------------------------------------------------------------------------

void OsLog::run() {
  for (;;) {
    LogLine line;
    {
      std::unique_lock hold(mutex_);
      wake_.wait(hold, [this] { return unwritten_ > 0 || stopping_; });
      if (unwritten_ == 0) return;
      line = next_unwritten();
    }
    if (!put(options_.format(line))) break;
  }
}

LogLine OsLog::next_unwritten() {
  const LogLine& next = lines_[lines_.size() - unwritten_];
  if (lost_ == 0) {
    --unwritten_;
    return next;
  }
  const std::string missing = std::to_string(lost_) + (lost_ == 1 ? " line was" : " lines were") +
                              " dropped here because the reader of this log was too slow";
  lost_ = 0;
  return {.number = next.number, .at = next.at, .level = LogLevel::warning, .component = "log", .text = missing};
}

// False: the node ends, and nobody takes the rest. What the descriptor refuses is lost.
bool OsLog::put(std::string_view text) {
  while (!text.empty()) {
    if (!wait_until_taken()) return false;
    // A pipe that is ready has room for as much as this: the write does not wait.
    const ssize_t taken = ::write(options_.descriptor, text.data(), std::min<size_t>(text.size(), PIPE_BUF));
    if (taken > 0) text.remove_prefix(static_cast<size_t>(taken));
    if (taken < 0 && errno != EINTR && errno != EAGAIN) return true;
  }
  return true;
}

bool OsLog::wait_until_taken() {
  pollfd ready{options_.descriptor, POLLOUT, 0};
  for (int waited_ms = 0; waited_ms < kPatienceAtEndMs;) {
    if (poll(&ready, 1, kLookEveryMs) > 0) return true;
    const std::lock_guard hold(mutex_);
    waited_ms = stopping_ ? waited_ms + kLookEveryMs : 0;
  }
  return false;
}

}  // namespace ringlet
