// The node's texts and a shard's plans, each a map with a list by last use. What does not fit pushes out what was used
// longest ago.
#include "core/query/prepared.h"

#include <algorithm>

#include "core/base/checksum.h"

namespace ringlet {
namespace {

// Measured on 64-bit targets, by the kinds of statement in prepared_test.cc.
constexpr size_t kPlanFixedBytes = 1536, kTokenBytes = 100, kMarkerBytes = 200, kResultColumnBytes = 200;
constexpr size_t kTextFixedBytes = 256;  // id, nodes of map and list

size_t bytes_of(const PreparedTexts::Text& text) {
  return kTextFixedBytes + text.text.capacity() + text.keyspace.capacity();
}

}  // namespace

Bytes prepared_id(std::string_view keyspace, std::string_view text) {
  Bytes named(keyspace);
  named += '\0';
  named += text;
  Bytes id;
  ByteWriter out(id);
  out.big<uint64_t>(hash64(named, 1));
  out.big<uint64_t>(hash64(named, 2));
  return id;
}

size_t plan_bytes(size_t text_bytes, size_t tokens, size_t markers, size_t result_columns) {
  return kPlanFixedBytes + 2 * text_bytes + tokens * kTokenBytes + markers * kMarkerBytes +
         result_columns * kResultColumnBytes;
}

// --- texts ------------------------------------------------------------------------------------------------------------

Result<const PreparedTexts::Text*> PreparedTexts::keep(const PreparedStatement& statement, RoleId role) {
  if (const Text* known = find(statement.id)) {
    // Clients have prepared this statement with different columns: an empty id makes every answer carry its own.
    if (known->first_result_id != statement.first_result_id) texts_.at(statement.id).first_result_id.clear();
    texts_.at(statement.id).prepared_at = statement.planned_at;
    return known;
  }
  Text text{statement.keyspace, statement.text, statement.first_result_id, role, statement.planned_at};
  const size_t bytes = bytes_of(text);
  if (bytes > bytes_max_)
    return fail(Errc::invalid, "Prepared statement of size " + std::to_string(statement.text.size()) +
                                   " bytes is larger than allowed maximum of " + std::to_string(bytes_max_ >> 10) +
                                   " KiB: " + statement.text.substr(0, 200) + "...");
  while (bytes_ + bytes > bytes_max_) forget_one();
  bytes_ += bytes;
  Share& share = shares_[role];
  share.bytes += bytes;
  text.age = share.by_use.insert(share.by_use.end(), statement.id);
  return &texts_.emplace(statement.id, std::move(text)).first->second;
}

void PreparedTexts::forget_one() {
  const auto largest = std::ranges::max_element(shares_, {}, [](const auto& share) { return share.second.bytes; });
  Share& share = largest->second;
  const auto oldest = texts_.find(share.by_use.front());
  const size_t bytes = bytes_of(oldest->second);
  bytes_ -= bytes;
  share.bytes -= bytes;
  share.by_use.pop_front();
  texts_.erase(oldest);
  if (share.by_use.empty()) shares_.erase(largest);
  ++evicted_;
}

const PreparedTexts::Text* PreparedTexts::find(const Bytes& id) {
  const auto it = texts_.find(id);
  if (it == texts_.end()) return nullptr;
  std::list<Bytes>& by_use = shares_.at(it->second.of).by_use;
  by_use.splice(by_use.end(), by_use, it->second.age);
  return &it->second;
}

// --- plans ------------------------------------------------------------------------------------------------------------

PlanCache::Entry* PlanCache::look(BytesView id) {
  if (newest_ != nullptr && newest_->first == id) return &newest_->second;
  const auto it = plans_.find(id);
  if (it == plans_.end()) return nullptr;
  newest_ = &*it;
  by_use_.splice(by_use_.end(), by_use_, it->second.age);
  return &it->second;
}

PreparedRef PlanCache::find(BytesView id) {
  const Entry* entry = look(id);
  return entry == nullptr ? nullptr : entry->statement;
}

void PlanCache::put(PreparedRef statement) {
  newest_ = nullptr;
  if (const auto before = plans_.find(statement->id); before != plans_.end()) forget(before);
  if (statement->bytes > bytes_max_ / 2) return;
  std::shared_ptr<PointReads> point_read;
  if (const auto* select = std::get_if<cql::SelectPlan>(&statement->plan); select != nullptr && select->names_one_row())
    point_read = std::make_shared<PointReads>(statement);
  bytes_ += statement->bytes;
  while (bytes_ > bytes_max_) forget(plans_.find(by_use_.front()));
  const Bytes id = statement->id;
  plans_.emplace(id, Entry{std::move(statement), std::move(point_read), by_use_.insert(by_use_.end(), id)});
}

void PlanCache::forget(Plans::iterator at) {
  bytes_ -= at->second.statement->bytes;
  by_use_.erase(at->second.age);
  plans_.erase(at);
}

}  // namespace ringlet
