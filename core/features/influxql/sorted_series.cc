// A record is the key without the measurement, then the prefix and the position. A part of the key ends with the byte 0, and has the
// bytes 0 and 1 behind a 1, which keeps the order.
#include "core/features/influxql/sorted_series.h"

#include "core/data/keys.h"
#include "core/node/node.h"

namespace ringlet::influxql {

SortedSeries::SortedSeries(Execution& execution, const Measurement& of, bool is_descending)
    : measurement(of),
      bytes_max(execution.bytes_max() / 3),
      flip(is_descending ? '\xff' : '\0'),
      records(execution.node.env(), bytes_max),
      memory(execution) {}

Bytes SortedSeries::start_of(GroupKey key) const {
  Bytes bytes;
  if (key.empty() || key[0] != measurement.name) return bytes;
  for (const std::string& part : key.subspan(1)) {
    for (const char byte : part) {
      if (byte == '\0' || byte == '\1') bytes += '\1';
      bytes += byte;
    }
    bytes += '\0';
  }
  for (char& byte : bytes) byte = static_cast<char>(byte ^ flip);
  return bytes;
}

void SortedSeries::add(const Series& series) { records.add(start_of(series.key) + series.prefix + series.position); }

void SortedSeries::read(Series& series) const {
  ByteReader in(records.record());
  const auto take = [&] { return static_cast<char>(in.u8() ^ static_cast<uint8_t>(flip)); };
  for (std::string& part : std::span(series.key).subspan(1)) {
    part.clear();
    for (char byte = take(); byte != '\0' && !in.bad(); byte = take()) part += byte == '\1' ? take() : byte;
  }
  series.prefix = in.bytes(partition_prefix_bytes(in.rest()));
  series.position = in.rest();
  MUST(!in.bad());
}

}  // namespace ringlet::influxql
