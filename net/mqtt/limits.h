// The limits of the MQTT listener and of sources. Those of packets, topics and payloads are in core/features/ingest/limits.h.
#pragma once

#include <cstddef>
#include <cstdint>

namespace ringlet::mqtt {

inline constexpr size_t kControlPacketBytesMax = 16u << 10;  // of any packet but PUBLISH: closed
// A PUBLISH between ingest::kPacketBytesMax and this is read, rejected and acknowledged, or its sender would repeat it for ever.
inline constexpr size_t kSkippedPacketBytesMax = 16u << 20;  // beyond: closed, unless the sender is a broker
inline constexpr size_t kClientIdBytesMax = 256;

inline constexpr size_t kMemoryBytesPerConnection = 128u << 10;  // connections are limited to --memory / this
inline constexpr size_t kMqttConnectionsMax = 4096;
inline constexpr size_t kClosingConnectionsMax =
    16;  // beyond the limit: they were closed for newer ones, and have not ended yet
inline constexpr size_t kIdleSessionsMax = 1024;  // of clients that are not connected; the oldest is dropped

// A connection is not read while this much waits to be stored.
inline constexpr size_t kQueuedMessagesMax = 1024, kQueuedBytesMax = 128u << 10;
inline constexpr size_t kUnchargedBytes = 2u << 10;  // a connection may read so much however short memory is
inline constexpr size_t kReadBytes = 16u << 10;
inline constexpr uint16_t kReceiveMaximum = 256;  // also the number of QoS 2 messages that a session remembers
inline constexpr uint16_t kSourceReceiveMaximum = 1024;

inline constexpr int64_t kConnectSecondsMax = 10;  // until CONNECT or CONNACK has arrived
inline constexpr int64_t kPacketSecondsMax = 60;   // for a large packet to arrive
inline constexpr int64_t kSendSecondsMax = 10;     // for the client to take acknowledgements
inline constexpr int64_t kRetrySecondsMax = 30;    // of temporary failures to store; then the connection is closed

}  // namespace ringlet::mqtt
