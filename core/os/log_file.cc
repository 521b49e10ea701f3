// Appends each line with one write. The bytes that it may write come back with the time that the lines tell.
#include "core/os/log_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/checksum.h"
#include "core/base/utf8.h"

namespace ringlet {
namespace {

constexpr int64_t kDayMicros = 86'400'000'000, kSecondMicros = 1'000'000;
constexpr size_t kSumChars = 8;

bool is_kept(const LogLine& line) {
  return line.level >= LogLevel::warning || line.component == "audit" || line.component == "node" ||
         line.component == "ring";
}

std::string time_text(Timestamp at) {
  const time_t seconds = at.raw / kSecondMicros;
  tm parts{};
  gmtime_r(&seconds, &parts);
  char text[40];
  const size_t size = strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts);
  std::snprintf(text + size, sizeof text - size, ".%03dZ", static_cast<int>(at.raw % kSecondMicros / 1000));
  return text;
}

std::optional<Timestamp> time_of(const std::string& text) {
  tm parts{};
  const char* rest = strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  int ms = 0;
  if (rest == nullptr || *rest != '.' || std::from_chars(rest + 1, text.c_str() + text.size(), ms).ec != std::errc{})
    return std::nullopt;
  return Timestamp{int64_t{timegm(&parts)} * kSecondMicros + int64_t{ms} * 1000};
}

std::string sum_of(std::string_view text) {
  char sum[kSumChars + 1];
  std::snprintf(sum, sizeof sum, "%08x", checksum32(text, 0));
  return sum;
}

std::string escaped(std::string_view text) {
  std::string out;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find_first_of("\n\\", at), text.size());
    out += printable(text.substr(at, end - at));
    if (end < text.size()) out += text[end] == '\n' ? "\\n" : "\\\\";
    at = end + 1;
  }
  return out;
}

std::string unescaped(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool escape = text[i] == '\\' && i + 1 < text.size();
    if (escape) ++i;
    if (Bytes byte; escape && text[i] == 'x' && from_hex(text.substr(i + 1, 2), byte) && !byte.empty()) {
      out += byte;
      i += 2;
    } else {
      out += escape && text[i] == 'n' ? '\n' : text[i];
    }
  }
  return out;
}

std::string_view take_word(std::string_view& text) {
  const std::string_view word = text.substr(0, text.find(' '));
  text.remove_prefix(std::min(text.size(), word.size() + 1));
  return word;
}

}  // namespace

std::string encode_log_line(const LogLine& line) {
  const std::string text = time_text(line.at) + " " + std::string(name_of(line.level)) + " " + line.component + " " +
                           escaped(line.text) + " [" + std::to_string(line.number);
  return text + " " + sum_of(text) + "]\n";
}

std::optional<LogLine> decode_log_line(std::string_view encoded) {
  if (encoded.size() < kSumChars + 2 || encoded.back() != ']') return std::nullopt;
  std::string_view text = encoded.substr(0, encoded.size() - kSumChars - 2);
  if (encoded.substr(text.size() + 1, kSumChars) != sum_of(text)) return std::nullopt;
  LogLine line;
  const size_t number = text.rfind(" [");
  if (number == std::string_view::npos) return std::nullopt;
  std::from_chars(text.data() + number + 2, text.data() + text.size(), line.number);
  text = text.substr(0, number);
  const auto at = time_of(std::string(take_word(text)));
  const auto level = log_level_of(take_word(text));
  if (!at || !level) return std::nullopt;
  line.at = *at;
  line.level = *level;
  line.component = take_word(text);
  line.text = unescaped(text);
  return line;
}

LogFile::LogFile(std::string path)
    : path_(std::move(path)), descriptor_(open(path_.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600)) {
  struct stat about{};
  if (descriptor_ < 0 || fstat(descriptor_, &about) != 0) return;
  bytes_ = static_cast<size_t>(about.st_size);
  if (bytes_ == 0) return;
  char last = 0;
  torn_ = pread(descriptor_, &last, 1, about.st_size - 1) != 1 || last != '\n';
  if (lines().empty() && ftruncate(descriptor_, 0) == 0) {
    bytes_ = 0;
    torn_ = false;
  }
}

LogFile::~LogFile() {
  if (descriptor_ >= 0) close(descriptor_);
}

std::string LogFile::newest(size_t bytes_max) const {
  std::string text(std::min(bytes_, bytes_max), '\0');
  const size_t from = bytes_ - text.size();
  const ssize_t got = pread(descriptor_, text.data(), text.size(), static_cast<off_t>(from));
  text.resize(static_cast<size_t>(std::max<ssize_t>(got, 0)));
  if (from > 0) text.erase(0, text.find('\n') == std::string::npos ? text.size() : text.find('\n') + 1);
  return text;
}

std::vector<LogLine> LogFile::lines() const {
  std::vector<LogLine> lines;
  const std::string all = descriptor_ < 0 ? "" : newest(kLogFileBytesMax);
  for (size_t at = 0; at < all.size();) {
    const size_t end = std::min(all.find('\n', at), all.size());
    if (auto line = decode_log_line(std::string_view(all).substr(at, end - at))) lines.push_back(*std::move(line));
    at = end + 1;
  }
  return lines;
}

bool LogFile::may_write(size_t bytes, Timestamp at) {
  const int64_t passed = std::clamp<int64_t>(at.raw - paid_at_.raw, 0, kDayMicros);
  constexpr int64_t kMost = kLogFileBytesADay / 2;
  const int64_t earned = kMost * (passed / kSecondMicros) / (kDayMicros / kSecondMicros);
  // Shorter spans than what a byte takes add up.
  if (earned > 0 || passed == 0) paid_at_ = at;
  credit_bytes_ = std::min(credit_bytes_ + earned, kMost);
  if (credit_bytes_ < static_cast<int64_t>(bytes)) return false;
  credit_bytes_ -= static_cast<int64_t>(bytes);
  return true;
}

void LogFile::add(const LogLine& line) {
  if (descriptor_ < 0 || !is_kept(line)) return;
  LogLine kept = line;
  if (left_out_ > 0)
    kept.text += " (" + std::to_string(left_out_) + " earlier lines were dropped by the log's rate limit)";
  const std::string text = encode_log_line(kept);
  if (!may_write(text.size(), line.at)) {
    ++left_out_;
    return;
  }
  left_out_ = 0;
  if (bytes_ + text.size() > kLogFileBytesMax) halve();
  write(text);
}

void LogFile::write(std::string_view text) {
  const std::string whole = (torn_ ? "\n" : "") + std::string(text);
  const ssize_t taken = ::write(descriptor_, whole.data(), whole.size());
  if (taken > 0) bytes_ += static_cast<size_t>(taken);
  torn_ = taken != static_cast<ssize_t>(whole.size());
}

// A crash on the way leaves the file as it was, or its newer half; a power cut perhaps neither: then it is begun anew.
void LogFile::halve() {
  const std::string half = newest(kLogFileBytesMax / 2), beside = path_ + ".unfinished";
  const int next = open(beside.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
  const bool written = next >= 0 && ::write(next, half.data(), half.size()) == static_cast<ssize_t>(half.size()) &&
                       rename(beside.c_str(), path_.c_str()) == 0;
  if (written) {
    close(std::exchange(descriptor_, next));
    bytes_ = half.size();
    torn_ = false;
    return;
  }
  if (next >= 0) close(next);
  if (ftruncate(descriptor_, 0) == 0) bytes_ = 0;
}

}  // namespace ringlet
