// Hints that come within a second are written together; a file ends where it is large enough, or is being given out.
#include "core/replication/repair/hints.h"

#include <algorithm>
#include <charconv>

#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/env/read_file.h"
#include "core/env/run_on.h"
#include "core/replication/repair/hint_format.h"
#include "core/storage/metadata/disk_reserve.h"

namespace ringlet {
namespace {

constexpr uint32_t kMutation = 1, kBlock = 2;
constexpr std::string_view kLost = "lost";
constexpr size_t kHintCosts = 100;  // in memory, beside its bytes

std::string folder_of(const NodeId& node) { return "hints/" + to_string(node); }
std::string path_of(const NodeId& node, uint64_t number) { return folder_of(node) + "/" + std::to_string(number); }

}  // namespace

HintFile decode_hints(BytesView bytes) {
  HintFile file;
  auto reader = RecordLogReader::open(kHintFormat, bytes, "hints");
  file.damaged = !reader;
  while (!file.damaged) {
    const auto record = reader->next();
    if (record && !*record) break;
    if (record && (*record)->kind == kBlock && (*record)->payload.size() > sizeof(TableId)) {
      ByteReader in((*record)->payload);
      file.hints.push_back({Timestamp{static_cast<int64_t>((*record)->number)},
                            {.table = uuid_from_bytes(in.bytes(sizeof(TableId)))},
                            Bytes(in.rest())});
      continue;
    }
    auto mutation =
        record && (*record)->kind == kMutation ? decode_mutation((*record)->payload) : fail(Errc::corrupt, "");
    file.damaged = !mutation;
    if (mutation) file.hints.push_back({Timestamp{static_cast<int64_t>((*record)->number)}, *std::move(mutation)});
  }
  return file;
}

Task<Status> Hints::open() {
  const auto find = [&] { return find_left(); };
  co_return co_await run_on(env_.background, find);
}

Status Hints::find_left() {
  constexpr uint64_t kShareOfDisk = 16;
  if (const auto space = env_.disk.space(); space && space->total_bytes > 0)
    bytes_max_ = space->total_bytes / kShareOfDisk;
  TRY(const auto folders, env_.disk.list("hints"));
  for (const std::string& folder : folders) {
    const auto node = parse_uuid(std::string_view(folder).substr(0, folder.size() - 1));
    if (!node) continue;
    OfNode& of = nodes_[*node];
    TRY(const auto names, env_.disk.list(folder_of(*node)));
    for (const std::string& name : names) {
      of.lost |= name == kLost;
      uint64_t number = 0;
      const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
      if (error != std::errc() || end != name.data() + name.size()) continue;  // unfinished: nobody was told of it
      TRY(const auto file, env_.disk.open(path_of(*node, number), OpenMode::read));
      TRY(const uint64_t bytes, file->size_now());
      of.files.emplace_back(number, bytes);
      bytes_ += bytes;
    }
    std::ranges::sort(of.files);
  }
  return {};
}

Task<void> Hints::stop() {
  const auto finish = [&]() -> Task<void> {
    due_.notify_all();
    co_await writing_.join();
  };
  co_await run_on(env_.background, finish);
}

// --- keeping ---------------------------------------------------------------------------------------------------------

Task<Status> Hints::keep(NodeId node, const Mutation& mutation, Until until) {
  Bytes encoded;
  ByteWriter out(encoded);
  if (unwritten_bytes_ < kHintBytesAtOnce) encode_mutation(mutation, out);
  return keep_encoded({node, kMutation, std::move(encoded)}, until);
}

Task<Status> Hints::keep_block(NodeId node, const TableId& table, BytesView encoded, Until until) {
  return keep_encoded(
      {node, kBlock, unwritten_bytes_ < kHintBytesAtOnce ? Bytes(table.bytes()).append(encoded) : Bytes()}, until);
}

Task<Status> Hints::keep_encoded(Unwritten hint, Until until) {
  unwritten_bytes_ += hint.payload.size() + kHintCosts;
  const auto keep_there = [&] { return keep_here(std::move(hint), until); };
  co_return co_await run_on(env_.background, keep_there);
}

Task<Status> Hints::keep_here(Unwritten hint, Until until) {
  if (!batch_) {
    batch_ = std::make_shared<Batch>();
    writing_.spawn(write_soon());
  }
  const auto batch = batch_;
  const size_t bytes = hint.payload.size() + kHintCosts;
  batch->bytes += bytes;
  const bool is_disk_full = reserve_ != nullptr && reserve_->full();
  if (hint.payload.empty() || is_disk_full || bytes_ + batch->bytes > std::min(kHintBytesMax, bytes_max_)) {
    batch->bytes -= bytes;
    MUST(unwritten_bytes_ >= bytes);
    unwritten_bytes_ -= bytes;
    ++forgotten_;
    lose_here(hint.node);
    co_return fail(Errc::overloaded, "this node cannot store more hints");
  }
  if (!PLANTED(hint_dropped)) batch->hints.push_back(std::move(hint));
  if (batch->bytes >= kHintFileBytes) due_.notify_all();
  if (until == Until::taken) co_return Status{};
  while (!batch->result) co_await batch->written.wait();
  co_return *batch->result;
}

Task<void> Hints::write_soon() {
  (void)co_await due_.wait_until(env_.clock.now() + millis(kHintSyncMillis));
  const auto batch = std::exchange(batch_, nullptr);
  batch->result = write(*batch);
  MUST(unwritten_bytes_ >= batch->bytes);
  unwritten_bytes_ -= batch->bytes;
  if (!*batch->result) {
    forgotten_ += batch->hints.size();
    for (const Unwritten& hint : batch->hints) lose_here(hint.node);
  }
  batch->written.notify_all();
}

Status Hints::write(const Batch& batch) {
  const auto now = static_cast<uint64_t>(env_.clock.wall().raw);
  std::map<NodeId, std::vector<LoggedRecord>> records;
  for (const Unwritten& hint : batch.hints) records[hint.node].push_back({hint.kind, now, hint.payload});
  for (const auto& [node, some] : records) TRY_STATUS(write_to(node, some));
  return {};
}

Status Hints::write_to(const NodeId& node, std::span<const LoggedRecord> records) {
  OfNode& of = nodes_[node];
  if (!of.writer) {
    uint64_t number = of.files.empty() ? 1 : of.files.back().first + 1;
    while (env_.disk.exists(path_of(node, number)).value_or(false)) ++number;  // a file of another version stays
    TRY_STATUS(env_.disk.make_directory(folder_of(node)));
    TRY_STATUS(env_.disk.sync_directory("hints"));
    TRY(of.writer, RecordLogWriter::create(env_.disk, path_of(node, number), encode_record_log_header(kHintFormat)));
    of.files.emplace_back(number, 0);
  }
  const Status appended = of.writer->append(records);
  bytes_ += of.writer->bytes() - of.files.back().second;
  of.files.back().second = of.writer->bytes();
  if (!appended || of.writer->bytes() >= kHintFileBytes) of.writer.reset();
  return appended;
}

// --- those that are lost ----------------------------------------------------------------------------------------------

void Hints::lose_here(const NodeId& node) {
  if (std::exchange(nodes_[node].lost, true)) return;
  (void)env_.disk.make_directory(folder_of(node));
  (void)env_.disk.open(folder_of(node) + "/" + std::string(kLost), OpenMode::create);
  (void)env_.disk.sync_directory(folder_of(node));
}

Task<void> Hints::lose(NodeId node) {
  const auto forget = [&] {
    ++forgotten_;
    lose_here(node);
  };
  co_await run_on(env_.background, forget);
}

Task<void> Hints::suspect_lost(NodeId node) {
  const auto mark = [&] { lose_here(node); };
  co_await run_on(env_.background, mark);
}

Task<std::vector<NodeId>> Hints::lost_for() {
  const auto list = [&] {
    std::vector<NodeId> nodes;
    for (const auto& [node, of] : nodes_)
      if (of.lost) nodes.push_back(node);
    return nodes;
  };
  co_return co_await run_on(env_.background, list);
}

Task<void> Hints::was_told(NodeId node) {
  const auto clear = [&] {
    nodes_[node].lost = false;
    (void)env_.disk.remove(folder_of(node) + "/" + std::string(kLost));
  };
  co_await run_on(env_.background, clear);
}

// --- giving out ------------------------------------------------------------------------------------------------------

Task<std::vector<NodeId>> Hints::missed_by() {
  const auto list = [&] {
    std::vector<NodeId> nodes;
    for (const auto& [node, of] : nodes_)
      if (!of.files.empty()) nodes.push_back(node);
    return nodes;
  };
  co_return co_await run_on(env_.background, list);
}

Task<size_t> Hints::oldest_bytes(NodeId node) {
  const auto measure = [&] {
    const auto& files = nodes_[node].files;
    return files.empty() ? size_t{0} : static_cast<size_t>(files.front().second);
  };
  co_return co_await run_on(env_.background, measure);
}

Task<std::vector<Hint>> Hints::oldest(NodeId node) {
  const auto read = [&] { return read_oldest(node); };
  co_return co_await run_on(env_.background, read);
}

std::vector<Hint> Hints::read_oldest(const NodeId& node) {
  OfNode& of = nodes_[node];
  while (!of.files.empty()) {
    if (of.files.size() == 1) of.writer.reset();
    const std::string path = path_of(node, of.files.front().first);
    const auto bytes = read_file_now(env_.disk, path);
    if (const Status readable = bytes ? check_hint_version(*bytes, path) : Status{}; !readable) {
      env_.log.warning("node", readable.error().detail + ". The file is kept, and its node is told to repair");
      lose_here(node);
      MUST(bytes_ >= of.files.front().second);
      bytes_ -= of.files.front().second;
      of.files.pop_front();
      continue;
    }
    HintFile file = bytes ? decode_hints(*bytes) : HintFile{{}, true};
    if (file.damaged) {
      ++forgotten_;
      lose_here(node);
      env_.log.warning("node",
                       path + " is corrupt: a node that was down is missing writes until they are read or repaired");
    }
    if (!file.hints.empty()) return std::move(file.hints);
    drop_oldest(node);
  }
  return {};
}

Task<void> Hints::forget_oldest(NodeId node) {
  const auto drop = [&] { drop_oldest(node); };
  co_await run_on(env_.background, drop);
}

// A file that cannot be removed now is sent again after the next start. The removal is synced, because a hint that returns with a power
// cut can bring back a row whose tombstone has been purged since.
void Hints::drop_oldest(const NodeId& node) {
  OfNode& of = nodes_[node];
  const auto [number, bytes] = of.files.front();
  if (env_.disk.remove(path_of(node, number))) (void)env_.disk.sync_directory(folder_of(node));
  MUST(bytes_ >= bytes);
  bytes_ -= bytes;
  of.files.pop_front();
}

}  // namespace ringlet
