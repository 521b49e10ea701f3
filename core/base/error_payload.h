// The typed data that an Error can carry in addition to its code and message. Code that needs to know more than the code
// reads the payload and never the message, so that a message can be reworded freely.
// Payloads stay within the process: peer messages carry only the code, the message and CannotVouch.
//
//   return fail(Errc::unprepared, message, Unprepared{id});
//   if (const auto* timeout = error.payload.get<Timeout>()) ...
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/result.h"

namespace ringlet {

enum class Consistency : uint16_t;  // core/replication/rules/consistency.h

enum class WriteType : uint8_t { simple, batch, unlogged_batch, counter, batch_log, cas };

// Errc::timeout.
struct Timeout {
  std::optional<WriteType> write_type{};  // none: a read, or the statement has yet to set it
  uint32_t received = 0;
  std::optional<uint32_t> required{};          // none: the request was not waiting for a number of replicas
  std::optional<Consistency> consistency{};    // set if it is not the request's own: the serial level of Paxos
  bool outcome_unknown = false;                // a conditional write may or may not have been applied
  std::string late_nodes{};                    // addresses of the replicas that did not respond: "10.0.0.7, 10.0.0.8"
  std::vector<std::string> broken_replicas{};  // set if disk errors on these alone made the level unreachable
  bool operator==(const Timeout&) const = default;
};

// Errc::unavailable.
struct Unavailable {
  Consistency consistency{};
  uint32_t required = 0, alive = 0;
  bool operator==(const Unavailable&) const = default;
};

// Errc::unavailable: the host was reached, and nothing listens on its port.
struct ConnectionRefused {};

// Errc::unavailable: a replica has refused a request because it may lack writes that it has acknowledged.
struct CannotVouch {
  bool is_older_copy = false;  // otherwise it has a gap (core/storage/gap.h)
};

// Errc::already_exists. `table` is empty for a keyspace.
struct AlreadyExists {
  std::string keyspace, table;
  bool operator==(const AlreadyExists&) const = default;
};

// Errc::unprepared.
struct Unprepared {
  std::string id;  // the bytes that the client sent
  bool operator==(const Unprepared&) const = default;
};

// Errc::function_failed.
struct FunctionFailure {
  std::string keyspace, name;
  std::vector<std::string> argument_types;
};

// Errc::syntax. Lines count from 1 and columns from 0, in characters. Absent if the statement ends too early.
struct SyntaxPosition {
  size_t line = 0, column = 0;
};

// Errc::invalid: the response does not fit the request's memory. See answer_too_large.h.
struct AnswerTooLarge {};

// Errc::invalid: the query would run with ALLOW FILTERING.
struct NeedsFiltering {};

// Errc::no_space: writes resume once so much is free.
struct SpaceNeeded {
  uint64_t mebibytes = 0;
};

// Any code: the message already tells the user what to do, in these words. A caller then adds no advice of its own.
struct Advice {
  std::string text;
};

struct ErrorPayload::Value {
  std::variant<Timeout, Unavailable, AlreadyExists, Unprepared, FunctionFailure, SyntaxPosition, AnswerTooLarge,
               NeedsFiltering, SpaceNeeded, Advice, ConnectionRefused, CannotVouch>
      held;
};

template <class T>
ErrorPayload::ErrorPayload(T value) : value_(new Value{std::move(value)}) {}

template <class T>
const T* ErrorPayload::get() const {
  return value_ == nullptr ? nullptr : std::get_if<T>(&value_->held);
}

// Returns the payload of an Errc::timeout for modification, adding an empty one if there is none.
Timeout& timeout_of(Error& error);

// Returns an error whose message is `problem` followed by `advice`, which begins with its own punctuation.
Error with_advice(Errc code, const std::string& problem, std::string advice);

// Returns the message up to its Advice.
std::string without_advice(const Error& error);

}  // namespace ringlet
