// ObjectStore: named files in a directory, an S3 bucket or on a web server. Names are relative and '/'-separated.
//
// Always holds
//   - an object appears under its name, whole and durable, when put() succeeds; a failed put() leaves the old object or the new one
//   - Errc::not_found means that the store works and lacks the object
//   - a store repeats a request after a transient error, within StoreUse::retry_seconds
//   - every call blocks its thread, and a store is used by one thread at a time
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/features/stores/store_address.h"

namespace ringlet {

inline constexpr size_t kObjectPieceBytes = size_t{64} << 10;  // hashed without a pause, perhaps on the core of a shard

// May the same call succeed in a moment? True for errors of the network and for an overloaded server.
inline bool is_transient(const Error& error) { return error.code == Errc::unavailable || error.code == Errc::timeout; }

class ObjectReader {  // its store outlives it
 public:
  virtual ~ObjectReader() = default;
  virtual Result<Bytes> read() = 0;  // the next piece, at most kObjectPieceBytes; empty at the end
};

class ObjectStore {
 public:
  // Like ObjectReader::read(). `offset` is where the last piece ended, or 0: a store may read the same bytes several times.
  using Pieces = std::function<Result<Bytes>(uint64_t offset)>;
  using Visitor = std::function<Status(std::string_view name, uint64_t bytes)>;

  virtual ~ObjectStore() = default;
  virtual Result<std::unique_ptr<ObjectReader>> get(const std::string& name, uint64_t offset) = 0;
  virtual Status put(const std::string& name, uint64_t bytes, const Pieces& pieces) = 0;
  // The objects directly in `folder`, by their names in it. A missing folder is empty. The visitor's error ends the listing.
  virtual Status list(const std::string& folder, const Visitor& visit) = 0;
  virtual Status remove(const std::string& name) = 0;  // succeeds if the object is absent

  Result<Bytes> get_whole(const std::string& name, size_t bytes_max);  // Errc::corrupt if it is larger
  Status put_whole(const std::string& name, BytesView bytes);
};

struct StoreUse {
  bool creates_directory = false;  // otherwise a missing directory is an error, as when a disk is not mounted
  const std::atomic<bool>* cancelled = nullptr;  // once set, waits for the network end with Errc::cancelled
  int silent_seconds_max = 60;                   // how long a server may send or accept nothing
  int retry_seconds = 2;                         // for how long a request is repeated after its first failure
  std::vector<std::string>* warnings = nullptr;  // opening adds what the user should know about the destination
};
// Errc::config: the address is invalid.
using OpenStore = std::function<Result<std::unique_ptr<ObjectStore>>(const StoreAddress&, const StoreUse&)>;

}  // namespace ringlet
