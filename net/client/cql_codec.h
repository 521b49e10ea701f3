// The client's half of the native protocol, version 4: requests as bytes, answers from bytes. Uncompressed, but where compress_request()
// is used after a STARTUP that asked for it. Pure.
//
//   envelope: 0 u8 version, 1 u8 flags, 2 i16 stream, 4 u8 opcode, 5 u32 body bytes; big-endian
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/uuid.h"
#include "core/data/type.h"

namespace ringlet::client {

inline constexpr size_t kCqlHeaderBytes = 9;

struct CqlColumn {
  std::string keyspace, table, name;
  TypeRef type;
};

struct CqlRows {
  std::vector<CqlColumn> columns;
  std::vector<std::vector<std::optional<Bytes>>> rows;
  std::optional<Bytes> paging_state;
};
struct CqlVoid {};
struct CqlSetKeyspace {
  std::string keyspace;
};
struct CqlSchemaChange {
  std::string change, target, what;  // CREATED, TABLE, "ks.t"
};
struct CqlPrepared {
  Bytes id;
  std::vector<CqlColumn> binds, columns;
};
struct CqlReady {};
struct CqlAuthenticate {  // the node wants to know who asks
  std::string authenticator;
};
struct CqlError {
  int32_t code = 0;
  std::string message;
};
struct CqlAnswer {
  int16_t stream = 0;
  std::variant<CqlVoid, CqlRows, CqlSetKeyspace, CqlSchemaChange, CqlPrepared, CqlReady, CqlAuthenticate, CqlError>
      body;
  std::vector<std::string> warnings;
  std::optional<Uuid> trace;                   // of a request that asked to be traced
  std::vector<std::string> compressions = {};  // in the response to OPTIONS, whose body is CqlVoid
  bool offers_calls = false;                   // likewise
  bool offers_progress = false;                // likewise
  std::optional<Bytes> payload = {};           // of the response to a call, whose body is CqlVoid
};

inline constexpr int32_t kCqlBadCredentials = 0x0100, kCqlUnavailable = 0x1000, kCqlBootstrapping = 0x1002;
inline constexpr int32_t kCqlOverloaded = 0x1001, kCqlWriteTimeout = 0x1100, kCqlReadTimeout = 0x1200,
                         kCqlSyntax = 0x2000, kCqlUnauthorized = 0x2100, kCqlInvalid = 0x2200, kCqlConfig = 0x2300,
                         kCqlUnprepared = 0x2500;

struct CqlOptions {
  uint16_t consistency = 0x0001;  // ONE
  int32_t page_size = -1;         // below 1: no paging
  std::optional<Bytes> paging_state;
  std::optional<uint16_t> serial_consistency;
  std::optional<int64_t> timestamp;  // microseconds
  bool trace = false;
  bool leaves_nulls_unset = false;  // so they delete nothing
};
using CqlValues = std::vector<std::optional<Bytes>>;  // nullopt is null

enum class Packing : uint8_t { none, lz4 };
enum class ClockOf : uint8_t { client, node };  // that the connection's default timestamps come from
void append_options(int16_t stream, Bytes& out);
void append_startup(int16_t stream, Bytes& out, Packing packing = Packing::none, ClockOf clock = ClockOf::client);
void append_auth_response(int16_t stream, std::string_view user, std::string_view password, Bytes& out);
void append_query(int16_t stream, std::string_view text, const CqlOptions& options, Bytes& out);
void append_prepare(int16_t stream, std::string_view text, Bytes& out);
void append_execute(int16_t stream, BytesView id, const CqlValues& values, const CqlOptions& options, Bytes& out);
struct CqlBatchPart {
  BytesView id;
  CqlValues values;
};
void append_unlogged_batch(int16_t stream, const std::vector<CqlBatchPart>& parts, uint16_t consistency, Bytes& out);
void append_call(int16_t stream, uint8_t kind, BytesView payload, Bytes& out);  // core/node/calls.h
// LZ4 of the request that begins there, the last one, where that makes it smaller.
void compress_request(Bytes& out, size_t begin);

// The bytes of the whole message at the start of `in`, nullopt while it is not whole. Errc::protocol: no answer of version 4.
Result<std::optional<size_t>> message_bytes(BytesView in);
// `message` is one whole message.
Result<CqlAnswer> decode_answer(BytesView message);

std::optional<uint16_t> consistency_code(std::string_view name);  // any case
std::string consistency_name(uint16_t code);

}  // namespace ringlet::client
