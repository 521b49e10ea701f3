// Every step against the store can be repeated, which is how a job resumes.
#include "core/features/backup/backup_repository.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/catalog/logins/password_hash.h"
#include "core/features/backup/corrupt_parts.h"
#include "core/features/backup/restore_mapping.h"
#include "core/features/backup/sealed_object.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/storage/metadata/disk_reserve.h"
#include "core/storage/sstable/sstable.h"
#include "core/storage/sstable/stray_files.h"

namespace ringlet {
namespace {

constexpr size_t kBackupsListedMax = 10'000, kObjectsListedMax = 200'000, kNameBytesMax = 128;
constexpr size_t kSweepsMax = 100;
constexpr uint64_t kTailBytes = 16 << 10;
constexpr std::string_view kUnfinished = ".unfinished";

std::string manifest_name(const std::string& name) { return "backups/" + name; }
std::string node_folder(const NodeId& node, const char* kind) { return "nodes/" + to_string(node) + "/" + kind; }
std::string object_name(const NodeId& node, const char* kind, const ObjectId& id) {
  return node_folder(node, kind) + "/" + to_string(id);
}
std::string part_name(const NodeId& node, const Uuid& backup, const std::string& name) {
  return node_folder(node, "parts") + "/" + to_string(backup) + "." + name;
}
bool is_part_name(std::string_view name) { return name.contains('.') && parse_uuid(name.substr(0, name.find('.'))); }
bool is_unfinished(std::string_view name) { return name.ends_with(kUnfinished); }
bool is_lost(const Error& error) { return error.code == Errc::corrupt || error.code == Errc::not_found; }

// The same sstable gets the same objects in every backup. Its tail, with the index and statistics, tells it from a file that got the
// same number after the data directory was put back to an earlier state.
void name_objects(Disk& disk, const std::string& path, const SnapshotFile& file, BytesView key,
                  std::vector<ObjectId>& objects) {
  Bytes identity(static_cast<size_t>(std::min(file.bytes, kTailBytes)), '\0');
  if (const auto opened = disk.open(path, OpenMode::read))
    std::ignore = (*opened)->read_now(file.bytes - identity.size(), identity);
  ByteWriter out(identity);
  encode_snapshot_file(file, out);
  const Bytes seed = hmac_sha256(hmac_sha256(key, "names"), identity);
  for (uint64_t n = 0; n < objects_of(file); ++n)
    objects.push_back(uuid_from_bytes(hmac_sha256(seed, std::to_string(n)).substr(0, 16)));
}

bool is_wanted(const SnapshotFile& file, const Schema& schema, const RestoreRequest& request) {
  const TableRef table = schema.table(file.table);
  return table && is_requested(*table, request);
}

// The backed-up node may have used its reserve, so this one may too.
Status check_space(Disk& disk, uint64_t to_download, bool may_use_reserve) {
  TRY(const DiskSpace space, disk.space());
  uint64_t usable = space.free_bytes;
  if (const auto reserve = disk.open(DiskReserve::kFile, OpenMode::read); reserve && may_use_reserve)
    usable += (*reserve)->size_now().value_or(0);
  if (to_download == 0 || to_download < usable) return {};
  return fail(Errc::no_space, "the restore needs " + byte_size(to_download) + " on this node, but only " +
                                  byte_size(usable) +
                                  " are free: free some space, use a larger disk, or restore one table at a time");
}

}  // namespace

Status BackupRepository::check_running() const {
  return parts_.cancelled ? fail(Errc::cancelled, "the transfer was cancelled") : Status{};
}

std::unexpected<Error> BackupRepository::in_store(const std::string& name, const Error& error) const {
  return fail(error.code, parts_.target.store.url + "/" + name +
                              (error.code == Errc::corrupt ? " is corrupt: " : ": ") + error.detail);
}

Task<Status> BackupRepository::next_step() {
  co_await Executor::current()->yield_if_due();
  co_return check_running();
}

// --- records ------------------------------------------------------------------------------------------------------------

Task<Result<Bytes>> BackupRepository::get_record(std::string name) {
  CO_TRY_STATUS(co_await next_step());
  co_return parts_.store.get_whole(name, kBackupRecordBytesMax);
}

Task<Status> BackupRepository::put_record(std::string name, Bytes record) {
  if (record.size() > kBackupRecordBytesMax)
    co_return fail(Errc::invalid,
                   "the backup has too many tables or files: compact them, or back up one keyspace at a time");
  CO_TRY_STATUS(co_await next_step());
  CO_TRY_STATUS(parts_.store.put_whole(name, record));
  CO_TRY(const Bytes stored, co_await get_record(name));
  if (stored != record) co_return in_store(name, {Errc::corrupt, "it differs from what was just written"});
  co_return Status{};
}

Task<Status> BackupRepository::remove_object(std::string name) {
  CO_TRY_STATUS(co_await next_step());
  co_return parts_.store.remove(name);
}

// Names that Ringlet cannot have written are left out.
Task<Result<std::map<std::string, uint64_t>>> BackupRepository::names_in(std::string folder) {
  std::map<std::string, uint64_t> names;
  const ObjectStore::Visitor note = [&](std::string_view name, uint64_t bytes) -> Status {
    const auto is_plain = [](char c) { return c > ' ' && c < '\x7f' && c != '/' && c != '\\'; };
    if (name.size() <= kNameBytesMax && !name.starts_with('.') && std::ranges::all_of(name, is_plain))
      names.emplace(name, bytes);
    if (names.size() <= kBackupsListedMax) return {};
    return in_store(folder,
                    {Errc::invalid, "it has more than " + grouped(kBackupsListedMax) + " files: use another prefix"});
  };
  CO_TRY_STATUS(co_await next_step());
  CO_TRY_STATUS(parts_.store.list(folder, note));
  co_return names;
}

Task<Result<std::optional<BackupHead>>> BackupRepository::find(std::string name) {
  CO_TRY_STATUS(check_snapshot_name(name));
  const auto record = co_await get_record(manifest_name(name));
  if (!record && record.error().code == Errc::not_found) co_return std::optional<BackupHead>();
  if (!record) co_return fail(record.error());
  auto head = decode_backup_head(*record);
  if (head && head->name != name) head = fail(Errc::corrupt, "it belongs to the backup " + head->name);
  if (!head) co_return in_store(manifest_name(name), head.error());
  co_return std::optional(*std::move(head));
}

Task<Result<std::vector<ListedBackup>>> BackupRepository::list(std::string name_prefix) {
  CO_TRY(const auto names, co_await names_in("backups"));
  std::vector<ListedBackup> backups;
  for (const auto& [name, bytes] : names) {
    if (!name.starts_with(name_prefix) || is_unfinished(name) || !check_snapshot_name(name)) continue;
    auto found = co_await find(name);
    if (!found && found.error().code != Errc::corrupt && found.error().code != Errc::invalid)
      co_return fail(found.error());
    if (!found)
      backups.push_back({{.name = name}, found.error().detail});
    else if (const std::optional<BackupHead>& head = *found)
      backups.push_back({*head, {}});
  }
  co_return backups;
}

Task<Result<std::set<std::string>>> BackupRepository::names_begun_by(std::vector<NodeId> nodes) {
  std::set<std::string> backups;
  for (const NodeId& node : nodes) {
    CO_TRY(const auto parts, co_await names_in(node_folder(node, "parts")));
    for (const auto& [part, bytes] : parts) {
      std::string name = part.substr(part.find('.') + 1);
      while (is_unfinished(name)) name.resize(name.size() - kUnfinished.size());
      if (is_part_name(part) && check_snapshot_name(name)) backups.insert(std::move(name));
    }
  }
  co_return backups;
}

Task<Result<BackupManifest>> BackupRepository::manifest(std::string name) {
  CO_TRY_STATUS(check_snapshot_name(name));
  const auto record = co_await get_record(manifest_name(name));
  if (!record && record.error().code == Errc::not_found)
    co_return fail(Errc::not_found, "there is no backup " + name + " at " + parts_.target.store.url +
                                        "; list them with `ringlet backup list --from " + parts_.target.store.url +
                                        "`");
  if (!record) co_return fail(record.error());
  auto manifest = decode_backup_manifest(*record, key());
  if (manifest && manifest->head.name != name)
    manifest = fail(Errc::corrupt, "it belongs to the backup " + manifest->head.name);
  co_return manifest ? std::move(manifest) : in_store(manifest_name(name), manifest.error());
}

Task<Result<BackupManifest>> BackupRepository::manifest_of(const BackupJob& job) {
  CO_TRY(BackupManifest found, co_await manifest(job.request.snapshot));
  if (found.head.id != job.backup)
    co_return fail(Errc::invalid, "the backup " + found.head.name + " was replaced meanwhile");
  co_return found;
}

Task<Result<BackupPart>> BackupRepository::part_of(const BackupHead& head, NodeId node) {
  const std::string name = part_name(node, head.id, head.name);
  CO_TRY(const Bytes record, co_await get_record(name));
  auto part = decode_backup_part(record, key());
  if (part && (part->backup != head.id || part->node != node))
    part = fail(Errc::corrupt, "it belongs to another backup or node");
  co_return part ? std::move(part) : in_store(name, part.error());
}

Task<Result<std::vector<SnapshotManifest>>> BackupRepository::contents(BackupHead head) {
  std::vector<SnapshotManifest> parts;
  for (const NodeId& node : head.nodes) {
    auto part = co_await part_of(head, node);
    if (!part && !is_lost(part.error())) co_return fail(part.error());
    if (part) parts.push_back(std::move(part->snapshot));
  }
  co_return parts;
}

Task<Status> BackupRepository::commit(const BackupManifest& manifest) {
  return put_record(manifest_name(manifest.head.name),
                    encode_backup_manifest(manifest, key(), parts_.env.rng.secret(kSealedRandomBytes)));
}

Task<Status> BackupRepository::remove(std::string name) {
  CO_TRY_STATUS(check_snapshot_name(name));
  co_return co_await remove_object(manifest_name(name));
}

Task<Status> BackupRepository::probe(NodeId node) {
  CO_TRY_STATUS(co_await names_in(node_folder(node, "parts")));
  // Without a pause in between, in which another request would remove the object.
  const Bytes text = "Ringlet can write here.\n";
  CO_TRY_STATUS(co_await next_step());
  CO_TRY_STATUS(parts_.store.put_whole(node_folder(node, "probe"), text));
  CO_TRY(const Bytes stored, parts_.store.get_whole(node_folder(node, "probe"), kBackupRecordBytesMax));
  if (stored != text)
    co_return in_store(node_folder(node, "probe"), {Errc::corrupt, "it differs from what was just written"});
  co_return co_await remove_object(node_folder(node, "probe"));
}

// --- objects ------------------------------------------------------------------------------------------------------------

std::vector<BackupRepository::Piece> BackupRepository::pieces_of(const BackupPart& part, const SnapshotFile& file,
                                                                 size_t& next_object) {
  MUST(objects_of(file) <= part.objects.size() - next_object);
  std::vector<Piece> pieces;
  for (uint64_t at = 0; at < file.bytes; at += kBackupObjectBytes)
    pieces.push_back({part.node, part.objects[next_object++], at, std::min(kBackupObjectBytes, file.bytes - at)});
  return pieces;
}

Status BackupRepository::put_piece(File& file, const Piece& piece) {
  const Bytes random = parts_.env.rng.secret(kSealedRandomBytes);
  std::unique_ptr<ObjectSealer> sealer;
  uint64_t at = 0;
  const ObjectStore::Pieces next = [&](uint64_t offset) -> Result<Bytes> {
    TRY_STATUS(check_running());
    if (offset == 0) {
      sealer = std::make_unique<ObjectSealer>(key(), piece.object.bytes(), piece.bytes, random);
      at = piece.offset;
    }
    if (sealer->is_done()) return Bytes();
    Bytes content(sealer->next_frame_bytes(), '\0');
    TRY(const size_t read, file.read_now(at, content));
    if (read != content.size()) return fail(Errc::io, "an sstable was truncated while it was being uploaded");
    at += read;
    return sealer->seal(content);
  };
  return parts_.store.put(object_name(piece.node, "data", piece.object), sealed_bytes(key(), piece.bytes), next);
}

// `sink` gets only content that has passed its check, and never more than the piece has.
Status BackupRepository::read_piece(const Piece& piece, const Sink& sink) {
  const std::string name = object_name(piece.node, "data", piece.object);
  TRY(const auto reader, parts_.store.get(name, 0));
  ObjectOpener opener(key(), piece.object.bytes());
  for (uint64_t done = 0;;) {
    TRY_STATUS(check_running());
    TRY(const Bytes sealed, reader->read());
    const auto content = opener.feed(sealed);
    if (!content) return in_store(name, content.error());
    if (done + content->size() > piece.bytes || (sealed.empty() && (done < piece.bytes || !opener.finish())))
      return in_store(name, {Errc::corrupt, "it has the wrong size"});
    if (sealed.empty()) return {};
    if (sink && !content->empty()) TRY_STATUS(sink(piece.offset + done, *content));
    done += content->size();
  }
}

// --- cleaning -----------------------------------------------------------------------------------------------------------

// In doubt a part is needed: an unreadable manifest may be repaired, or be of a newer release.
Task<Result<bool>> BackupRepository::is_needed(std::string name, NodeId node, const BackupPart* running) {
  const size_t dot = name.find('.');
  const auto id = parse_uuid(std::string_view(name).substr(0, dot));
  MUST(id && dot != std::string::npos);
  if (is_unfinished(name)) co_return false;
  if (running != nullptr && running->backup == *id) co_return true;
  const auto found = co_await find(name.substr(dot + 1));
  if (!found && (found.error().code == Errc::corrupt || found.error().code == Errc::invalid)) co_return true;
  if (!found) co_return fail(found.error());
  const std::optional<BackupHead>& head = *found;
  co_return head && head->id == *id&& std::ranges::count(head->nodes, node) > 0;
}

Task<Result<BackupRepository::Inventory>> BackupRepository::sweep(NodeId node, const BackupPart* running) {
  Inventory inventory;
  std::set<ObjectId> needed;
  if (running != nullptr) needed.insert(running->objects.begin(), running->objects.end());
  bool knows_all = true;
  const std::string parts = node_folder(node, "parts") + "/", data = node_folder(node, "data");
  CO_TRY(const auto names, co_await names_in(node_folder(node, "parts")));
  for (const auto& [name, bytes] : names) {
    if (!is_part_name(name)) continue;
    CO_TRY(const bool stays, co_await is_needed(name, node, running));
    if (!stays) {
      CO_TRY_STATUS(co_await remove_object(parts + name));
      continue;
    }
    ++inventory.parts;
    const auto record = co_await get_record(parts + name);
    if (!record && !is_lost(record.error())) co_return fail(record.error());
    const auto part = record ? decode_part_head(*record) : fail(record.error());
    if (!part || needed.size() > kObjectsListedMax) {
      knows_all = false;
      parts_.env.log.warning("backup", "no space is freed at the destination while " + parts_.target.store.url + "/" +
                                           parts + name + " cannot be read: delete that backup");
      continue;
    }
    needed.insert(part->objects.begin(), part->objects.end());
    if (part->is_sound) inventory.verified.insert(part->objects.begin(), part->objects.end());
  }

  std::set<std::string> garbage;  // what does not fit goes next time
  const ObjectStore::Visitor note = [&](std::string_view name, uint64_t bytes) -> Status {
    const auto id = parse_uuid(is_unfinished(name) ? name.substr(0, name.rfind('.')) : name);
    if (!id) return {};
    if (!is_unfinished(name) && needed.contains(*id))
      inventory.stored[*id] = bytes;
    else if (knows_all && garbage.size() < kBackupsListedMax)
      garbage.insert(data + "/" + std::string(name));
    return {};
  };
  CO_TRY_STATUS(co_await next_step());
  CO_TRY_STATUS(parts_.store.list(data, note));
  inventory.has_more_garbage = garbage.size() == kBackupsListedMax;
  for (const std::string& name : garbage) CO_TRY_STATUS(co_await remove_object(name));

  CO_TRY(const auto marks, co_await names_in(node_folder(node, "corrupt")));
  for (const auto& [name, bytes] : marks) {
    const auto id = parse_uuid(name);
    if (!id) continue;
    inventory.verified.erase(*id);
    if (!needed.contains(*id)) CO_TRY_STATUS(co_await remove_object(object_name(node, "corrupt", *id)));
  }
  co_return inventory;
}

Task<Result<size_t>> BackupRepository::clean(NodeId node) {
  for (size_t sweeps = 1;; ++sweeps) {
    CO_TRY(const Inventory inventory, co_await sweep(node, nullptr));
    if (!inventory.has_more_garbage || sweeps == kSweepsMax) co_return inventory.parts;
  }
}

// --- uploading ----------------------------------------------------------------------------------------------------------

Task<Status> BackupRepository::check_local(std::string path, const SnapshotFile& file) {
  CO_TRY(const auto reader, SstableReader::open_at(parts_.env.disk, std::move(path), file.id));
  CO_TRY(const auto check, reader->check());
  for (bool more = true; more;) {
    CO_TRY_STATUS(check_running());
    CO_TRY(more, check->step());
    co_await Executor::current()->yield_if_due();
  }
  co_return Status{};
}

// A corrupt sstable is uploaded as it is, because a restore can salvage its other rows.
Task<Status> BackupRepository::upload_file(std::string path, const SnapshotFile& file, std::vector<Piece> pieces,
                                           const Inventory& inventory, BackupCounts& counts) {
  const auto is_stored = [&](const Piece& piece) {
    const auto found = inventory.stored.find(piece.object);
    return found != inventory.stored.end() && found->second == sealed_bytes(key(), piece.bytes);
  };
  std::erase_if(pieces,
                [&](const Piece& piece) { return is_stored(piece) && inventory.verified.contains(piece.object); });
  if (pieces.empty()) co_return Status{};
  const auto present = read_footer_hash(parts_.env.disk, path, file.bytes);
  Status sound = present ? Status{} : fail(present.error());
  if (sound) sound = co_await check_local(path, file);
  if (!sound && !is_lost(sound.error())) co_return sound;
  if (!sound) ++counts.corrupt_files;
  if (!present) co_return Status{};
  CO_TRY(const auto local, parts_.env.disk.open(path, OpenMode::read));
  for (const Piece& piece : pieces) {
    // An object that an interrupted backup left is kept if it has the file's bytes.
    const Sink compare = [&](uint64_t offset, BytesView content) -> Status {
      Bytes original(content.size(), '\0');
      TRY_STATUS(local->read_now(offset, original));
      if (original == content) return {};
      return in_store(object_name(piece.node, "data", piece.object), {Errc::corrupt, "it differs from " + path});
    };
    CO_TRY_STATUS(co_await next_step());
    Status stored = fail(Errc::not_found, "");
    if (is_stored(piece)) stored = read_piece(piece, compare);
    if (!stored && is_lost(stored.error())) {
      CO_TRY_STATUS(put_piece(*local, piece));
      counts.moved_bytes += piece.bytes;
      stored = read_piece(piece, compare);
    }
    CO_TRY_STATUS(std::move(stored));
    if (is_stored(piece)) CO_TRY_STATUS(co_await remove_object(object_name(piece.node, "corrupt", piece.object)));
    parts_.progress->bytes_done += piece.bytes;
  }
  co_return Status{};
}

Task<Result<BackupCounts>> BackupRepository::upload(const BackupJob& job, NodeId node) {
  const std::string snapshot = job.snapshot_name();
  BackupPart part{.backup = job.backup, .node = node};
  CO_TRY(part.snapshot, read_snapshot(parts_.env.disk, snapshot));
  part.snapshot.backups = {};
  for (const SnapshotFile& file : part.snapshot.files)
    name_objects(parts_.env.disk, snapshot_file_path(snapshot, file.table, file.id), file, key(), part.objects);
  parts_.progress->bytes = part.snapshot.bytes();
  // Cleaning comes first as well: a destination that is full of failed attempts must not stay full.
  CO_TRY(const Inventory inventory, co_await sweep(node, &part));
  const std::string name = part_name(node, job.backup, job.request.snapshot), mark = name + std::string(kUnfinished);
  CO_TRY_STATUS(parts_.store.put_whole(mark, ""));
  BackupCounts counts;
  size_t next_object = 0;
  for (const SnapshotFile& file : part.snapshot.files) {
    CO_TRY_STATUS(co_await upload_file(snapshot_file_path(snapshot, file.table, file.id), file,
                                       pieces_of(part, file, next_object), inventory, counts));
    ++counts.files;
    parts_.progress->bytes_done = counts.bytes += file.bytes;
  }
  part.is_sound = counts.corrupt_files == 0;
  CO_TRY_STATUS(co_await put_record(name, encode_backup_part(part, key(), parts_.env.rng.secret(kSealedRandomBytes))));
  CO_TRY_STATUS(co_await remove_object(mark));
  co_return counts;
}

// --- downloading --------------------------------------------------------------------------------------------------------

// A file gets its name when it is complete and synced, so a restart continues with the next file.
Task<Status> BackupRepository::download_file(std::string path, std::string partial, std::vector<Piece> pieces,
                                             BackupCounts& counts) {
  Disk& disk = parts_.env.disk;
  CO_TRY(const bool is_there, disk.exists(path));
  if (is_there) co_return Status{};
  CO_TRY_STATUS(disk.make_directory(path.substr(0, path.rfind('/'))));
  CO_TRY(const auto local, disk.open(partial, OpenMode::create_or_open));
  const Sink write = [&](uint64_t offset, BytesView content) {
    Status written = local->write_now(offset, content);
    const bool is_full = !written && written.error().code == Errc::no_space;
    return is_full && parts_.reserve != nullptr && parts_.reserve->release() ? local->write_now(offset, content)
                                                                             : written;
  };
  for (const Piece& piece : pieces) {
    CO_TRY_STATUS(co_await next_step());
    CO_TRY_STATUS(read_piece(piece, write));
    counts.moved_bytes += piece.bytes;
    parts_.progress->bytes_done += piece.bytes;
  }
  CO_TRY_STATUS(local->sync_now());
  co_return disk.rename(partial, path);
}

Task<Result<BackupPart>> BackupRepository::find_file(BackupHead head, NodeId node, TableId table, FileId id) {
  if (std::ranges::count(head.nodes, node) == 0) co_return fail(Errc::not_found, "the backup is of other nodes");
  CO_TRY(const BackupPart part, co_await part_of(head, node));
  size_t next_object = 0;
  for (const SnapshotFile& file : part.snapshot.files) {
    const std::vector<Piece> pieces = pieces_of(part, file, next_object);
    if (file.table != table || file.id != id || pieces.empty()) continue;
    BackupPart found{.backup = part.backup, .node = node, .snapshot = {.files = {file}}};
    for (const Piece& piece : pieces) found.objects.push_back(piece.object);
    co_return found;
  }
  co_return fail(Errc::not_found, "the backup does not have the file");
}

Task<Status> BackupRepository::fetch_file(const BackupPart& found, std::string path) {
  const SnapshotFile& file = found.snapshot.files.front();
  CO_TRY(const DiskSpace space, parts_.env.disk.space());
  if (space.free_bytes <= file.bytes)
    co_return fail(Errc::no_space, "the file needs " + byte_size(file.bytes) + " of free space");
  size_t next_object = 0;
  BackupCounts counts;
  const std::string partial = path + std::string(kUnfinishedSuffix);  // which a start removes
  const Status fetched = co_await download_file(path, partial, pieces_of(found, file, next_object), counts);
  if (!fetched) std::ignore = parts_.env.disk.remove(partial);
  co_return fetched;
}

// With --incomplete a file that cannot be downloaded stays in the manifest, and the restore reports it as missing.
Task<Status> BackupRepository::download_part(std::string snapshot, const BackupPart& part, const BackupJob& job,
                                             BackupCounts& counts) {
  size_t next_object = 0;
  for (const SnapshotFile& file : part.snapshot.files) {
    const std::string path = snapshot_file_path(snapshot, file.table, file.id);
    const Status fetched = co_await download_file(path, path + ".partial", pieces_of(part, file, next_object), counts);
    if (!fetched && !is_lost(fetched.error())) co_return fetched;
    if (!fetched && !job.request.incomplete)
      co_return fail(Errc::corrupt, fetched.error().detail + "; use --incomplete to restore the other files");
    ++counts.files;
    parts_.progress->bytes_done = counts.bytes += file.bytes;
  }
  co_return finish_snapshot_part(parts_.env.disk, snapshot, part.snapshot);
}

Task<Result<BackupCounts>> BackupRepository::download(const BackupJob& job, NodeId node) {
  Disk& disk = parts_.env.disk;
  CO_TRY(const BackupManifest manifest, co_await manifest_of(job));
  const BackupHead& head = manifest.head;
  const std::vector<NodeId> ring = job.nodes();
  const std::vector<NodeId> assigned =
      job.workers_match_parts && ring.size() == head.nodes.size() ? ring : assign_parts(head.nodes, ring);

  // Every node reads every part, so that all of them restore the same schema.
  BackupCounts counts;
  auto schema = std::make_shared<Schema>();
  std::vector<BackupPart> own;
  CorruptParts corrupt(job, node);
  for (size_t i = 0; i < head.nodes.size(); ++i) {
    auto part = co_await part_of(head, head.nodes[i]);
    if (!part && !is_lost(part.error())) co_return fail(part.error());
    corrupt.add(head.nodes[i], part);
    if (part) merge_schema(*schema, *part->snapshot.schema);
    if (assigned[i] != node) continue;
    if (part)
      own.push_back(*std::move(part));
    else
      ++counts.corrupt_files;
  }
  CO_TRY_STATUS(corrupt.check_manifests(counts.corrupt_files));
  if (ring.size() < head.nodes.size() + head.missing_nodes) limit_replication(*schema, ring.size());

  const std::string snapshot = job.snapshot_name();
  uint64_t total = 0, to_download = 0;
  for (size_t i = 0; i < own.size(); ++i) {
    BackupPart wanted = own[i];
    wanted.objects.clear();
    wanted.snapshot.files.clear();
    size_t next_object = 0;
    for (const SnapshotFile& file : own[i].snapshot.files) {
      const std::vector<Piece> pieces = pieces_of(own[i], file, next_object);
      if (!is_wanted(file, *schema, job.request)) continue;
      wanted.snapshot.files.push_back(file);
      for (const Piece& piece : pieces) wanted.objects.push_back(piece.object);
      total += file.bytes;
      if (!disk.exists(snapshot_file_path(snapshot_part(snapshot, i + 1), file.table, file.id)).value_or(false))
        to_download += file.bytes;
    }
    own[i] = std::move(wanted);
  }
  CO_TRY_STATUS(check_space(disk, to_download, parts_.reserve != nullptr));
  parts_.progress->bytes = total;

  // The snapshot has no files of its own and is finished first, because a start removes unfinished ones.
  Status begun = begin_snapshot(disk, snapshot);
  if (begun) begun = finish_snapshot(disk, snapshot, {.taken_at = head.taken_at, .schema = schema});
  if (!begun && begun.error().code != Errc::exists) co_return fail(begun.error());
  for (size_t i = 0; i < own.size(); ++i) {
    const std::string folder = snapshot_part(snapshot, i + 1);
    const Status fetched = co_await download_part(folder, own[i], job, counts);
    if (fetched) continue;
    if (fetched.error().code != Errc::corrupt || !corrupt.can_do_without(own[i].node)) co_return fail(fetched.error());
    ++counts.corrupt_files;
    own[i].snapshot.files.clear();
    CO_TRY_STATUS(finish_snapshot_part(disk, folder, own[i].snapshot));
  }
  co_return counts;
}

Task<Result<BackupCounts>> BackupRepository::verify(const BackupJob& job) {
  CO_TRY(const BackupManifest manifest, co_await manifest_of(job));
  parts_.progress->bytes = manifest.head.bytes;
  BackupCounts counts;
  std::string first_problem;
  for (const NodeId& node : manifest.head.nodes) {
    CO_TRY(const BackupPart part, co_await part_of(manifest.head, node));
    size_t next_object = 0;
    for (const SnapshotFile& file : part.snapshot.files) {
      bool is_intact = true;
      for (const Piece& piece : pieces_of(part, file, next_object)) {
        CO_TRY_STATUS(co_await next_step());
        const Status intact = read_piece(piece, {});
        parts_.progress->bytes_done = counts.moved_bytes += piece.bytes;
        if (intact) continue;
        if (!is_lost(intact.error())) co_return fail(intact.error());
        if (first_problem.empty()) first_problem = intact.error().detail;
        is_intact = false;
        std::ignore = parts_.store.put_whole(object_name(node, "corrupt", piece.object),
                                             "\n");  // the credentials may be read-only
      }
      counts.add({.files = 1, .bytes = file.bytes, .corrupt_files = is_intact ? 0U : 1U});
    }
  }
  if (counts.corrupt_files == 0) co_return counts;
  co_return fail(Errc::corrupt, "the backup " + manifest.head.name + " cannot be restored completely: it has " +
                                    counted(counts.corrupt_files, "corrupt or missing file") + " (" + first_problem +
                                    "). Take a new backup, which also repairs the files that the nodes still have");
}

}  // namespace ringlet
