// BackupRepository: the backups at one destination.
//
//   backups/NAME                 a backup's manifest (backup_records.h)
//   nodes/NODE/parts/ID.NAME     a node's part of the backup with that ID and name
//     ...ID.NAME.unfinished      empty; stands for the part during the upload, so that the files of a failed backup can be listed
//   nodes/NODE/data/OBJECT       up to kBackupObjectBytes of an sstable, sealed; shared by all backups that have the sstable
//   nodes/NODE/corrupt/OBJECT    left by verify(), so that the node's next backup uploads the object again
//
// Everything runs on one executor whose thread may block. Names from the store are parsed, and never used as local paths.
#pragma once

#include <set>

#include "core/env/env.h"
#include "core/features/backup/backup_job.h"
#include "core/features/stores/object_store.h"

namespace ringlet {

class DiskReserve;

struct TransferProgress {
  std::atomic<uint64_t> bytes = 0, bytes_done = 0;
};

struct ListedBackup {
  BackupHead head;      // only its name if there is a problem
  std::string problem;  // why the manifest cannot be read
};

struct BackupListing {
  std::vector<ListedBackup> backups;
  std::set<std::string> unfinished;  // failed or were cancelled, and their files are kept for the next attempt
};

class BackupRepository {
 public:
  struct Parts {  // all outlive it
    Env& env;
    ObjectStore& store;
    const BackupTarget& target;
    const std::atomic<bool>& cancelled;
    TransferProgress* progress = nullptr;  // set for a job
    DiskReserve* reserve = nullptr;        // which a download may use up; null: it may not
  };
  explicit BackupRepository(Parts parts) : parts_(parts) {}

  Task<Result<std::vector<ListedBackup>>> list(std::string name_prefix);
  // The backups that these nodes have uploaded files for, whether or not they were finished.
  Task<Result<std::set<std::string>>> names_begun_by(std::vector<NodeId> nodes);
  Task<Result<std::optional<BackupHead>>> find(std::string name);         // Errc::corrupt: it exists and is unreadable
  Task<Result<BackupManifest>> manifest(std::string name);                // Errc::not_found
  Task<Result<std::vector<SnapshotManifest>>> contents(BackupHead head);  // of the parts that can be read
  Task<Status> commit(const BackupManifest& manifest);
  Task<Status> remove(std::string name);  // the manifest; clean() frees the space
  Task<Status> probe(NodeId node);        // checks that the store can be listed, written and deleted from

  // Uploads what the store lacks of the job's local snapshot, then the node's part.
  Task<Result<BackupCounts>> upload(const BackupJob& job, NodeId node);
  // Deletes the node's parts that no manifest names, and the objects that no part lists. Returns how many parts remain.
  Task<Result<size_t>> clean(NodeId node);
  // Creates the job's local snapshot from the parts that are assigned to this node, or continues with it.
  Task<Result<BackupCounts>> download(const BackupJob& job, NodeId node);
  Task<Result<BackupCounts>> verify(const BackupJob& job);  // reads every byte

  // The node's part of a backup, reduced to one sstable. Errc::not_found: the backup does not have it.
  Task<Result<BackupPart>> find_file(BackupHead head, NodeId node, TableId table, FileId id);
  Task<Status> fetch_file(const BackupPart& found, std::string path);  // what find_file() found, to a new local file

 private:
  using Sink = std::function<Status(uint64_t offset, BytesView content)>;
  struct Inventory {                      // of one node's directory, after it was cleaned
    std::map<ObjectId, uint64_t> stored;  // with their sizes
    std::set<ObjectId> verified;
    size_t parts = 0;
    bool has_more_garbage = false;  // than one sweep removes
  };
  struct Piece {  // the content of one object
    NodeId node;
    ObjectId object;
    uint64_t offset = 0, bytes = 0;  // in its file
  };

  Task<Status> next_step();  // before each request: yields, and fails if the work was cancelled
  Task<Result<Bytes>> get_record(std::string name);
  Task<Status> put_record(std::string name, Bytes record);
  Task<Status> remove_object(std::string name);
  Task<Result<std::map<std::string, uint64_t>>> names_in(std::string folder);
  Task<Result<BackupManifest>> manifest_of(const BackupJob& job);
  Task<Result<BackupPart>> part_of(const BackupHead& head, NodeId node);

  Task<Result<Inventory>> sweep(NodeId node, const BackupPart* running);
  Task<Result<bool>> is_needed(std::string part_name, NodeId node, const BackupPart* running);
  Task<Status> check_local(std::string path, const SnapshotFile& file);
  Task<Status> upload_file(std::string path, const SnapshotFile& file, std::vector<Piece> pieces,
                           const Inventory& inventory, BackupCounts& counts);
  Status put_piece(File& file, const Piece& piece);
  Status read_piece(const Piece& piece, const Sink& sink);
  Task<Status> download_part(std::string snapshot, const BackupPart& part, const BackupJob& job, BackupCounts& counts);
  Task<Status> download_file(std::string path, std::string partial, std::vector<Piece> pieces, BackupCounts& counts);

  static std::vector<Piece> pieces_of(const BackupPart& part, const SnapshotFile& file, size_t& next_object);
  Status check_running() const;
  std::unexpected<Error> in_store(const std::string& name, const Error& error) const;
  BytesView key() const { return parts_.target.key; }

  const Parts parts_;
};

}  // namespace ringlet
