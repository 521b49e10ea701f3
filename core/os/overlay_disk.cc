// A file is what the disk below has, up to the least size that the file has had, with changed pages on top and zeros elsewhere.
#include "core/os/overlay_disk.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr uint64_t kPageBytes = 4096;
constexpr int kDepthMax = 12;  // ends a loop of symbolic links

std::string joined(const std::string& folder, const std::string& name) {
  return folder.empty() ? name : folder + "/" + name;
}

std::string without_slash(std::string path) {
  if (path.ends_with('/')) path.pop_back();
  return path;
}

std::unexpected<Error> missing(const std::string& path) {
  return fail(Errc::not_found, "cannot find " + path + " in the data directory");
}

std::unexpected<Error> taken(const std::string& path) { return fail(Errc::exists, path + " already exists"); }

}  // namespace

struct OverlayDisk::Content {
  Content(OverlayDisk& owner, std::string path) : disk(owner), lower_path(std::move(path)) {}
  Content(const Content&) = delete;
  ~Content() {
    const std::scoped_lock lock(disk.mutex_);
    disk.bytes_ -= pages.size() * kPageBytes;
  }

  OverlayDisk& disk;
  const std::string lower_path;  // empty for a new file
  bool is_measured = false;
  uint64_t lower_bytes = 0, size = 0;
  std::map<uint64_t, Bytes> pages;  // by offset; each is whole, with zeros beyond `size`
};

class OverlayDisk::OpenFile final : public File {
 public:
  OpenFile(std::shared_ptr<Content> content, std::unique_ptr<File> lower, std::string path)
      : content_(std::move(content)), disk_(content_->disk), lower_(std::move(lower)), path_(std::move(path)) {}

  Result<size_t> read_now(uint64_t offset, std::span<char> out) override {
    const std::scoped_lock lock(disk_.mutex_);
    if (offset >= content_->size) return 0;
    out = out.first(std::min<uint64_t>(out.size(), content_->size - offset));
    TRY_STATUS(read_lower(offset, out));
    const uint64_t end = offset + out.size();
    const auto& pages = content_->pages;
    for (auto page = pages.lower_bound(offset - offset % kPageBytes); page != pages.end() && page->first < end;
         ++page) {
      const uint64_t from = std::max(offset, page->first), to = std::min(end, page->first + kPageBytes);
      page->second.copy(&out[from - offset], to - from, from - page->first);
    }
    return out.size();
  }

  Status write_now(uint64_t offset, BytesView bytes) override {
    const std::scoped_lock lock(disk_.mutex_);
    while (!bytes.empty()) {
      const uint64_t within = offset % kPageBytes;
      const BytesView part = bytes.substr(0, kPageBytes - within);
      TRY_STATUS(write_to_page(offset - within, within, part));
      offset += part.size();
      bytes.remove_prefix(part.size());
      content_->size = std::max(content_->size, offset);
    }
    return {};
  }

  Status truncate_now(uint64_t size) override {
    const std::scoped_lock lock(disk_.mutex_);
    auto& pages = content_->pages;
    disk_.bytes_ -= kPageBytes * std::erase_if(pages, [size](const auto& page) { return page.first >= size; });
    if (const auto last = pages.find(size - size % kPageBytes); last != pages.end())
      std::ranges::fill(std::span(last->second).subspan(size % kPageBytes), '\0');
    content_->lower_bytes = std::min(content_->lower_bytes, size);
    content_->size = size;
    return {};
  }

  Status reserve_now(uint64_t size) override {
    const std::scoped_lock lock(disk_.mutex_);
    content_->size = std::max(content_->size, size);
    return {};
  }

  Result<uint64_t> size_now() override {
    const std::scoped_lock lock(disk_.mutex_);
    return content_->size;
  }

  Status sync_now() override { return {}; }
  Result<std::optional<size_t>> read_cached(uint64_t /*offset*/, std::span<char> /*out*/) override {
    return std::nullopt;
  }
  Task<Result<size_t>> read(uint64_t offset, std::span<char> out) override { co_return read_now(offset, out); }
  Task<Status> write_and_sync(uint64_t offset, BytesView bytes) override { co_return write_now(offset, bytes); }
  Task<Status> write(uint64_t offset, BytesView bytes) override { co_return write_now(offset, bytes); }
  Task<Status> sync() override { co_return Status{}; }

 private:
  Status read_lower(uint64_t offset, std::span<char> out) {
    size_t got = 0;
    if (offset < content_->lower_bytes) {
      TRY(got, lower_->read_now(offset, out.first(std::min<uint64_t>(out.size(), content_->lower_bytes - offset))));
    }
    std::ranges::fill(out.subspan(got), '\0');
    return {};
  }

  Status write_to_page(uint64_t start, size_t within, BytesView bytes) {
    auto page = content_->pages.find(start);
    if (page == content_->pages.end()) {
      if (start >= content_->lower_bytes && bytes.find_first_not_of('\0') == BytesView::npos) return {};
      if (disk_.bytes_ + kPageBytes > disk_.bytes_max_)
        return fail(Errc::no_space, "cannot write " + path_ +
                                        ": the data directory is read-only, and its changes do not fit into memory "
                                        "(raise --memory, or copy the directory to a writable disk)");
      Bytes copy(kPageBytes, '\0');
      TRY_STATUS(read_lower(start, copy));
      page = content_->pages.emplace(start, std::move(copy)).first;
      disk_.bytes_ += kPageBytes;
    }
    page->second.replace(within, bytes.size(), bytes);
    return {};
  }

  const std::shared_ptr<Content> content_;
  OverlayDisk& disk_;
  const std::unique_ptr<File> lower_;
  const std::string path_;
};

Result<std::unique_ptr<OverlayDisk>> OverlayDisk::over(Disk& lower, uint64_t bytes_max) {
  std::unique_ptr<OverlayDisk> disk(new OverlayDisk(lower, bytes_max));
  disk->add_folder("", lower.list(""), 0);
  TRY_STATUS(disk->entries_[""].listed);
  return disk;
}

void OverlayDisk::add_folder(const std::string& path, const Result<std::vector<std::string>>& names, int depth) {
  entries_[path].listed = names ? Status{} : fail(names.error());
  if (!names) return;
  for (const std::string& name : *names) {
    const std::string child = joined(path, without_slash(name));
    // A symbolic link to a folder is listed as a file.
    const auto inner = depth < kDepthMax ? lower_.list(child) : fail(Errc::io, child + " is nested too deeply");
    if (inner || name.ends_with('/'))
      add_folder(child, inner, depth + 1);
    else
      entries_[child].content = std::make_shared<Content>(*this, child);
  }
}

Status OverlayDisk::check_parent(const std::string& path) const {
  const size_t slash = path.rfind('/');
  const auto parent = entries_.find(slash == std::string::npos ? "" : path.substr(0, slash));
  return parent == entries_.end() || parent->second.content ? missing(path) : parent->second.listed;
}

std::vector<std::string> OverlayDisk::paths_below(const std::string& folder) const {
  const std::string prefix = joined(folder, "");
  std::vector<std::string> paths;
  for (auto at = entries_.upper_bound(prefix); at != entries_.end() && at->first.starts_with(prefix); ++at)
    paths.push_back(at->first);
  return paths;
}

Result<std::unique_ptr<File>> OverlayDisk::open(const std::string& path, OpenMode mode) {
  if (path.starts_with('/') && mode == OpenMode::read) return lower_.open(path, mode);  // an operator's certificate
  const std::scoped_lock lock(mutex_);
  TRY_STATUS(check_parent(path));
  if (entries_.contains(path)) {
    if (mode == OpenMode::create || !entries_[path].content) return taken(path);
  } else {
    if (mode == OpenMode::read || mode == OpenMode::write) return missing(path);
    entries_[path].content = std::make_shared<Content>(*this, "");
  }
  const std::shared_ptr<Content> content = entries_[path].content;
  std::unique_ptr<File> lower;
  if (!content->lower_path.empty()) {
    TRY(lower, lower_.open(content->lower_path, OpenMode::read));
    if (!content->is_measured) {
      TRY(content->size, lower->size_now());
      content->lower_bytes = content->size;
      content->is_measured = true;
    }
  }
  return std::make_unique<OpenFile>(content, std::move(lower), path);
}

Result<bool> OverlayDisk::exists(const std::string& path) {
  if (path.starts_with('/')) return lower_.exists(path);
  const std::scoped_lock lock(mutex_);
  return entries_.contains(without_slash(path));
}

Status OverlayDisk::remove(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  if (!paths_below(without_slash(path)).empty())
    return fail(Errc::io, "cannot remove " + path + ": the folder is not empty");
  return entries_.erase(without_slash(path)) > 0 ? Status{} : missing(path);
}

Status OverlayDisk::rename(const std::string& from, const std::string& to) {
  const std::scoped_lock lock(mutex_);
  const std::string source = without_slash(from), target = without_slash(to);
  if (!entries_.contains(source)) return missing(from);
  TRY_STATUS(check_parent(target));
  if (!paths_below(target).empty()) return taken(to);
  std::vector<std::string> moved = paths_below(source);
  moved.push_back(source);
  for (const std::string& path : moved) {
    Entry entry = std::move(entries_.extract(path).mapped());
    entries_[target + path.substr(source.size())] = std::move(entry);
  }
  return {};
}

Status OverlayDisk::link(const std::string& from, const std::string& to) {
  const std::scoped_lock lock(mutex_);
  const auto source = entries_.find(from);
  if (source == entries_.end() || !source->second.content) return missing(from);
  TRY_STATUS(check_parent(to));
  return entries_.emplace(to, source->second).second ? Status{} : taken(to);
}

Status OverlayDisk::make_directory(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  for (size_t slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1))
    entries_.try_emplace(path.substr(0, slash));
  entries_.try_emplace(without_slash(path));
  return {};
}

Result<std::vector<std::string>> OverlayDisk::list(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  const auto folder = entries_.find(without_slash(path));
  if (folder == entries_.end()) return missing(path);
  if (folder->second.content) return fail(Errc::io, "cannot list " + path + ": it is not a folder");
  TRY_STATUS(folder->second.listed);
  std::vector<std::string> names;
  for (const std::string& below : paths_below(folder->first))
    if (const std::string name = below.substr(joined(folder->first, "").size()); !name.contains('/'))
      names.push_back(entries_[below].content ? name : name + "/");
  std::ranges::sort(names);
  return names;
}

Result<DiskSpace> OverlayDisk::space() {
  const std::scoped_lock lock(mutex_);
  return DiskSpace{.total_bytes = bytes_max_, .free_bytes = bytes_max_ - bytes_};
}

}  // namespace ringlet
