// RepeatedQuery: a connection that reads all pages of one statement again and again, and discards the rows. It shares the load generator's thread,
// so that a machine of two cores needs no third one for an analytic client.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "tests/bench/dialects.h"

namespace ringlet::bench {

class RepeatedQuery {
 public:
  RepeatedQuery(int fd, std::string text) : fd_(fd), text_(std::move(text)) {}  // after STARTUP

  bool begin(int64_t now) {
    began_ = now;
    return request({});
  }

  // Takes a little of what has arrived. False: the statement or the connection has failed.
  bool receive(int64_t now) {
    const ssize_t got = recv(fd_, chunk_.data(), chunk_.size(), MSG_DONTWAIT);
    if (got <= 0) return got < 0;
    received_ += static_cast<size_t>(got);
    head_.append(chunk_.data(), std::min(static_cast<size_t>(got), kHeadBytes - head_.size()));
    if (head_.size() < kHeaderBytes || received_ < kHeaderBytes + load_big<uint32_t>(&head_[5])) return true;
    constexpr char kResult = 8, kHasWarnings = 8;
    constexpr uint32_t kHasMorePages = 2;
    if (head_[4] != kResult) return false;
    ByteReader in(std::string_view(head_).substr(kHeaderBytes));
    for (int left = (head_[1] & kHasWarnings) != 0 ? in.big<uint16_t>() : 0; left > 0; --left)
      (void)in.bytes(in.big<uint16_t>());
    (void)in.big<uint32_t>();  // the kind of result
    const auto flags = in.big<uint32_t>();
    (void)in.big<uint32_t>();  // the number of columns
    if ((flags & kHasMorePages) != 0) return request(std::string(in.bytes(in.big<uint32_t>())));
    durations_.push_back(now - began_);
    return begin(now);
  }

  double median_millis() {  // 0 if it has never reached its end
    std::ranges::sort(durations_);
    return durations_.empty() ? 0 : static_cast<double>(durations_[durations_.size() / 2]) / 1e6;
  }

 private:
  static constexpr size_t kHeaderBytes = 9, kHeadBytes = 1024;

  bool request(const std::string& paging_state) {
    constexpr uint32_t kPageRows = 5000;  // as `ringlet export` asks
    constexpr uint8_t kHasPageSize = 4, kHasPagingState = 8;
    std::string body;
    ByteWriter out(body);
    out.big(static_cast<uint32_t>(text_.size()));
    out.bytes(text_);
    out.big<uint16_t>(1);
    out.u8(paging_state.empty() ? kHasPageSize : kHasPageSize | kHasPagingState);
    out.big(kPageRows);
    if (!paging_state.empty()) out.big(static_cast<uint32_t>(paging_state.size()));
    out.bytes(paging_state);
    head_.clear();
    received_ = 0;
    const std::string frame = Cql::frame(0x07, 0, body);
    return write(fd_, frame.data(), frame.size()) == static_cast<ssize_t>(frame.size());
  }

  const int fd_;
  const std::string text_;
  std::array<char, 32768> chunk_{};
  std::string head_;  // of the response that is arriving
  size_t received_ = 0;
  int64_t began_ = 0;
  std::vector<int64_t> durations_;
};

}  // namespace ringlet::bench
