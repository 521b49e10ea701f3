// The limits of what sensors write. web/docs/line-protocol.md and web/docs/mqtt.md state them for users.
#pragma once

#include <cstddef>
#include <cstdint>

namespace ringlet::ingest {

// --- one point: beyond these its line is rejected ------------------------------------------------------------------------
inline constexpr size_t kLineBytesMax = 128u << 10;
inline constexpr size_t kSeriesBytesMax = 65535;  // measurement and tags
inline constexpr size_t kNameBytesMax = 200;      // of a database, a measurement, a tag or a field
inline constexpr size_t kTagsMax = 128;
inline constexpr size_t kFieldsMax = 1000;
inline constexpr int64_t kSeriesAtOneTimeMax = 1000;  // with the same key and time (shared_time.h)

// --- what writes create: beyond these the points that need more are rejected. CQL can create more ------------------------
inline constexpr size_t kCreatedKeyspacesMax = 64;
inline constexpr size_t kCreatedTablesOfKeyspaceMax = 2000;  // the default of --ingest-tables-max
// All keyspaces together have at most --memory / kMemoryBytesPerTable tables, within these bounds.
inline constexpr size_t kMemoryBytesPerTable = 32u << 10, kCreatedTablesLeast = 1024, kCreatedTablesMax = 4000;
inline constexpr size_t kCreatedColumnsOfTableMax = 1024;
inline constexpr size_t kMemoryBytesPerColumn = 2048;  // all tables together have at most --memory / this many columns

// --- memory and time -----------------------------------------------------------------------------------------------------
inline constexpr size_t kBatchBytesMin = 16u << 10,
                        kBatchBytesMax = 2u << 20;             // a longer input becomes several batches
inline constexpr size_t kMutationBytesGoal = 32u << 10;        // more rows of one series become several mutations
inline constexpr size_t kMutationsInFlightMax = 2048;          // of one batch
inline constexpr size_t kParsingShardsMax = 4;                 // shard 0 cannot feed more
inline constexpr size_t kParsedElsewhereBytesMin = 32u << 10;  // less is parsed sooner than another core wakes
inline constexpr int64_t kWriteSecondsMax = 10;                // for one batch, including the wait for memory
// A batch that reads before it writes is kept small enough for that time.
inline constexpr size_t kReadPartitionsMin = 16, kReadPartitionsMax = 2048, kContestedPointsMax = 1024;
inline constexpr size_t kReadBytesMax = 2u << 20;  // of one partition: beyond it, its points are rejected

// --- MQTT ----------------------------------------------------------------------------------------------------------------
inline constexpr size_t kKeyMembersMax = 8;
inline constexpr size_t kRuleSourcesMax = 16;              // all sources, the listener, and some that were removed
inline constexpr size_t kSharedMemberBytesMax = 4u << 20;  // of the members beside an array, times its points
inline constexpr size_t kPacketBytesMax = 256u << 10;
inline constexpr size_t kTopicBytesMax = 1024;
inline constexpr size_t kJsonMemoryBytesMax = 2u << 20;  // of one parsed payload
inline constexpr size_t kRejectedMessagesKept = 100, kRejectedTextBytesKept = 256, kRejectionReasonBytesKept = 512;
inline constexpr size_t kArrayPointsMax = 1000;           // arrivals are a microsecond apart, so each gets a nanosecond
inline constexpr size_t kFlattenedElementsMax = 16;       // a longer array stays one member
inline constexpr size_t kPossibleRepeatsMax = 256;        // of one batch
inline constexpr uint32_t kOutdatedRowsReadMax = 10'000;  // to find the reading that a marked repeat once was
inline constexpr uint32_t kRepeatRowsReadMax =
    64;  // of other topics in the same partition, to find a point's predecessor

// --- health --------------------------------------------------------------------------------------------------------------
inline constexpr size_t kRejectionCausesKept = 8;
inline constexpr int64_t kRejectionRecentSeconds = 3600;
inline constexpr int64_t kDeviceClockSecondsMax = 60;  // a time further from its arrival is not current
// Over HTTP, an overwrite is the usual way to correct a point. Only a batch's first points are watched, and only those before 2001.
inline constexpr int64_t kUnsetClockNanosMax = 978'307'200'000'000'000;
inline constexpr uint32_t kWatchedLinesMax = 64;

}  // namespace ringlet::ingest
