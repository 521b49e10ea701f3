// A file gets its name in a folder once it is whole and synced, and the manifest is sent last: whoever finds that finds all.
#include "cli/transfer/dataset/places.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "cli/client/progress.h"
#include "cli/transfer/dataset/builder.h"
#include "cli/transfer/dataset/web_file.h"
#include "core/access/sha256.h"
#include "core/os/os_disk.h"

namespace ringlet::cli {
namespace {

bool is_path(const std::string& address) { return address.find("://") == std::string::npos; }

class FolderFile final : public DataSetStream {
 public:
  static Result<std::unique_ptr<DataSetStream>> open(const std::string& path) {
    const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd >= 0) return std::make_unique<FolderFile>(path, fd);
    return fail(errno == ENOENT ? Errc::not_found : Errc::io, "cannot read " + path + ": " + std::strerror(errno));
  }
  FolderFile(std::string path, int fd) : path_(std::move(path)), fd_(fd) {}
  ~FolderFile() override { ::close(fd_); }
  Result<Bytes> read() override {
    Bytes piece;
    resize_for_overwrite(piece, kDataSetPieceBytes);
    const ssize_t got = ::read(fd_, piece.data(), piece.size());
    if (got < 0) return fail(Errc::io, "cannot read " + path_ + ": " + std::strerror(errno));
    piece.resize(static_cast<size_t>(got));
    return piece;
  }

 private:
  const std::string path_;
  const int fd_;
};

class FolderSource final : public DataSetSource {
 public:
  explicit FolderSource(std::string path) : path_(std::move(path)) {}
  Result<std::unique_ptr<DataSetStream>> open(const std::string& name) override {
    return FolderFile::open(path_ + "/" + name);
  }

 private:
  const std::string path_;
};

class WebStream final : public DataSetStream {
 public:
  explicit WebStream(std::unique_ptr<WebFile> file) : file_(std::move(file)) {}
  Result<Bytes> read() override { return file_->read(kDataSetPieceBytes); }

 private:
  const std::unique_ptr<WebFile> file_;
};

class WebSource final : public DataSetSource {
 public:
  explicit WebSource(WebAddress address) : address_(std::move(address)) {}
  Result<std::unique_ptr<DataSetStream>> open(const std::string& name) override {
    TRY(auto file, WebFile::get(address_, name));
    return std::make_unique<WebStream>(std::move(file));
  }

 private:
  const WebAddress address_;
};

Status check_file(const std::string& folder, const DataSetFile& listed) {
  const std::string path = folder + "/" + listed.name();
  TRY(const auto file, FolderFile::open(path));
  Sha256 hash;
  while (true) {
    TRY(const Bytes piece, file->read());
    if (piece.empty()) break;
    hash.add(piece);
  }
  if (hash.finish_as_hex() == listed.sha256) return {};
  return fail(Errc::corrupt, path + " does not match the manifest: build the data set again");
}

Status copy_file(const std::string& from, OsDisk& to, const std::string& name) {
  TRY(const auto file, FolderFile::open(from));
  const std::string unfinished = name + ".unfinished";
  TRY(const auto copy, to.open(unfinished, OpenMode::create_or_open));
  TRY_STATUS(copy->truncate_now(0));
  for (uint64_t at = 0;;) {
    TRY(const Bytes piece, file->read());
    if (piece.empty()) break;
    TRY_STATUS(copy->write_now(at, piece));
    at += piece.size();
  }
  TRY_STATUS(copy->sync_now());
  TRY_STATUS(to.rename(unfinished, name));
  return to.sync_directory("");
}

}  // namespace

Result<std::unique_ptr<DataSetSource>> open_data_set_source(const std::string& address) {
  if (is_path(address)) {
    if (!address.starts_with('/'))
      return fail(Errc::config, "the directory must be an absolute path, not '" + address + "'");
    return std::make_unique<FolderSource>(address);
  }
  TRY(WebAddress web, WebAddress::parse(address));
  return std::make_unique<WebSource>(std::move(web));
}

Status publish_data_set(const std::string& path, const std::string& address, bool quiet) {
  TRY(const SealedDataSet set, seal_data_set(path));
  Progress progress("dataset publish", quiet);
  std::unique_ptr<OsDisk> folder;
  WebAddress web;
  if (is_path(address)) {
    TRY(folder, OsDisk::open(address));
  } else {
    TRY(web, WebAddress::parse(address));
  }
  const auto send = [&](const std::string& name, uint64_t bytes) -> Status {
    const std::string from = path + "/" + name;
    if (folder) return copy_file(from, *folder, name);
    TRY(const auto file, FolderFile::open(from));
    return WebFile::put(web, name, bytes, [&file] { return file->read(); });
  };
  uint64_t done = 0, rows = 0;
  for (const DataSetFile& file : set.manifest.files) {
    Status sent = check_file(path, file);
    if (sent) sent = send(file.name(), file.bytes);
    if (!sent) {
      progress.clear();
      return sent;
    }
    progress.update(done += file.bytes, set.manifest.bytes(), rows += file.rows);
  }
  progress.clear();
  struct stat about{};
  const std::string manifest(kDataSetManifest);
  if (::stat((path + "/" + manifest).c_str(), &about) != 0)
    return fail(Errc::io, "cannot read " + path + "/" + manifest);
  return send(manifest, static_cast<uint64_t>(about.st_size));
}

}  // namespace ringlet::cli
