// Settings, version 1: u8 version, vint n, n x (name, vint hosts x (host, vint port), user, password, u8 flags (bit 0 TLS, bit 1 paused),
//   authority, vint keep bytes, vint keep seconds, vint bytes a second, vint tables x (keyspace, table, keyspace there, table there, vint
//   columns x name, where)); texts are sized bytes.
// Progress, version 2: u8 version, vint shards, vint cursors x (name, vint segment, vint offset), vint rows lost, signed vint first and
//   last, vint rows refused, vint files x (vint id, vint seconds waited). Version 1 ends before the files.
//   Version 3 appends: vint rows expired, vint files x (vint id, u8 flags (bit 0 copy, bit 1 counted), vint rows, signed vint first, last
//   and from, vint position).
//   Version 4 appends: vint tables x (name, vint periods x (16 bytes table ID, vint rows, signed vint first, last, expiry and deletion
//   time, vint seconds waited, u8 state, u8 flags (bit 0 copy, 1 for columns, 2 spans shards)), the cursor as vint shard, prefix and
//   position, vint missing columns x name, vint seconds missing, vint segment and offset of the truncation, signed vint doubted through).
//   Version 5 appends to each of these tables: the removal mark, vint seconds of grace.
// Catalog entry, version 1: u8 version, one uplink as in the settings, u64 id (big-endian), certificate, key, vint consistency, u8 1 if
//   the keep bytes are explicit, vint copies, and for each table vint key names x name.
//   Version 2 appends: u8 flags (bit 0 adds columns, bit 1 append only). It is written only if a flag is set.
// Marks, version 1: u8 version, vint n, n x (u64 id, store, vint copies).
#include "core/features/uplink/records.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr uint8_t kVersion = 1, kProgressVersion = 2, kRingProgressVersion = 3, kPeriodsProgressVersion = 4;
constexpr uint8_t kRemovalsProgressVersion = 5;
constexpr uint8_t kEntryWithFlagsVersion = 2;
constexpr uint8_t kOfCopy = 1, kCounted = 2;
constexpr uint8_t kForColumns = 2, kSpansShards = 4;
constexpr uint8_t kAddsColumns = 1, kAppendOnly = 2;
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

void encode(const UplinkPeriods& periods, ByteWriter& out) {
  out.unsigned_vint(periods.all.size());
  for (const UplinkPeriod& period : periods.all) {
    out.bytes(period.table.bytes());
    period.rows.encode(out);
    out.signed_vint(period.expires.raw);
    out.signed_vint(period.deleted.raw);
    out.unsigned_vint(period.waited_seconds);
    out.u8(static_cast<uint8_t>(period.state));
    out.u8(static_cast<uint8_t>((period.is_copy ? kOfCopy : 0) | (period.is_for_columns ? kForColumns : 0) |
                                (period.spans_shards ? kSpansShards : 0)));
  }
  out.unsigned_vint(periods.cursor.shard);
  out.sized_bytes(periods.cursor.prefix);
  out.sized_bytes(periods.cursor.position);
  out.unsigned_vint(periods.missing_columns.size());
  for (const std::string& name : periods.missing_columns) out.sized_bytes(name);
  out.unsigned_vint(periods.missing_seconds);
  out.unsigned_vint(periods.truncated_through.segment.raw);
  out.unsigned_vint(periods.truncated_through.offset);
  out.signed_vint(periods.doubted_through.raw);
  out.sized_bytes(periods.removal_mark);
  out.unsigned_vint(periods.grace_seconds);
}

// False: a period has an unknown state.
bool decode_periods(ByteReader& in, uint8_t version, UplinkPeriods& periods) {
  bool is_valid = true;
  each(in, [&] {
    UplinkPeriod& period = periods.all.emplace_back();
    for (auto& byte : period.table.raw) byte = in.u8();
    period.rows = UplinkLosses::decode(in);
    period.expires = Seconds{in.signed_vint()};
    period.deleted = Seconds{in.signed_vint()};
    period.waited_seconds = in.unsigned_vint();
    period.state = static_cast<UplinkPeriod::State>(in.u8());
    is_valid = is_valid && period.state <= UplinkPeriod::State::awaits_columns;
    const uint8_t flags = in.u8();
    period.is_copy = (flags & kOfCopy) != 0;
    period.is_for_columns = (flags & kForColumns) != 0;
    period.spans_shards = (flags & kSpansShards) != 0;
  });
  periods.cursor = {static_cast<uint16_t>(in.unsigned_vint()), text(in), text(in)};
  each(in, [&] { periods.missing_columns.push_back(text(in)); });
  periods.missing_seconds = in.unsigned_vint();
  periods.truncated_through = {SegmentId{in.unsigned_vint()}, in.unsigned_vint()};
  periods.doubted_through = Timestamp{in.signed_vint()};
  if (version < kRemovalsProgressVersion) return is_valid;
  periods.removal_mark = text(in);
  periods.grace_seconds = in.unsigned_vint();
  return is_valid;
}

// After a change of the number of shards, any shard may hold a period's rows.
void reset_for_other_shards(UplinkPeriods& periods) {
  periods.cursor = {};
  for (UplinkPeriod& period : periods.all) {
    period.state = UplinkPeriod::State::due;
    period.spans_shards = true;
  }
}

// Gives `into` the doubts of another shard, whose rows it may inherit. An empty mark differs from every mark that a table has.
void add_doubts(const UplinkPeriods& other, UplinkPeriods& into) {
  into.doubted_through = std::max(into.doubted_through, other.doubted_through);
  into.grace_seconds = std::min(into.grace_seconds, other.grace_seconds);
  if (into.removal_mark != other.removal_mark) into.removal_mark.clear();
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

void UplinkPeriod::add(const UplinkPeriod& more) {
  rows.add(more.rows);
  expires = std::min(expires, more.expires);
  deleted = std::min(deleted, more.deleted);
  waited_seconds = std::max(waited_seconds, more.waited_seconds);
  is_for_columns = is_for_columns || more.is_for_columns;
  spans_shards = spans_shards || more.spans_shards;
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
  std::map<std::string, UplinkPeriods> doubts;
  for (UplinkProgress& one : left) {
    one.waited_seconds = waited;
    for (auto& [table, periods] : one.periods) {
      if (one.shard_count != shards) reset_for_other_shards(periods);
      add_doubts(periods, doubts.try_emplace(table, UplinkPeriods{.removal_mark = periods.removal_mark}).first->second);
    }
  }
  if (left.size() == shards) return left;
  std::vector<UplinkProgress> all(shards);
  if (left.empty()) return all;
  std::map<std::string, LogPosition> least = left.front().cursors;
  for (size_t s = 0; s < left.size(); ++s) {
    // The shards store their records one by one, and the first record says how many there are. So a power cut between them loses nothing
    // only if each keeps its own, and the first takes those of the shards that are gone.
    const UplinkProgress& one = left[s];
    UplinkProgress& heir = all[s < shards ? s : 0];
    heir.losses.add(one.losses);
    heir.refused_rows += one.refused_rows;
    heir.expired_rows += one.expired_rows;
    for (const auto& [table, periods] : one.periods)
      if (const auto [at, is_new] = heir.periods.try_emplace(table, periods); !is_new)
        at->second.all.insert(at->second.all.end(), periods.all.begin(), periods.all.end());
    for (auto& [table, at] : least) {
      const auto of_one = one.cursors.find(table);
      at = of_one == one.cursors.end() ? LogPosition{} : std::min(at, of_one->second);
    }
  }
  for (UplinkProgress& one : all) {
    one.cursors = least;
    for (const auto& [table, of_all] : doubts) {
      UplinkPeriods& periods = one.periods.try_emplace(table, of_all).first->second;
      add_doubts(of_all, periods);
      reset_for_other_shards(periods);
    }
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
  const auto flags =
      static_cast<uint8_t>((settings.adds_columns ? kAddsColumns : 0) | (settings.is_append_only ? kAppendOnly : 0));
  out.u8(flags == 0 ? kVersion : kEntryWithFlagsVersion);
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
  if (flags != 0) out.u8(flags);
  return bytes;
}

Result<UplinkSettings> decode_uplink_entry(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t version = in.u8();
  if (version != kVersion && version != kEntryWithFlagsVersion)
    return fail(Errc::invalid, "the uplink's settings were written by another version of Ringlet");
  UplinkSettings settings = decode_one(in);
  settings.id = in.big<uint64_t>();
  settings.certificate = text(in);
  settings.key = text(in);
  settings.consistency = static_cast<uint16_t>(in.unsigned_vint());
  settings.is_keep_bytes_explicit = in.u8() != 0;
  settings.copies = in.unsigned_vint();
  for (UplinkTable& table : settings.tables) each(in, [&] { table.route.key_names.push_back(text(in)); });
  const uint8_t flags = version == kEntryWithFlagsVersion ? in.u8() : 0;
  settings.adds_columns = (flags & kAddsColumns) != 0;
  settings.is_append_only = (flags & kAppendOnly) != 0;
  TRY_STATUS(whole(in, "an uplink's settings"));
  if (settings.tables.size() > kUplinkTablesMax)
    return fail(Errc::corrupt, "the uplink's settings have too many tables");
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
  const uint8_t ring_version = format < kUplinkPeriodsFormat ? kRingProgressVersion : kRemovalsProgressVersion;
  out.u8(format < kRingUplinksFormat ? kProgressVersion : ring_version);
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
  if (format < kUplinkPeriodsFormat) return bytes;
  out.unsigned_vint(progress.periods.size());
  for (const auto& [table, periods] : progress.periods) {
    out.sized_bytes(table);
    encode(periods, out);
  }
  return bytes;
}

Result<UplinkProgress> decode_progress(BytesView bytes) {
  ByteReader in(bytes);
  UplinkProgress progress;
  const uint8_t version = in.u8();
  if (version < kVersion || version > kRemovalsProgressVersion)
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
  if (version >= kRingProgressVersion) {
    progress.expired_rows = in.unsigned_vint();
    each(in, [&] {
      const FileId file{in.unsigned_vint()};
      const uint8_t flags = in.u8();
      progress.files[{file, (flags & kOfCopy) != 0}] = {UplinkLosses::decode(in), Timestamp{in.signed_vint()},
                                                        in.unsigned_vint(), (flags & kCounted) != 0};
    });
  }
  bool is_valid = true;
  if (version >= kPeriodsProgressVersion)
    each(in, [&] { is_valid = decode_periods(in, version, progress.periods[text(in)]) && is_valid; });
  if (!is_valid) return fail(Errc::corrupt, "metadata.db: a period in an uplink's progress has an unknown state");
  TRY_STATUS(whole(in, "an uplink's progress"));
  return progress;
}

}  // namespace ringlet
