// This looks, and takes write access away from strangers; it makes nothing. Every refusal says what to do.
#include "cli/serve/data_directory.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace ringlet::cli {
namespace {

std::string parent_of(std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  const size_t slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

bool has(const std::string& path, const char* name) { return access((path + "/" + name).c_str(), F_OK) == 0; }

// Other programs have a folder of that name, too.
bool has_log(const std::string& path) {
  DIR* const directory = opendir((path + "/commitlog").c_str());
  bool found = false;
  while (const dirent* entry = directory != nullptr && !found ? readdir(directory) : nullptr) {
    const std::string_view name = entry->d_name;
    found = name.front() >= '0' && name.front() <= '9' && name.ends_with(".log");
  }
  if (directory != nullptr) closedir(directory);
  return found;
}

// A node begins in a directory of its own. Beside a few files of others it works all the same, and says so.
Result<std::string> look_at_others(const std::string& path) {
  if (has(path, "data") && has(path, "commitlog") && !has(path, "metadata.db"))
    return fail(Errc::exists, path + " is an Apache Cassandra data directory: give this node its own directory");
  std::string names;
  size_t others = 0;
  DIR* const directory = holds_node(path) ? nullptr : opendir(path.c_str());
  while (const dirent* entry = directory != nullptr ? readdir(directory) : nullptr) {
    const std::string_view name = entry->d_name;
    if (name == "." || name == ".." || name == "lost+found" || name == "LOCK" || name == "firmware" ||
        name == "FORMAT" || name == "hub.txt" || name == "crash-report")
      continue;
    if (++others <= 3) names += (names.empty() ? "" : ", ") + std::string(name);
  }
  if (directory != nullptr) closedir(directory);
  if (others == 0) return "";
  return "creating a new node in " + path + ", which already contains other files: " + names +
         (others > 3 ? ", ..." : "");
}

bool anybody_writes(const struct stat& about) { return (about.st_mode & S_IWOTH) != 0; }

Result<std::string> shut_out_others(const std::string& path, struct stat about) {
  if (!anybody_writes(about)) return "";
  if ((about.st_mode & S_ISVTX) != 0)
    return fail(Errc::unauthorized,
                "cannot store data in the shared directory " + path + ": give the node its own directory");
  if (chmod(path.c_str(), about.st_mode & 07777 & ~(S_IWGRP | S_IWOTH)) != 0 || stat(path.c_str(), &about) != 0 ||
      anybody_writes(about))
    return fail(Errc::unauthorized, "the data directory " + path +
                                        " is world-writable and its mode cannot be changed: run `chmod go-w` on it as "
                                        "its owner, or use another directory");
  return "the data directory " + path + " was world-writable; write access is now limited to its owner";
}

}  // namespace

// Whatever a start writes first, or a rebuild begins from.
bool holds_node(const std::string& path) {
  constexpr const char* kNames[] = {"metadata.db", "schema.log", "sstables", "set-aside"};
  return has_log(path) || std::ranges::any_of(kNames, [&path](const char* name) { return has(path, name); });
}

// After an error, ext4 may reject writes without showing as read-only, so this opens a file for writing.
bool is_read_only(const std::string& path) {
  const int fd = open((path + "/metadata.db").c_str(), O_RDWR | O_CLOEXEC);
  if (fd >= 0) close(fd);
  return fd < 0 && (errno == EROFS || (access(path.c_str(), W_OK) != 0 && errno == EROFS));
}

Result<std::string> look_at_data_directory(const std::string& path, bool must_exist) {
  struct stat about{};
  const bool there = stat(path.c_str(), &about) == 0;
  if (!there && errno != ENOENT) return fail(Errc::io, "cannot access " + path + ": " + std::strerror(errno));
  if (must_exist && !(there && holds_node(path)))
    return fail(Errc::not_found, "there is no node in " + path +
                                     ": check that its disk is mounted, or omit --must-exist to create a new node");
  if (there) {
    TRY(const std::string changed, shut_out_others(path, about));
    TRY(const std::string others, look_at_others(path));
    return changed + (changed.empty() || others.empty() ? "" : "; ") + others;
  }
  const std::string parent = parent_of(path);
  if (access(parent.c_str(), F_OK) != 0)
    return fail(Errc::not_found, "cannot create " + path + " because " + parent +
                                     " does not exist: mount its disk, or create it with `mkdir -p " + parent + "`");
  return "";
}

}  // namespace ringlet::cli
