// A row of a file whose last line has no end gets one, so that the next does not run into it.
#include "cli/transfer/refused_rows.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <ctime>

namespace ringlet::cli {

void RefusedRows::add(BytesView row) {
  if (!are_kept() || error_ != 0) return;
  if (!file_) file_.reset(std::fopen(path_.c_str(), goes_on_ ? "abe" : "wbe"));
  const bool kept = file_ && std::fwrite(row.data(), 1, row.size(), file_.get()) == row.size() &&
                    (row.ends_with('\n') || std::fputc('\n', file_.get()) != EOF);
  if (!kept) error_ = errno;
}

Status RefusedRows::finish() {
  if (file_ && std::fflush(file_.get()) != 0 && error_ == 0) error_ = errno;
  if (error_ == 0) return {};
  return fail(Errc::io, "cannot write the rejected rows to " + path_ + ": " + std::strerror(error_));
}

bool is_same_file(const std::string& one, const std::string& other) {
  struct stat first{}, second{};
  return ::stat(one.c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0 && first.st_dev == second.st_dev &&
         first.st_ino == second.st_ino;
}

Result<std::string> set_aside(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return std::string();  // /dev/null stays where it is
  const time_t now = ::time(nullptr);
  tm parts{};
  ::gmtime_r(&now, &parts);
  char stamp[32];
  (void)std::strftime(stamp, sizeof stamp, ".%Y%m%d_%H%M%S", &parts);
  std::string aside = path + stamp;
  for (int again = 2; ::access(aside.c_str(), F_OK) == 0; ++again) aside = path + stamp + "_" + std::to_string(again);
  if (std::rename(path.c_str(), aside.c_str()) == 0) return aside;
  return fail(Errc::io, "cannot rename " + path + ": " + std::strerror(errno));
}

}  // namespace ringlet::cli
