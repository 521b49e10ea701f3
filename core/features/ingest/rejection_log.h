// RejectionLog: the last rejected lines and MQTT messages, with their reasons. Pure.
//
// Stored form, version 1 (core/base/fields.h): the version, then until the end each RejectedInput with its fields in their order.
//
// Always holds
//   - it has at most kRejectedMessagesKept entries of each protocol, and their texts are shortened
#pragma once

#include <list>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/types.h"

namespace ringlet::ingest {

enum class Protocol : uint8_t { http = 0, mqtt = 1 };  // frozen values

struct RejectedInput {
  Protocol protocol = Protocol::http;
  Timestamp at{0};
  std::string table = {};  // "keyspace.table", a keyspace, or empty if neither is known
  std::string client_id = {}, role = {}, address = {}, topic = {}, payload = {}, reason = {};
  uint64_t payload_bytes = 0;
  uint64_t line = 0;             // its number in an HTTP request
  uint64_t skipped_members = 0;  // if there are any, the rest of the message was stored
};

class RejectionLog {
 public:
  void add(RejectedInput input);
  void add_all(const RejectionLog& newer);
  const std::list<RejectedInput>& entries() const { return entries_; }  // oldest first

  Bytes encode() const;
  static Result<RejectionLog> decode(BytesView bytes);

 private:
  std::list<RejectedInput> entries_;
};

}  // namespace ringlet::ingest
