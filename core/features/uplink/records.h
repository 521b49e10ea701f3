// The stored records of uplinks: their settings, in the catalog or, before format version 2, in metadata.db; and in metadata.db, which of
// the ring's uplinks this node has a backlog for and how far each shard has come. records.cc describes the bytes.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/catalog/entry_kind.h"
#include "core/catalog/format_version.h"
#include "core/features/uplink/route.h"
#include "core/storage/log/commit_log.h"

namespace ringlet {

inline constexpr FormatVersion kRingUplinksFormat{2};
inline constexpr FormatVersion kBackfillFormat{3};
inline constexpr FormatVersion kUrlUplinksFormat{4};
inline constexpr FormatVersion kResponseOptionsFormat{5};
inline constexpr FormatVersion kStoredStallFormat{5};
inline constexpr uint64_t kUplinkGatherSecondsMax = 60;
inline constexpr size_t kUplinkTablesMax = 64;
inline constexpr uint64_t kUplinkKeepBytes = uint64_t{1} << 30;
inline constexpr uint16_t kUplinkConsistency = 6;  // LOCAL_QUORUM in the CQL protocol

inline constexpr size_t kUplinksMax = 8;
inline constexpr uint64_t kUplinkEverySecondsMax = uint64_t{12} * 3600;  // receipts must outlast a round
inline constexpr std::string_view kAllTables = "*";  // as a table's name: the keyspace's present and future tables

struct UplinkTable {
  std::string keyspace, table;  // here
  UplinkRoute route;
  bool is_wildcard() const { return table == kAllTables; }
  std::string name() const { return keyspace + "." + table; }
  std::string name_there() const { return route.keyspace + "." + route.table; }
  friend bool operator==(const UplinkTable&, const UplinkTable&) = default;
};

struct UplinkHost {
  std::string host;
  uint16_t port = 9042;
  friend bool operator==(const UplinkHost&, const UplinkHost&) = default;
};

enum class UplinkFormat : uint8_t { cql, line_protocol, json };  // frozen values

struct UplinkSettings {
  std::string name;
  std::vector<UplinkHost> to;  // nodes of one cluster: the next one is tried where one does not answer
  std::string user, password;  // sent to a target that asks for them
  bool tls = false;
  std::string authority;  // PEM of who may have signed the target's certificate; none: whoever it is
  std::vector<UplinkTable> tables;
  uint64_t keep_bytes = kUplinkKeepBytes;      // of files that only the uplink uses: the oldest of more go
  int64_t keep_seconds = int64_t{10} * 86400;  // what has waited for longer is lost
  uint64_t bytes_per_second = 0;               // to the target; 0: no bound
  bool paused = false;

  // Only a catalog entry stores the rest.
  uint64_t id = 0;               // distinguishes the uplink from an earlier one of its name; 0: it belongs to one node
  std::string certificate, key;  // PEM of the client certificate; empty: none is presented
  uint16_t consistency = kUplinkConsistency;
  bool is_keep_bytes_explicit = false;  // matters only if it equals the default
  uint64_t copies = 0;                  // how often `uplink copy` was requested
  // From format version 3 on.
  bool adds_columns = false;     // to the target's tables
  bool is_append_only = false;   // nobody deletes these rows, so keep_seconds does not apply
  uint64_t every_seconds = 0;    // between the rounds in which it sends; 0: it sends at once
  uint64_t bytes_per_month = 0;  // of the whole ring, on the wire; 0: no limit
  std::string site = {};         // UplinkRoute::site of all its tables
  // From format version 4 on.
  UplinkFormat format = UplinkFormat::cql;
  std::string url = {}, authorization = {};  // secrets; `to` and `tls` repeat the URL's host and scheme
  uint64_t gather_seconds = 0;               // how long steady traffic is gathered, unless there are rounds
  // From format version 5 on.
  bool accepts_any_2xx = false;  // as the confirmation of a URL, whatever its body and path
  bool omits_text = false;       // from line protocol, unless it is a number

  bool has_fleet_options() const;  // rounds, a budget, a site or a wildcard
  bool has_url_options() const { return format != UplinkFormat::cql || gather_seconds > 0; }
  bool has_response_options() const { return accepts_any_2xx || omits_text; }
  uint32_t delay_seconds() const { return static_cast<uint32_t>(every_seconds > 0 ? every_seconds : gather_seconds); }
  bool has_default_keep_bytes() const { return keep_bytes == kUplinkKeepBytes && !is_keep_bytes_explicit; }
  friend bool operator==(const UplinkSettings&, const UplinkSettings&) = default;
};

// A number of rows, and the range of their write timestamps.
struct RowSpan {
  uint64_t rows = 0;
  Timestamp first{INT64_MAX}, last{INT64_MIN};
  void add(const RowSpan& more);
  void encode(ByteWriter& out) const;
  static RowSpan decode(ByteReader& in);
  friend bool operator==(const RowSpan&, const RowSpan&) = default;
};

// What a shard still has to send of one file.
struct UplinkFileProgress {
  RowSpan rows;               // that would be lost with the file
  Timestamp from{INT64_MIN};  // rows whose newest timestamp is lower were acknowledged
  uint64_t position = 0;      // and so were this many at the start of the file
  bool is_counted = false;    // `rows` is exactly the number of the others
  friend bool operator==(const UplinkFileProgress&, const UplinkFileProgress&) = default;
};
using UplinkFileKey = std::pair<FileId, bool>;  // true: the file is part of a copy

// Write timestamps for which a table's current state has to be sent (backlog/backfill.h).
struct WriteRange {
  enum class State : uint8_t { due, in_scan, awaits_columns };  // frozen values
  TableId table;
  RowSpan rows;                 // its range, and the rows that are not counted as lost yet
  Seconds expires = kNoExpiry;  // when the first of its rows expires
  Seconds deleted = kNoExpiry;  // when the first of its tombstones was made
  uint64_t waited_seconds = 0;
  State state = State::due;
  bool is_copy = false;         // it waits for as long as it takes
  bool is_for_columns = false;  // its rows were sent without some columns
  bool spans_shards = false;    // other shards hold some of its rows
  bool is_doubted = false;      // of one that was sent: the table may have removed some of its rows since
  bool is_history = false;      // its rows are sent again or are part of a copy, so they raise no alert at a hub
  void add(const WriteRange& more);
  friend bool operator==(const WriteRange&, const WriteRange&) = default;
};

// Where a scan over a table continues.
struct TableCursor {
  uint16_t shard = 0;
  Bytes prefix = {};    // of a partition
  Bytes position = {};  // in it; empty: at its start, with its tombstone and its static row
  friend bool operator==(const TableCursor&, const TableCursor&) = default;
};

// What a shard has to send of one table from the table itself.
struct BackfillRecord {
  std::vector<WriteRange> all;
  TableCursor cursor;                        // the scan has settled everything before it
  std::vector<std::string> missing_columns;  // on the target
  uint64_t missing_seconds = 0;              // since the last of them was found missing
  LogPosition truncated_through;             // the last TRUNCATE that is accounted for
  Timestamp doubted_through = kNoTimestamp;  // the table may have lost any write up to here
  Bytes removal_mark = {};                   // the last one that is accounted for (core/storage/table_removals.h)
  uint64_t grace_seconds = UINT64_MAX;       // the shortest life of the table's tombstones since nothing was owed
  // Of an uplink with a site: what the target has acknowledged, oldest first. `waited_seconds` count from the last acknowledgement.
  std::vector<WriteRange> sent = {};
  friend bool operator==(const BackfillRecord&, const BackfillRecord&) = default;
};

// The bytes that one shard has used this month (backlog/budget.h). Months count from January 1970 as 1, and 0 is an unknown one.
struct UplinkMeter {
  uint64_t month = 0, bytes = 0;
  uint64_t seconds = 0;                       // for which the node has run in this month
  uint64_t other_month = 0, other_bytes = 0;  // the month that the clock showed before, in case it returns there
  friend bool operator==(const UplinkMeter&, const UplinkMeter&) = default;
};

// A run of a hub's node, and the number of the last block that it has acknowledged (core/features/fleet/sites/hub.h).
using HubSerial = std::pair<uint64_t, uint64_t>;
void add_serial(std::vector<HubSerial>& serials, HubSerial serial, size_t runs_max);  // forgets the least recent run

// Of one shard. All that it has logged of a table up to the cursor has been acknowledged, is in a file that waits, or is in a range.
struct UplinkProgress {
  uint16_t shard_count = 1;
  std::map<std::string, LogPosition> cursors;  // by the table's name here, "keyspace.table"
  RowSpan losses;
  uint64_t refused_rows = 0;
  std::map<FileId, uint64_t> waited_seconds;  // of each file, while the node ran: no clock can be wrong about that
  // Stored from format version 2 on.
  uint64_t expired_rows = 0;  // among the losses
  std::map<UplinkFileKey, UplinkFileProgress> files;
  // Stored from format version 3 on.
  std::map<std::string, BackfillRecord> ranges = {};  // by the table's name here
  // Only of an uplink with fleet options.
  UplinkMeter meter = {};
  uint64_t resend_id = 0;               // of the last Uplinks::resend()
  std::vector<HubSerial> serials = {};  // since then
  // Stored from format version 4 on.
  uint64_t unsent_deletions = 0;
  // Stored from format version 5 on.
  uint64_t stalled_seconds = 0;  // backlog/stall_history.h
  friend bool operator==(const UplinkProgress&, const UplinkProgress&) = default;
};

// One of the ring's uplinks on this node.
struct UplinkMark {
  uint64_t id = 0;
  std::string
      store;  // names its folder and its progress: the uplink's name, unless that was taken or changed in a migration
  uint64_t copies = 0;  // how many of UplinkSettings::copies this node has queued
  friend bool operator==(const UplinkMark&, const UplinkMark&) = default;
};

inline constexpr const char* kUplinksSetting = "uplinks";  // of metadata.db
inline constexpr const char* kUplinkMarksSetting = "uplink-marks";
inline constexpr std::string_view kUplinkEntryPrefix = "uplink/";  // of the catalog's entries
std::string progress_setting(const std::string& uplink, ShardId shard);

// Whether a wildcard covers the table. It skips those that cannot be forwarded, such as counters.
bool fits_wildcard(const Table& table);
// How the uplink forwards the table of this name, if it does. An entry with the name overrides a wildcard.
std::optional<UplinkTable> forwarding_of(const UplinkSettings& settings, const std::string& keyspace,
                                         const std::string& table);
std::optional<UplinkTable> forwarding_of(const UplinkSettings& settings, const std::string& name);  // "keyspace.table"
// The tables that the uplink names, and those of the schema that its wildcards cover.
std::vector<UplinkTable> forwarded_tables(const UplinkSettings& settings, const Schema& schema);
// The index in `tables` of the entry that applies to the table, or their number if none does.
size_t entry_index(const UplinkSettings& settings, std::string_view keyspace, std::string_view table);

// Gives each filter that lacks them the present names of its table's partition key.
void note_key_names(UplinkSettings& settings, const Schema& schema);
bool is_uplink_name(std::string_view name);  // safe as the name of a folder

Bytes encode_uplink_entry(const UplinkSettings& settings);
Result<UplinkSettings> decode_uplink_entry(BytesView bytes);
Bytes encode_marks(const std::vector<UplinkMark>& marks);
Result<std::vector<UplinkMark>> decode_marks(BytesView bytes);

EntryKind uplink_entries();
Bytes encode_uplinks(const std::vector<UplinkSettings>& all);
Result<std::vector<UplinkSettings>> decode_uplinks(BytesView bytes);
// What each of `shards` goes on from, out of what the shards of the run before have left: a record for each of them. Where there were
// more or fewer, nobody is ahead of the one that was least far.
std::vector<UplinkProgress> spread_progress(std::vector<UplinkProgress> left, uint16_t shards);

Bytes encode_progress(const UplinkProgress& progress, FormatVersion format);
Result<UplinkProgress> decode_progress(BytesView bytes);

}  // namespace ringlet
