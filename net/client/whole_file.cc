// One byte more than allowed is asked for, so that a file that grows meanwhile is noticed, too.
#include "net/client/whole_file.h"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>

namespace ringlet::cli {

std::string with_home(const std::string& path) {
  const char* home = std::getenv("HOME");
  return path.starts_with("~/") && home != nullptr ? home + path.substr(1) : path;
}

Result<std::string> whole_path(const std::string& path) {
  const std::unique_ptr<char, void (*)(void*)> whole(::realpath(path.c_str(), nullptr), &std::free);
  if (!whole) return fail(Errc::not_found, "cannot read " + path + ": " + std::strerror(errno));
  return std::string(whole.get());
}

Result<std::string> read_whole_file(const std::string& path, size_t bytes_max) {
  const auto failed = [&path] {
    return fail(errno == ENOENT ? Errc::not_found : Errc::io, "cannot read " + path + ": " + std::strerror(errno));
  };
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"), &std::fclose);
  if (!file) return failed();
  std::string text;
  char part[4096];
  while (const size_t got = std::fread(part, 1, sizeof part, file.get())) {
    text.append(part, got);
    if (text.size() > bytes_max)
      return fail(Errc::invalid, path + " is larger than " + std::to_string(bytes_max) + " bytes");
  }
  if (std::ferror(file.get()) != 0) return failed();
  return text;
}

}  // namespace ringlet::cli
