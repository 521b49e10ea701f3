// An external merge sort that only counts.
#include "cli/transfer/repeat_counter.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <optional>

namespace ringlet::cli {
namespace {

constexpr size_t kWindowHashesMin = 16;

struct RunCursor {
  uint64_t next = 0, end = 0;  // in the file, counted in hashes
  size_t at = 0, filled = 0;   // in the run's window
};

}  // namespace

// /var/tmp comes before /tmp, which is often memory.
std::FILE* open_temporary_file() {
  for (const char* folder : {static_cast<const char*>(std::getenv("TMPDIR")), "/var/tmp", "/tmp", "."}) {
    if (folder == nullptr || *folder == '\0') continue;
    std::string path = std::string(folder) + "/ringlet-keys-XXXXXX";
    const int fd = ::mkostemp(path.data(), O_CLOEXEC);
    if (fd < 0) continue;
    ::unlink(path.c_str());
    return ::fdopen(fd, "w+b");
  }
  return nullptr;
}

void RepeatCounter::add(uint64_t hash) {
  if (run_.size() == run_hashes_) write_run();
  run_.push_back(hash);
}

void RepeatCounter::write_run() {
  if (error_ == 0) {
    std::ranges::sort(run_);
    if (!file_) file_.reset(open_temporary_file());
    if (!file_ || std::fwrite(run_.data(), sizeof(uint64_t), run_.size(), file_.get()) != run_.size() ||
        std::fflush(file_.get()) != 0)
      error_ = errno;
  }
  written_ += run_.size();
  run_.clear();
}

// The memory of one run is divided into a window on each run.
uint64_t RepeatCounter::merge_runs() {
  std::vector<RunCursor> runs;
  for (uint64_t begin = 0; begin < written_; begin += run_hashes_)
    runs.push_back({begin, std::min<uint64_t>(begin + run_hashes_, written_)});
  const size_t window = std::max(run_hashes_ / runs.size(), kWindowHashesMin);
  run_.resize(window * runs.size());
  std::vector<std::pair<uint64_t, size_t>> heap;  // the next hash of each run
  const auto take_next = [&](size_t index) {
    RunCursor& run = runs[index];
    uint64_t* const hashes = &run_[index * window];
    if (run.at == run.filled) {
      if (run.next == run.end) return;
      run.at = 0;
      run.filled = static_cast<size_t>(std::min<uint64_t>(window, run.end - run.next));
      const size_t bytes = run.filled * sizeof(uint64_t);
      const ssize_t got =
          ::pread(::fileno(file_.get()), hashes, bytes, static_cast<off_t>(run.next * sizeof(uint64_t)));
      if (got != static_cast<ssize_t>(bytes)) error_ = got < 0 ? errno : EIO;
      run.next += run.filled;
    }
    heap.emplace_back(hashes[run.at++], index);
    std::ranges::push_heap(heap, std::greater());
  };
  for (size_t index = 0; index < runs.size(); ++index) take_next(index);
  uint64_t repeats = 0;
  std::optional<uint64_t> last;
  while (!heap.empty() && error_ == 0) {
    std::ranges::pop_heap(heap, std::greater());
    const auto [hash, index] = heap.back();
    heap.pop_back();
    repeats += last == hash ? 1 : 0;
    last = hash;
    take_next(index);
  }
  return repeats;
}

Result<uint64_t> RepeatCounter::finish() {
  if (written_ == 0) {
    std::ranges::sort(run_);
    return std::ranges::unique(run_).size();
  }
  write_run();
  const uint64_t repeats = error_ == 0 ? merge_runs() : 0;
  if (error_ == 0) return repeats;
  return fail(Errc::io, std::string("cannot check whether keys repeat, because a temporary file failed: ") +
                            std::strerror(error_) + "; set TMPDIR to a folder with free space");
}

}  // namespace ringlet::cli
