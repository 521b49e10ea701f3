// Suggestions: the settings that a rule's payloads call for. They are only advice, and never change what is stored. Pure.
//
// Always holds
//   - a text names members, but never a value or a topic. A name from a payload is suggested only if it needs no quoting
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "core/env/clock.h"
#include "core/features/ingest/mqtt/json_members.h"
#include "core/features/ingest/mqtt/mqtt_rule.h"

namespace ringlet::ingest {

// What the objects of one message show.
struct PayloadClues {
  struct Identifier {
    std::string name;
    uint64_t series = 0, value = 0;  // hashes; the first is of the object's key members
  };

  // `fields` are an object's members without its time and the rule's keys, whose values are in `key_values`.
  void note_identifiers(const Table& table, std::span<const Field> fields, BytesView key_values);
  void note_array(const Table& table, const JsonValue& object, const std::string& prefix = "");
  // For the first two points of a message. `time` is the member that holds the second one's time, or null.
  void compare(const MqttRule& rule, const Table& table, std::span<const JsonMember> first,
               std::span<const JsonMember> second, const JsonValue* time);

  bool is_json = false, has_time = false, has_points = false;  // the last two: the member that the rule names is there
  uint32_t keys = 0;                                           // likewise, with a bit for each
  std::string array, array_key;                                // an array of objects, and their identifier
  std::string separator;                                       // tells objects of the same time apart
  std::vector<Identifier> identifiers;                         // outside the key
};

// For one rule, as long as that does not change.
class Suggestions {
 public:
  void note(std::string_view topic, const PayloadClues& clues, Instant now);
  std::vector<std::string> texts(const MqttRule& rule, Instant now) const;  // each has full sentences

  // One message cannot show that an identifier alternates, so any identifier is suggested.
  static std::vector<std::string> for_sample(const MqttRule& rule, const PayloadClues& clues);

 private:
  // An identifier names devices, and not messages, if an earlier value returns after another one.
  struct Watch {
    uint64_t value = 0, others = 0, patience = 4;
  };
  bool alternates(uint64_t topic_and_member, uint64_t value);

  PayloadClues seen_;
  Instant array_until_ = {}, separator_until_ = {};
  std::map<uint64_t, Watch> watches_;
};

}  // namespace ringlet::ingest
