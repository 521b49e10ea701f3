// DataSets: this node's part in data sets. The catalog says which sets a table has and which one is in use (data_set_plan.h); each node
// fetches the files of its ranges of every set that waits, and says so in the catalog when all of them are there, checked.
//
//   fetch    piece by piece into an unfinished sstable, hashed on the way -> read back -> made this manifest's, in place -> committed
// Always holds
//   - what does not have the hash that the manifest names is never committed, nor a file that fails its read-back
//   - each file is committed by itself: after a power cut the next start goes on with those that are missing
//   - a failed fetch is tried again, later each time, until the set is removed; status() says why it failed
//   - a switch is one command of the catalog, refused until every node of the ring is ready or named as one to leave out: a request sees the
//     set before it or the one after it, whole, whichever replicas answer
//   - no read asks a node that was left out, until that node has fetched its part and said so in the catalog
//   - once in use a set is a table like others to changes of the ring: those who take over ranges get their rows from those who had them
// On shard 0's executor; fetching is done on a store thread, within the rate of merges and the set's own.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/env/clock.h"
#include "core/env/event.h"
#include "core/env/task_group.h"
#include "core/features/dataset/data_set_entries.h"
#include "core/features/dataset/data_set_plan.h"
#include "core/features/jobs/ring_jobs.h"
#include "core/features/stores/object_store.h"
#include "core/features/stores/store_threads.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

class Node;

struct DataSetStatus {
  std::string keyspace, table, name;
  const char* state = "";  // in use, loading, ready, kept, refused
  std::string source;
  uint64_t files = 0, files_done = 0, bytes = 0, bytes_done = 0;  // of this node's fetch, while one runs
  std::string problem;                                            // of the last try
  std::vector<std::string> behind;                                // nodes that lack some of it
};

class DataSets final : public JobSource {
 public:
  // The node outlives it.
  DataSets(Node& node, OpenStore open, StoreThreads* threads = nullptr)
      : node_(node), open_(std::move(open)), threads_(threads) {}
  void start();
  Task<void> stop();  // before the node stops: a fetch under way ends at its next piece

  // Has the set's files fetched from now on, and returns its name. `sha256`, of the manifest, may be empty: then it is what the source says.
  Task<Result<std::string>> load(DataSetWish wish);
  // "" for the only one that waits. Errc::busy: it is not ready. Returns its name once it is in use on every node that is alive.
  // `without`: addresses of nodes that need not be ready.
  Task<Result<std::string>> switch_to(std::string keyspace, std::string table, std::string set,
                                      std::vector<std::string> without = {});
  Task<Result<std::string>> roll_back(std::string keyspace, std::string table);
  Task<Status> remove(std::string keyspace, std::string table, std::string set);
  // From now on the table loads each new set at the wish's source and switches to it. Returns the name of the one that is there now.
  Task<Result<std::string>> follow(DataSetWish wish, uint64_t every_seconds);
  Task<Status> unfollow(std::string keyspace, std::string table);
  std::vector<DataSetFollow> follows() const;  // without their credentials
  Task<std::vector<DataSetStatus>> status();
  // Reads all files of a set, and fetches those again that are damaged: returns how many.
  Task<Result<uint64_t>> mend(TableRef set);

  // A load is a job until every node has its part. Cancelling it removes the set.
  void add_jobs(const RingRef& ring, std::vector<RingJob>& jobs) const override;
  Task<Status> cancel_job(RingJob job) override;

 private:
  struct Fetch {  // of one set
    std::atomic<uint64_t> files = 0, files_done = 0, bytes = 0, bytes_done = 0;
    std::atomic<bool> is_removed = false;  // the file that is being fetched is no longer needed
    std::string problem;
    Instant next_try{};
    Duration wait{};
  };
  struct Wanted {
    TableRef table;
    DataSetNote note;
  };
  struct Opened {
    std::unique_ptr<ObjectStore> source;
    DataSetManifest manifest;
  };

  Task<void> keep();
  std::optional<Wanted> next_wanted(const RingRef& ring, Instant& look_at);
  Task<Status> bring(const Wanted& wanted, const RingRef& ring, Fetch& fetch);
  Task<Result<std::vector<DataSetFile>>> missing_files(const TableId& set, uint8_t bits,
                                                       std::vector<DataSetFile> files);
  Task<Result<std::vector<ManifestFile>>> damaged_files(TableId set);
  Task<Result<Opened>> open(StoreAddress address, Bytes& sha256);
  Task<Status> add_file(const Wanted& wanted, ObjectStore& source, const DataSetFile& file, Uuid manifest, Fetch& fetch,
                        std::optional<FileId> replaced = {});
  Result<DataSetManifest> read_manifest(ObjectStore& source, Bytes& sha256) const;
  Status check_space(const std::vector<DataSetFile>& files) const;
  Task<Status> fetch_file(const Wanted& wanted, ObjectStore& source, const DataSetFile& file, FileId id, Uuid manifest,
                          Fetch& fetch);
  Task<Status> read_back(const std::string& path, uint64_t bytes, uint32_t checksum);
  Task<Result<uint32_t>> copy(ObjectStore& source, const DataSetFile& file, const std::string& path,
                              const Wanted& wanted, Fetch& fetch);
  Task<Result<Bytes>> read_resuming(ObjectStore& source, const std::string& name, uint64_t offset,
                                    std::unique_ptr<ObjectReader>& stream);
  Task<Status> pace(uint64_t bytes, uint64_t bytes_per_second = 0);
  Task<Status> commit(const TableId& set, FileId id, std::optional<FileId> replaced);
  Task<void> warm_up(TableId set);
  using Plan = std::function<Result<CatalogCommand>(const Schema&)>;
  Task<Status> propose(Plan plan);
  Task<Result<std::string>> use(std::string keyspace, std::string table, TableRef next, DataSetNote::Stage before,
                                std::vector<std::string> without);

  // data_sets_follow.cc
  Task<void> keep_following();
  Task<void> follow_step(DataSetFollow before);
  Task<Status> check_location(DataSetFollow& follow);
  Task<Status> switch_when_ready(DataSetFollow& follow);

  Node& node_;
  const OpenStore open_;
  StoreThreads* const threads_;
  std::map<TableId, std::unique_ptr<Fetch>> fetches_;
  std::set<TableId> warmed_;                   // since this node started
  std::map<std::string, Instant> checked_at_;  // of followed locations, by entry
  std::atomic<bool> stopping_{false};          // read on other threads
  Event changed_;
  TaskGroup running_;
  Instant free_at_;  // by the set's own rate
};

}  // namespace ringlet
