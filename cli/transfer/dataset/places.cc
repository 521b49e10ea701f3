// Each file is checked against the manifest before it is sent.
#include "cli/transfer/dataset/places.h"

#include "cli/client/progress.h"
#include "cli/transfer/dataset/builder.h"
#include "core/catalog/logins/sha256.h"
#include "net/client/stores.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

Status check_file(ObjectStore& from, const std::string& folder, const DataSetFile& listed) {
  TRY(const auto file, from.get(listed.name(), 0));
  Sha256 hash;
  while (true) {
    TRY(const Bytes piece, file->read());
    if (piece.empty()) break;
    hash.add(piece);
  }
  if (hash.finish_as_hex() == listed.sha256) return {};
  return fail(Errc::corrupt, folder + "/" + listed.name() + " does not match the manifest: build the data set again");
}

Status send_file(ObjectStore& from, ObjectStore& to, const std::string& name, uint64_t bytes) {
  std::unique_ptr<ObjectReader> file;
  return to.put(name, bytes, [&](uint64_t offset) -> Result<Bytes> {
    if (offset == 0) {
      TRY(file, from.get(name, 0));
    }
    return file->read();
  });
}

}  // namespace

Status publish_data_set(const std::string& path, const StoreAddress& address, bool quiet) {
  TRY(const SealedDataSet set, seal_data_set(path));
  TRY(const std::string folder, whole_path(path));
  TRY(const auto from, client::open_store({.url = folder}, {}));
  TRY(const auto to, client::open_store(address, {.creates_directory = true, .retry_seconds = 10}));
  Progress progress("dataset publish", quiet);
  uint64_t done = 0, rows = 0;
  for (const DataSetFile& file : set.manifest.files) {
    Status sent = check_file(*from, path, file);
    if (sent) sent = send_file(*from, *to, file.name(), file.bytes);
    if (!sent) {
      progress.clear();
      return sent;
    }
    progress.update(done += file.bytes, set.manifest.bytes(), rows += file.rows);
  }
  progress.clear();
  const std::string name(kDataSetManifest);
  TRY(const Bytes manifest, from->get_whole(name, kDataSetManifestBytesMax));
  return send_file(*from, *to, name, manifest.size());
}

}  // namespace ringlet::cli
