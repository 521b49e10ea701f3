// Settings, version 1: u8 version, vint n, n x (name, vint hosts x (host, vint port), user, password, u8 flags (bit 0 TLS, bit 1 paused),
//   authority, vint keep bytes, vint keep seconds, vint bytes a second, vint tables x (keyspace, table, keyspace there, table there, vint
//   columns x name, where)); texts are sized bytes.
// Progress, version 2: u8 version, vint shards, vint cursors x (name, vint segment, vint offset), vint rows lost, signed vint first and
//   last, vint rows refused, vint files x (vint id, vint seconds waited). Version 1 ends before the files.
//   Version 3 appends: vint rows expired, vint files x (vint id, u8 flags (bit 0 copy, bit 1 counted), vint rows, signed vint first, last
//   and from, vint position).
// Catalog entry, version 1: u8 version, one uplink as in the settings, u64 id (big-endian), certificate, key, vint consistency, u8 1 if
//   the keep bytes are explicit, vint copies, and for each table vint key names x name.
// Marks, version 1: u8 version, vint n, n x (u64 id, store, vint copies).
#include "core/uplink/records.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr uint8_t kVersion = 1, kProgressVersion = 2, kRingProgressVersion = 3;
constexpr uint8_t kOfCopy = 1, kCounted = 2;
constexpr size_t kNameBytesMax = 48;
constexpr uint8_t kTls = 1, kPaused = 2;

std::string text(ByteReader& in) { return std::string(in.sized_bytes()); }

// As many as were announced, or until the bytes end.
template <class Read>
void each(ByteReader& in, Read read) {
  for (uint64_t left = in.unsigned_vint(); left > 0 && !in.bad(); --left) read();
}

void encode(const UplinkTable& table, ByteWriter& out) {
  for (const std::string* name : {&table.keyspace, &table.table, &table.route.keyspace, &table.route.table})
    out.sized_bytes(*name);
  out.unsigned_vint(table.route.columns.size());
  for (const std::string& column : table.route.columns) out.sized_bytes(column);
  out.sized_bytes(table.route.where);
}

UplinkTable decode_uplinked(ByteReader& in) {
  UplinkTable table;
  for (std::string* name : {&table.keyspace, &table.table, &table.route.keyspace, &table.route.table}) *name = text(in);
  each(in, [&] { table.route.columns.push_back(text(in)); });
  table.route.where = text(in);
  return table;
}

void encode(const UplinkSettings& one, ByteWriter& out) {
  out.sized_bytes(one.name);
  out.unsigned_vint(one.to.size());
  for (const UplinkHost& host : one.to) {
    out.sized_bytes(host.host);
    out.unsigned_vint(host.port);
  }
  out.sized_bytes(one.user);
  out.sized_bytes(one.password);
  out.u8(static_cast<uint8_t>((one.tls ? kTls : 0) | (one.paused ? kPaused : 0)));
  out.sized_bytes(one.authority);
  out.unsigned_vint(one.keep_bytes);
  out.unsigned_vint(static_cast<uint64_t>(one.keep_seconds));
  out.unsigned_vint(one.bytes_per_second);
  out.unsigned_vint(one.tables.size());
  for (const UplinkTable& table : one.tables) encode(table, out);
}

UplinkSettings decode_one(ByteReader& in) {
  UplinkSettings one;
  one.name = text(in);
  each(in, [&] {
    std::string host = text(in);
    one.to.push_back({std::move(host), static_cast<uint16_t>(in.unsigned_vint())});
  });
  one.user = text(in);
  one.password = text(in);
  const uint8_t flags = in.u8();
  one.tls = (flags & kTls) != 0;
  one.paused = (flags & kPaused) != 0;
  one.authority = text(in);
  one.keep_bytes = in.unsigned_vint();
  one.keep_seconds = static_cast<int64_t>(in.unsigned_vint());
  one.bytes_per_second = in.unsigned_vint();
  each(in, [&] { one.tables.push_back(decode_uplinked(in)); });
  return one;
}

Status whole(const ByteReader& in, const char* what) {
  if (!in.bad() && in.done()) return {};
  return fail(Errc::corrupt, std::string("metadata.db: the record of ") + what + " is corrupt");
}

}  // namespace

void UplinkLosses::add(const UplinkLosses& more) {
  rows += more.rows;
  first = std::min(first, more.first);
  last = std::max(last, more.last);
}

void UplinkLosses::encode(ByteWriter& out) const {
  out.unsigned_vint(rows);
  out.signed_vint(first.raw);
  out.signed_vint(last.raw);
}

UplinkLosses UplinkLosses::decode(ByteReader& in) {
  return {in.unsigned_vint(), Timestamp{in.signed_vint()}, Timestamp{in.signed_vint()}};
}

void note_key_names(UplinkSettings& settings, const Schema& schema) {
  for (UplinkTable& wanted : settings.tables) {
    const TableRef table = schema.table(wanted.keyspace, wanted.table);
    if (!table || wanted.route.where.empty() || !wanted.route.key_names.empty()) continue;
    for (const Column& column : table->partition_key) wanted.route.key_names.push_back(column.name);
  }
}

bool is_uplink_name(std::string_view name) {
  const auto plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
  };
  return !name.empty() && name.size() <= kNameBytesMax && std::ranges::all_of(name, plain);
}

std::vector<UplinkProgress> spread_progress(std::vector<UplinkProgress> left, uint16_t shards) {
  std::map<FileId, uint64_t> waited;  // a file may be any shard's now
  for (const UplinkProgress& one : left)
    for (const auto& [file, seconds] : one.waited_seconds) waited[file] = std::max(waited[file], seconds);
  for (UplinkProgress& one : left) one.waited_seconds = waited;
  if (left.size() == shards) return left;
  std::vector<UplinkProgress> all(shards);
  if (left.empty()) return all;
  std::map<std::string, LogPosition> least = left.front().cursors;
  for (const UplinkProgress& one : left) {
    all.front().losses.add(one.losses);
    all.front().refused_rows += one.refused_rows;
    all.front().expired_rows += one.expired_rows;
    for (auto& [table, at] : least) {
      const auto of_one = one.cursors.find(table);
      at = of_one == one.cursors.end() ? LogPosition{} : std::min(at, of_one->second);
    }
  }
  for (UplinkProgress& one : all) {
    one.cursors = least;
    one.waited_seconds = waited;
  }
  return all;
}

std::string progress_setting(const std::string& uplink, ShardId shard) {
  return "uplink-progress-" + std::to_string(shard.raw) + "-" + uplink;
}

Bytes encode_uplinks(const std::vector<UplinkSettings>& all) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  out.unsigned_vint(all.size());
  for (const UplinkSettings& one : all) encode(one, out);
  return bytes;
}

Result<std::vector<UplinkSettings>> decode_uplinks(BytesView bytes) {
  ByteReader in(bytes);
  std::vector<UplinkSettings> all;
  if (in.u8() != kVersion) return fail(Errc::invalid, "the uplinks in metadata.db are of another version of Ringlet");
  each(in, [&] { all.push_back(decode_one(in)); });
  TRY_STATUS(whole(in, "uplinks"));
  return all;
}

Bytes encode_uplink_entry(const UplinkSettings& settings) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  encode(settings, out);
  out.big(settings.id);
  out.sized_bytes(settings.certificate);
  out.sized_bytes(settings.key);
  out.unsigned_vint(settings.consistency);
  out.u8(settings.is_keep_bytes_explicit ? 1 : 0);
  out.unsigned_vint(settings.copies);
  for (const UplinkTable& table : settings.tables) {
    out.unsigned_vint(table.route.key_names.size());
    for (const std::string& name : table.route.key_names) out.sized_bytes(name);
  }
  return bytes;
}

Result<UplinkSettings> decode_uplink_entry(BytesView bytes) {
  ByteReader in(bytes);
  if (in.u8() != kVersion)
    return fail(Errc::invalid, "the uplink's settings were written by another version of Ringlet");
  UplinkSettings settings = decode_one(in);
  settings.id = in.big<uint64_t>();
  settings.certificate = text(in);
  settings.key = text(in);
  settings.consistency = static_cast<uint16_t>(in.unsigned_vint());
  settings.is_keep_bytes_explicit = in.u8() != 0;
  settings.copies = in.unsigned_vint();
  for (UplinkTable& table : settings.tables) each(in, [&] { table.route.key_names.push_back(text(in)); });
  TRY_STATUS(whole(in, "an uplink's settings"));
  if (settings.id == 0 || !is_uplink_name(settings.name) || settings.to.empty() || settings.tables.empty())
    return fail(Errc::corrupt, "the uplink's settings lack an ID, a valid name, a target or a table");
  return settings;
}

Bytes encode_marks(const std::vector<UplinkMark>& marks) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  out.unsigned_vint(marks.size());
  for (const UplinkMark& mark : marks) {
    out.big(mark.id);
    out.sized_bytes(mark.store);
    out.unsigned_vint(mark.copies);
  }
  return bytes;
}

Result<std::vector<UplinkMark>> decode_marks(BytesView bytes) {
  ByteReader in(bytes);
  if (in.u8() != kVersion) return fail(Errc::invalid, "the uplinks in metadata.db are of another version of Ringlet");
  std::vector<UplinkMark> marks;
  each(in, [&] { marks.push_back({in.big<uint64_t>(), text(in), in.unsigned_vint()}); });
  TRY_STATUS(whole(in, "the ring's uplinks"));
  return marks;
}

Bytes encode_progress(const UplinkProgress& progress, FormatVersion format) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(format < kRingUplinksFormat ? kProgressVersion : kRingProgressVersion);
  out.unsigned_vint(progress.shard_count);
  out.unsigned_vint(progress.cursors.size());
  for (const auto& [table, at] : progress.cursors) {
    out.sized_bytes(table);
    out.unsigned_vint(at.segment.raw);
    out.unsigned_vint(at.offset);
  }
  progress.losses.encode(out);
  out.unsigned_vint(progress.refused_rows);
  out.unsigned_vint(progress.waited_seconds.size());
  for (const auto& [file, seconds] : progress.waited_seconds) {
    out.unsigned_vint(file.raw);
    out.unsigned_vint(seconds);
  }
  if (format < kRingUplinksFormat) return bytes;
  out.unsigned_vint(progress.expired_rows);
  out.unsigned_vint(progress.files.size());
  for (const auto& [key, file] : progress.files) {
    out.unsigned_vint(key.first.raw);
    out.u8(static_cast<uint8_t>((key.second ? kOfCopy : 0) | (file.is_counted ? kCounted : 0)));
    file.rows.encode(out);
    out.signed_vint(file.from.raw);
    out.unsigned_vint(file.position);
  }
  return bytes;
}

Result<UplinkProgress> decode_progress(BytesView bytes) {
  ByteReader in(bytes);
  UplinkProgress progress;
  const uint8_t version = in.u8();
  if (version < kVersion || version > kRingProgressVersion)
    return fail(Errc::invalid, "how far uplinks are is told by another version of Ringlet");
  progress.shard_count = static_cast<uint16_t>(in.unsigned_vint());
  each(in, [&] {
    std::string table = text(in);
    const SegmentId segment{in.unsigned_vint()};
    progress.cursors[std::move(table)] = {segment, in.unsigned_vint()};
  });
  progress.losses = UplinkLosses::decode(in);
  progress.refused_rows = in.unsigned_vint();
  if (version >= kProgressVersion)
    each(in, [&] {
      const FileId file{in.unsigned_vint()};
      progress.waited_seconds[file] = in.unsigned_vint();
    });
  if (version == kRingProgressVersion) {
    progress.expired_rows = in.unsigned_vint();
    each(in, [&] {
      const FileId file{in.unsigned_vint()};
      const uint8_t flags = in.u8();
      progress.files[{file, (flags & kOfCopy) != 0}] = {UplinkLosses::decode(in), Timestamp{in.signed_vint()},
                                                        in.unsigned_vint(), (flags & kCounted) != 0};
    });
  }
  TRY_STATUS(whole(in, "an uplink's progress"));
  return progress;
}

}  // namespace ringlet
