// Bounds of the admin port that no other folder needs; the rest is in core/base/limits.h.
#pragma once

#include <cstddef>
#include <cstdint>

namespace ringlet::http {

// --- connections beyond kHttpConnectionsMax wait for a place -----------------------------------------------------------
inline constexpr size_t kKeptAliveMax = 48;          // with more connections, each response closes its own
inline constexpr int64_t kStalledSeconds = 3;        // without a free place for so long, slow clients lose theirs
inline constexpr int64_t kSlowClientMillis = 250;    // a client that has kept the node waiting so long is slow
inline constexpr int64_t kPlaceWaitSecondsMax = 30;  // if none is slow either, the first in line is closed
// While that line stands still, it moves from the listener's backlog into the node, so that probes can be found in it and served first.
inline constexpr int64_t kLineStandsMillis = 50;
inline constexpr size_t kLineConnectionsMax =
    1024;  // if handlers hold all places for kLineFullMillis, the first is closed
inline constexpr int64_t kLineFullMillis = 500;
inline constexpr size_t kProbePlaces = 8;  // beyond kHttpConnectionsMax
// --- heads: the query string does not count against kHttpHeadBytesMax ------------------------------------------------------
inline constexpr size_t kQueryStringBytesMax = 64U << 10;  // 431, closed
// --- bodies: up to kHttpBodyBytesMax at any time; larger ones, as a pasted statement is, only so many at once -----------
inline constexpr size_t kLargeBodyBytesMax = 1u << 20;  // 413, closed
inline constexpr size_t kLargeBodiesMax = 4;            // 503, closed
inline constexpr size_t kChunkLineBytesMax = 1024;      // a chunk's size with its extensions, or a trailer: 400, closed
// --- streamed bodies, which are never in memory as a whole ---------------------------------------------------------------
inline constexpr size_t kStreamedBodyBytesMax = 32u << 20;  // as sent, and after decompression: 413, closed
inline constexpr size_t kStreamedPieceBytes =
    16u << 10;  // one read. The client has kHttpRequestSecondsMax for so many bytes
// --- statements (query_requests.h) ---------------------------------------------------------------------------------------
inline constexpr size_t kQueriesMax = 2;         // at the same time; further ones wait
inline constexpr size_t kQueryBytes = 2u << 20;  // of each for its answer: a page ends earlier
inline constexpr uint64_t kQueryRowsMax = 1000;  // of a page
inline constexpr int64_t kQuerySecondsMax = 10;
// --- InfluxQL (influxql_requests.h) ----------------------------------------------------------------------------------------
inline constexpr size_t kInfluxqlRunningMax = 2;                                      // further requests wait
inline constexpr size_t kInfluxqlQueuedMax = 64, kInfluxqlQueuedBytesMax = 2U << 20;  // with the running ones: 503
inline constexpr int64_t kInfluxqlSecondsMax = 60;                                    // for a request, with its wait
inline constexpr size_t kProbeBytesMax = 4096;  // of a request that is parsed before the login
// --- sessions (sessions.h) -----------------------------------------------------------------------------------------------
inline constexpr size_t kSessionsMax = 256;  // the one that has been idle longest goes
inline constexpr int64_t kSessionIdleSeconds = 3600, kSessionSecondsMax = 12 * 3600;

}  // namespace ringlet::http
