// A cell is a register. A read may return any version from the newest down to the newest one that is sure to be stored.
#include "tests/sim/combined_model.h"

#include <algorithm>
#include <ranges>

namespace ringlet::sim::combined {
namespace {

constexpr uint64_t kCellOverheadBytes = 64;
constexpr int64_t kForwardedTtlSlack = 3 * kSecond;  // the rest of a TTL is sent in whole seconds, and travels

template <class Map>
auto rows_of(Map& rows, const std::string& series) {
  if (series.empty()) return std::ranges::subrange(rows.begin(), rows.end());
  return std::ranges::subrange(rows.lower_bound({series, INT64_MIN}), rows.upper_bound({series, INT64_MAX}));
}

std::string shown_value(const std::string* value) {
  constexpr size_t kShownBytesMax = 12;
  if (value == nullptr) return "null";
  std::string text = "0x";
  for (const char byte : value->substr(0, kShownBytesMax))
    for (const int shift : {4, 0}) text += "0123456789abcdef"[(static_cast<uint8_t>(byte) >> shift) & 15];
  return text;
}

}  // namespace

Interval Write::expiry() const {
  if (ttl_seconds == 0) return {kEndOfTime, kEndOfTime};
  return {time.from + ((ttl_seconds - 1) * kSecond), time.to + ((ttl_seconds + 1) * kSecond)};
}

size_t Model::begin_write(int64_t now, int64_t ttl_seconds, bool is_import) {
  // Line protocol and MQTT round their timestamps down to a millisecond.
  writes_.push_back({.time = {now - (now % 1000), kEndOfTime}, .ttl_seconds = ttl_seconds, .running_time = kEndOfTime});
  writes_.back().is_import = is_import;
  return writes_.size() - 1;
}

void Model::put(const RowKey& key, const std::string& column, const Sample& sample) {
  const RowKey row{key.series, columns.at(column).is_static ? kStaticRow : key.time_ms};
  History& history = rows_[row][column];
  if (history.empty() || history.back().write != writes_.size() - 1)
    history.push_back({.write = writes_.size() - 1, .value = sample.bytes, .number = sample.number});
  writes_.back().bytes += sample.bytes.size() + kCellOverheadBytes;
}

void Model::erase(const std::string& series, Interval times_ms, const std::string& column) {
  for (auto& [key, row] : rows_of(rows_, series))
    for (auto& [name, history] : row)
      if (key.time_ms >= times_ms.from && key.time_ms <= times_ms.to && (column.empty() || name == column))
        history.push_back({.write = writes_.size() - 1, .is_single = times_ms.from == times_ms.to});
}

void Model::end_write(int64_t now, int64_t running_time, bool is_acknowledged) {
  Write& write = writes_.back();
  write.time.to = now;
  write.running_time = running_time;
  write.is_acknowledged = is_acknowledged;
}

void Model::lose_unsynced(int64_t since_running_time, int64_t now) {
  for (Write& write : writes_)
    if (write.running_time >= since_running_time) write.unsynced_at = std::min(write.unsynced_at, now);
}

// The cell is sure to have a live value at or above the horizon, which keeps its whole row.
bool Model::holds_row(const History& history, int64_t horizon, int64_t now) const {
  for (const Version& version : history | std::views::reverse) {
    const Write& write = write_of(version);
    if (!version.value || write.expiry().from <= now || write.time.from < horizon) return false;
    if (write.is_sure()) return true;
  }
  return false;
}

void Model::retire(int64_t horizon, Interval time, bool is_by_size, const std::string& series) {
  const auto retire_row = [&](RowHistory& row) {
    const auto holds = [&](const auto& cell) { return holds_row(cell.second, horizon, time.to); };
    if (std::ranges::any_of(row, holds)) return false;
    for (auto& [name, history] : row)
      for (Version& version : history)
        if (write_of(version).time.from < horizon && !version.is_retired()) {
          version.retired_at = std::min(version.retired_at, time.from);
          version.is_retired_by_size |= is_by_size;
          version.is_back = false;
        }
    return true;
  };
  // A static row comes first in its series, and stays as long as the series has a row.
  const std::string* held_series = nullptr;
  for (auto& [key, row] : rows_of(rows_, series) | std::views::reverse) {
    if (key.time_ms == kStaticRow && held_series != nullptr && *held_series == key.series) continue;
    if (!retire_row(row)) held_series = &key.series;
  }
}

void Model::clear(int64_t now, const std::string& column) {
  writes_.push_back({.time = {now, now}, .running_time = INT64_MIN, .is_acknowledged = true});
  for (auto& [key, row] : rows_)
    for (auto& [name, history] : row)
      if (column.empty() || name == column)
        history.push_back({.write = writes_.size() - 1, .is_local = true, .is_clearing = true});
}

Model Model::backup(int64_t began) const {
  Model copy = *this;
  for (Write& write : copy.writes_) write.is_acknowledged &= write.time.to <= began;
  return copy;
}

void Model::restore(const Model& backup, int64_t now) {
  clear(now);
  const size_t first_write = writes_.size();
  for (Write write : backup.writes_) {
    write.running_time = INT64_MIN;
    writes_.push_back(write);
  }
  for (const auto& [key, row] : backup.rows_)
    for (const auto& [name, history] : row)
      for (Version version : history) {
        version.write += first_write;
        version.is_local = true;
        rows_[key][name].push_back(std::move(version));
      }
}

void Model::undo_retention(const Model& before) {
  for (const auto& [key, row] : before.rows_)
    for (const auto& [name, history] : row)
      for (size_t i = 0; i < history.size(); ++i)
        if (Version& version = rows_[key][name][i]; version.is_retired()) version.is_back = !history[i].is_retired();
}

std::vector<const std::string*> Model::allowed(const History& history, const Reading& reading) const {
  const int64_t slack = reading.is_forwarded ? kForwardedTtlSlack : 0;
  std::vector<const std::string*> values;
  bool may_be_missed = false;  // a deletion, by a replica that may have missed the writes before it too
  for (const Version& version : history | std::views::reverse) {
    if (reading.is_forwarded && version.is_local) continue;
    const Write& write = write_of(version);
    const bool may_be_dead = !version.value || write.expiry().from - slack <= reading.time.to;
    if (version.value && write.expiry().to + slack > reading.time.from) values.push_back(&*version.value);
    if (may_be_dead || (version.is_retired() && !reading.is_forwarded)) values.push_back(nullptr);
    may_be_missed = !version.is_clearing && (may_be_missed || (may_be_dead && reading.may_miss_deletions));
    if (write.is_sure() && !may_be_missed) return values;
  }
  values.push_back(nullptr);
  return values;
}

bool Model::allows(const History& history, const std::string* value, const Reading& reading) const {
  return std::ranges::any_of(allowed(history, reading), [value](const std::string* one) {
    return one == nullptr || value == nullptr ? one == value : *one == *value;
  });
}

std::string Model::first_difference(const Rows& found, const Reading& reading, const std::string& series) const {
  for (const auto& [key, row] : rows_of(rows_, series))
    for (const auto& [name, history] : row)
      if (const std::string* value = value_in(found, key, name); !allows(history, value, reading))
        return describe(key, name, value);
  return first_invented(found);
}

std::string Model::first_invented(const Rows& found) const {
  for (const auto& [key, cells] : found) {
    const auto row = rows_.find(key);
    if (row == rows_.end()) return describe(key, "the row", nullptr);
    for (const auto& [name, value] : cells) {
      const auto cell = row->second.find(name);
      if (cell == row->second.end() || std::ranges::count(cell->second, value, &Version::value) == 0)
        return describe(key, name, &value);
    }
  }
  return "";
}

std::string Model::describe(const RowKey& key, const std::string& column, const std::string* found) const {
  constexpr size_t kShownVersionsMax = 6;
  std::string text = column + " of " + key.series + " at " +
                     (key.time_ms == kStaticRow ? "the static row" : shown_time(key.time_ms * 1000)) + " is " +
                     shown_value(found);
  const auto row = rows_.find(key);
  if (row == rows_.end() || !row->second.contains(column)) return text + ", and was never written";
  for (const Version& version : row->second.at(column) | std::views::reverse | std::views::take(kShownVersionsMax)) {
    const Write& write = write_of(version);
    text += "\n    " + shown_value(version.value ? &*version.value : nullptr) + " written " +
            shown_time(write.time.from) + (version.is_local ? ", locally" : "") +
            (write.ttl_seconds != 0 ? ", TTL " + std::to_string(write.ttl_seconds) : "") +
            (write.is_acknowledged ? "" : ", not acknowledged") +
            (write.unsynced_at != kEndOfTime ? ", unsynced at a power cut" : "") +
            (version.retired_at != kEndOfTime ? ", below the horizon " + shown_time(version.retired_at) : "") +
            (version.is_back ? ", and restored" : "");
  }
  return text;
}

uint64_t Model::bytes_since(int64_t time) const {
  uint64_t bytes = 0;
  for (const Write& write : writes_) bytes += write.time.to >= time ? write.bytes : 0;
  return bytes;
}

const std::string* value_in(const Rows& rows, const RowKey& key, const std::string& column) {
  const auto row = rows.find(key);
  if (row == rows.end()) return nullptr;
  const auto cell = row->second.find(column);
  return cell == row->second.end() ? nullptr : &cell->second;
}

std::string shown_time(int64_t time) {
  return std::to_string(time / kSecond % 86400) + "." + std::to_string(kSecond + (time % kSecond)).substr(1);
}

}  // namespace ringlet::sim::combined
