// Settings, version 1: u8 version, vint n, n x (name, vint hosts x (host, vint port), user, password, u8 flags (bit 0 TLS, bit 1 paused),
//   authority, vint keep bytes, vint keep seconds, vint bytes a second, vint tables x (keyspace, table, keyspace there, table there, vint
//   columns x name, where)); texts are sized bytes.
// Progress, version 2: u8 version, vint shards, vint cursors x (name, vint segment, vint offset), vint rows lost, signed vint first and
//   last, vint rows refused, vint files x (vint id, vint seconds waited). Version 1 ends before the files.
//   Version 3 appends: vint rows expired, vint files x (vint id, u8 flags (bit 0 copy, bit 1 counted), vint rows, signed vint first, last
//   and from, vint position).
//   Version 4 appends: vint tables x (name, vint ranges x (16 bytes table ID, vint rows, signed vint first, last, expiry and deletion
//   time, vint seconds waited, u8 state, u8 flags (bit 0 copy, 1 for columns, 2 spans shards)), the cursor as vint shard, prefix and
//   position, vint missing columns x name, vint seconds missing, vint segment and offset of the truncation, signed vint doubted through).
//   Version 5 appends to each of these tables: the removal mark, vint seconds of grace.
//   Version 6 appends to each of these tables the ranges that were sent (flag bit 3: doubted), and to the record: vint month, bytes,
//   seconds, other month, other bytes and resend ID. It is written only if one of them is set.
//   Flag bit 4 of a range says that it is history. Releases before 0.4.0 ignore it.
//   Version 7 has the vint number of unsent deletions after the resend ID. It is written only if there are any.
//   Version 8 has the vint seconds of a stall after that number. It is written only during a stall.
// Catalog entry, version 1: u8 version, one uplink as in the settings, u64 id (big-endian), certificate, key, vint consistency, u8 1 if
//   the keep bytes are explicit, vint copies, and for each table vint key names x name.
//   Version 2 appends: u8 flags (bit 0 adds columns, bit 1 append only). It is written only if a flag is set.
//   Version 3 appends: vint seconds between rounds, vint bytes a month, site. It is written only with one of them, or with a table "*".
//   Version 4 appends: vint format, URL, authorization, vint seconds of gathering. It is written only with one of them.
//   Version 5 appends: u8 flags (bit 0 accepts any 2xx, bit 1 omits text). It is written only if a flag is set.
// Marks, version 1: u8 version, vint n, n x (u64 id, store, vint copies).
#include "core/features/uplink/records.h"

#include <algorithm>

#include "core/base/numbers.h"

namespace ringlet {

// Fields finds these by their arguments, so they cannot be in an unnamed namespace.
static void fields_of(Fields& f, UplinkHost& h) { f(h.host, h.port); }
static void fields_of(Fields& f, UplinkTable& t) {
  f(t.keyspace, t.table, t.route.keyspace, t.route.table, t.route.columns, t.route.where);
}
static void fields_of(Fields& f, UplinkSettings& s) {
  f(s.name, s.to, s.user, s.password);
  f.secret(!s.password.empty(), "the password of uplink ", s.name);
  f.flags({&s.tls, &s.paused});
  f(s.authority, s.keep_bytes);
  f.as_unsigned(s.keep_seconds);
  f(s.bytes_per_second, s.tables);
}
static void fields_of(Fields& f, UplinkMark& m) {
  f.big_endian(m.id);
  f(m.store, m.copies);
}
static void fields_of(Fields& f, LogPosition& p) { f(p.segment, p.offset); }
static void fields_of(Fields& f, RowSpan& l) { f(l.rows, l.first, l.last); }
static void fields_of(Fields& f, WriteRange& p) {
  f(p.table, p.rows, p.expires, p.deleted, p.waited_seconds);
  f.choice(p.state, WriteRange::State::awaits_columns);
  f.flags({&p.is_copy, &p.is_for_columns, &p.spans_shards, &p.is_doubted, &p.is_history});
}

namespace {

constexpr uint8_t kVersion = 1, kProgressVersion = 2, kRingProgressVersion = 3, kBackfillProgressVersion = 4;
constexpr uint8_t kRemovalsProgressVersion = 5, kFleetProgressVersion = 6, kUrlProgressVersion = 7;
constexpr uint8_t kStallProgressVersion = 8;
constexpr uint8_t kEntryWithFlagsVersion = 2, kFleetEntryVersion = 3, kUrlEntryVersion = 4, kResponseEntryVersion = 5;
constexpr size_t kNameBytesMax = 48;

template <class T>
void list_fields(Fields& f, std::vector<T>& all) {
  f.version(kVersion);
  f(all);
}

void entry_fields(Fields& f, UplinkSettings& s) {
  uint8_t written = s.adds_columns || s.is_append_only ? kEntryWithFlagsVersion : kVersion;
  if (s.has_fleet_options()) written = kFleetEntryVersion;
  if (s.has_url_options()) written = s.has_response_options() ? kResponseEntryVersion : kUrlEntryVersion;
  const uint8_t version = f.version(written, kVersion, kResponseEntryVersion);
  f(s);
  f.big_endian(s.id);
  f(s.certificate, s.key, s.consistency, s.is_keep_bytes_explicit, s.copies);
  f.secret(!s.key.empty(), "the client key of uplink ", s.name);
  for (UplinkTable& table : s.tables) f(table.route.key_names);
  if (version >= kEntryWithFlagsVersion) f.flags({&s.adds_columns, &s.is_append_only});
  if (version >= kFleetEntryVersion) f(s.every_seconds, s.bytes_per_month, s.site);
  if (version >= kUrlEntryVersion) {
    f.choice(s.format, UplinkFormat::json);
    f(s.url, s.authorization, s.gather_seconds);
    f.secret(!s.url.empty(), "the URL of uplink ", s.name);
    f.secret(!s.authorization.empty(), "the authorization of uplink ", s.name);
    f.require(s.gather_seconds <= kUplinkGatherSecondsMax &&
              (s.format != UplinkFormat::cql || (s.url.empty() && s.authorization.empty())));
  }
  if (version >= kResponseEntryVersion) {
    f.flags({&s.accepts_any_2xx, &s.omits_text});
    f.require(s.format != UplinkFormat::cql);
  }
  f.require(s.every_seconds <= kUplinkEverySecondsMax && (s.site.empty() || is_uplink_name(s.site)));
  f.require(s.id != 0 && is_uplink_name(s.name) && !s.to.empty());
  f.require(!s.tables.empty() && s.tables.size() <= kUplinkTablesMax);
}

void progress_fields(Fields& f, UplinkProgress& p, uint8_t written) {
  const uint8_t version = f.version(written, kVersion, kStallProgressVersion);
  f(p.shard_count, p.cursors, p.losses, p.refused_rows);
  if (version < kProgressVersion) return;
  f(p.waited_seconds);
  if (version < kRingProgressVersion) return;
  f(p.expired_rows);
  f.list(p.files, [&f](auto& item) {
    auto& [key, file] = item;
    f(key.first);
    f.flags({&key.second, &file.is_counted});
    f(file.rows, file.from, file.position);
  });
  if (version < kBackfillProgressVersion) return;
  f.list(p.ranges, [&f, version](auto& item) {
    auto& [table, of] = item;
    f(table, of.all, of.cursor.shard, of.cursor.prefix, of.cursor.position, of.missing_columns, of.missing_seconds);
    f(of.truncated_through, of.doubted_through);
    if (version >= kRemovalsProgressVersion) f(of.removal_mark, of.grace_seconds);
    if (version >= kFleetProgressVersion) f(of.sent);
  });
  if (version < kFleetProgressVersion) return;
  f(p.meter.month, p.meter.bytes, p.meter.seconds, p.meter.other_month, p.meter.other_bytes, p.resend_id);
  if (version >= kUrlProgressVersion) f(p.unsent_deletions);
  if (version >= kStallProgressVersion) f(p.stalled_seconds);
  f.until_end(p.serials);
}

void restore_uplinks(const EntryRestore& restore) {
  const CatalogEntries existing = entries_under(restore.existing, kUplinkEntryPrefix);
  std::vector<std::string>& notes = restore.notes;
  size_t count = existing.size();
  for (const auto& [name, bytes] : entries_under(restore.backup, kUplinkEntryPrefix)) {
    auto uplink = decode_uplink_entry(bytes);
    if (existing.contains(name)) {
      notes.push_back("left the existing uplink " + name + " unchanged");
    } else if (!uplink || uplink->name != name) {
      notes.push_back("the uplink " + name + " was not restored, because this release cannot read its settings");
    } else if (const bool has_url = uplink->format != UplinkFormat::cql;
               has_url ? restore.active < kUrlUplinksFormat
                       : restore.active < kBackfillFormat && uplink->has_fleet_options()) {
      notes.push_back("the uplink " + name + " was not restored, because its options need format version " +
                      to_string(has_url ? kUrlUplinksFormat : kBackfillFormat) +
                      ": run `ringlet ring finalize`, then add it again");
    } else if (uplink->has_response_options() && restore.active < kResponseOptionsFormat) {
      notes.push_back("the uplink " + name + " was not restored, because its options need format version " +
                      to_string(kResponseOptionsFormat) + ": run `ringlet ring finalize`, then add it again");
    } else if (count >= kUplinksMax) {
      notes.push_back("the uplink " + name + " was not restored, because the ring already has " +
                      counted(count, "uplink"));
    } else {
      ++count;
      uplink->paused |= has_url && !restore.takes_over;  // a test of a backup must not write to production
      if (restore.active < kUrlUplinksFormat) uplink->gather_seconds = 0;
      uplink->copies = 0;  // or the nodes would repeat the original ring's last `uplink copy`
      if (restore.active < kBackfillFormat && (uplink->adds_columns || uplink->is_append_only)) {
        uplink->adds_columns = uplink->is_append_only = false;
        notes.push_back("the uplink " + name + " lost --create-table and --append-only, which need format version " +
                        to_string(kBackfillFormat) + ": run `ringlet ring finalize`, then `ringlet uplink set " + name +
                        "` with them");
      }
      restore.changes.emplace_back(SetEntry{std::string(kUplinkEntryPrefix) + name, encode_uplink_entry(*uplink)});
      notes.push_back("restored the uplink " + name + (uplink->paused ? ", which is paused" : "") +
                      ". It forwards only new writes; if its target may lack restored rows, run `ringlet uplink copy " +
                      name + "`");
    }
  }
}

// After a change of the number of shards, any shard may hold a range's rows.
void reset_for_other_shards(BackfillRecord& ranges) {
  ranges.cursor = {};
  for (WriteRange& range : ranges.sent) range.spans_shards = true;
  for (WriteRange& range : ranges.all) {
    range.state = WriteRange::State::due;
    range.spans_shards = true;
  }
}

// Gives `into` the doubts of another shard, whose rows it may inherit. An empty mark differs from every mark that a table has.
void add_doubts(const BackfillRecord& other, BackfillRecord& into) {
  into.doubted_through = std::max(into.doubted_through, other.doubted_through);
  into.grace_seconds = std::min(into.grace_seconds, other.grace_seconds);
  if (into.removal_mark != other.removal_mark) into.removal_mark.clear();
}

void inherit(const BackfillRecord& other, BackfillRecord& into) {
  into.all.insert(into.all.end(), other.all.begin(), other.all.end());
  for (const WriteRange& range : other.sent) {
    const auto is_younger = [&range](const WriteRange& one) { return one.waited_seconds < range.waited_seconds; };
    into.sent.insert(std::ranges::find_if(into.sent, is_younger), range);
  }
}

}  // namespace

void RowSpan::add(const RowSpan& more) {
  rows += more.rows;
  first = std::min(first, more.first);
  last = std::max(last, more.last);
}

void RowSpan::encode(ByteWriter& out) const {
  RowSpan copy = *this;
  Fields fields(out);
  fields(copy);
}

RowSpan RowSpan::decode(ByteReader& in) {
  RowSpan losses;
  Fields fields(in);
  fields(losses);
  return losses;
}

void WriteRange::add(const WriteRange& more) {
  rows.add(more.rows);
  expires = std::min(expires, more.expires);
  deleted = std::min(deleted, more.deleted);
  waited_seconds = std::max(waited_seconds, more.waited_seconds);
  is_for_columns = is_for_columns || more.is_for_columns;
  spans_shards = spans_shards || more.spans_shards;
  is_doubted = is_doubted || more.is_doubted;
  is_history = is_history && more.is_history;
}

bool UplinkSettings::has_fleet_options() const {
  return every_seconds > 0 || bytes_per_month > 0 || !site.empty() ||
         std::ranges::any_of(tables, &UplinkTable::is_wildcard);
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
  std::map<std::string, BackfillRecord> doubts;
  for (UplinkProgress& one : left) {
    one.waited_seconds = waited;
    for (auto& [table, ranges] : one.ranges) {
      if (one.shard_count != shards) reset_for_other_shards(ranges);
      add_doubts(ranges, doubts.try_emplace(table, BackfillRecord{.removal_mark = ranges.removal_mark}).first->second);
    }
  }
  if (left.size() == shards) return left;
  std::vector<UplinkProgress> all(shards);
  if (left.empty()) return all;
  std::map<std::string, LogPosition> least = left.front().cursors;
  const uint64_t stalled_seconds = std::ranges::max(left, {}, &UplinkProgress::stalled_seconds).stalled_seconds;
  for (size_t s = 0; s < left.size(); ++s) {
    // The shards store their records one by one, and the first record says how many there are. So a power cut between them loses nothing
    // only if each keeps its own, and the first takes those of the shards that are gone.
    const UplinkProgress& one = left[s];
    UplinkProgress& heir = all[s < shards ? s : 0];
    heir.losses.add(one.losses);
    heir.refused_rows += one.refused_rows;
    heir.expired_rows += one.expired_rows;
    heir.unsent_deletions += one.unsent_deletions;
    for (const HubSerial& serial : one.serials) add_serial(heir.serials, serial, SIZE_MAX);
    if (s < shards) {
      heir.meter = one.meter;
      heir.resend_id = one.resend_id;
    } else {
      heir.meter.bytes += one.meter.bytes;
      if (heir.resend_id != one.resend_id) heir.resend_id = 0;
    }
    for (const auto& [table, ranges] : one.ranges)
      if (const auto [at, is_new] = heir.ranges.try_emplace(table, ranges); !is_new) inherit(ranges, at->second);
    for (const auto& [table, at] : one.cursors)
      least.try_emplace(table);  // the first shard has not stored a new table yet
    for (auto& [table, at] : least) {
      const auto of_one = one.cursors.find(table);
      at = of_one == one.cursors.end() ? LogPosition{} : std::min(at, of_one->second);
    }
  }
  for (UplinkProgress& one : all) {
    one.cursors = least;
    one.stalled_seconds = stalled_seconds;  // any shard may have the failing rows now
    for (const auto& [table, of_all] : doubts) {
      BackfillRecord& ranges = one.ranges.try_emplace(table, of_all).first->second;
      add_doubts(of_all, ranges);
      reset_for_other_shards(ranges);
    }
    one.waited_seconds = waited;
  }
  return all;
}

std::string progress_setting(const std::string& uplink, ShardId shard) {
  return "uplink-progress-" + std::to_string(shard.raw) + "-" + uplink;
}

EntryKind uplink_entries() {
  const auto secrets = [](BytesView value, SecretNames& names) {
    find_secrets<UplinkSettings>(value, entry_fields, names);
  };
  return {.prefix = kUplinkEntryPrefix,
          .find_secrets = secrets,
          .restore = restore_uplinks,
          .sends_rows = true,
          .noun = "the uplink"};
}

Bytes encode_uplinks(const std::vector<UplinkSettings>& all) { return encode_record(all, list_fields<UplinkSettings>); }

Result<std::vector<UplinkSettings>> decode_uplinks(BytesView bytes) {
  return decode_record<std::vector<UplinkSettings>>(bytes, list_fields<UplinkSettings>,
                                                    "metadata.db: the record of uplinks");
}

Bytes encode_uplink_entry(const UplinkSettings& settings) { return encode_record(settings, entry_fields); }

Result<UplinkSettings> decode_uplink_entry(BytesView bytes) {
  return decode_record<UplinkSettings>(bytes, entry_fields, "the record of the uplink's settings");
}

Bytes encode_marks(const std::vector<UplinkMark>& marks) { return encode_record(marks, list_fields<UplinkMark>); }

Result<std::vector<UplinkMark>> decode_marks(BytesView bytes) {
  return decode_record<std::vector<UplinkMark>>(bytes, list_fields<UplinkMark>,
                                                "metadata.db: the record of the ring's uplinks");
}

void add_serial(std::vector<HubSerial>& serials, HubSerial serial, size_t runs_max) {
  if (const auto known = std::ranges::find(serials, serial.first, &HubSerial::first); known != serials.end()) {
    serial = std::max(serial, *known);
    serials.erase(known);
  } else if (serials.size() >= runs_max) {
    serials.erase(serials.begin());
  }
  serials.push_back(serial);
}

Bytes encode_progress(const UplinkProgress& progress, FormatVersion format) {
  bool is_of_fleet = progress.meter != UplinkMeter{} || progress.resend_id != 0 || !progress.serials.empty();
  for (const auto& [table, ranges] : progress.ranges) is_of_fleet |= !ranges.sent.empty();
  uint8_t newest = is_of_fleet ? kFleetProgressVersion : kRemovalsProgressVersion;
  if (progress.unsent_deletions > 0 && format >= kUrlUplinksFormat) newest = kUrlProgressVersion;
  if (progress.stalled_seconds > 0 && format >= kStoredStallFormat) newest = kStallProgressVersion;
  const uint8_t ring_version = format < kBackfillFormat ? kRingProgressVersion : newest;
  const uint8_t version = format < kRingUplinksFormat ? kProgressVersion : ring_version;
  return encode_record(progress, [version](Fields& f, UplinkProgress& p) { progress_fields(f, p, version); });
}

Result<UplinkProgress> decode_progress(BytesView bytes) {
  const auto list = [](Fields& f, UplinkProgress& p) { progress_fields(f, p, kVersion); };
  return decode_record<UplinkProgress>(bytes, list, "metadata.db: the record of an uplink's progress");
}

}  // namespace ringlet
