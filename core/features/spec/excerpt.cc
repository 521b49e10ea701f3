// Secrets are compared word by word, because a server may quote, escape or shorten what it repeats.
#include "core/features/spec/excerpt.h"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

#include "core/base/ascii.h"
#include "core/base/utf8.h"
#include "core/catalog/logins/base64.h"
#include "core/features/spec/response_body.h"

namespace ringlet {
namespace {

constexpr size_t kExaminedBytesMax = 4096;
constexpr size_t kEmbeddedWordBytesMin = 4, kPartialWordBytesMin = 8;
constexpr std::string_view kCommonUrlWords[] = {
    "api",       "v1", "v2",     "v3",    "write", "lp",       "db",      "rp",       "bucket",      "org",
    "precision", "ns", "alerts", "hooks", "token", "services", "webhook", "webhooks", "sendmessage", "message"};

bool is_word_byte(char c) {
  return static_cast<unsigned char>(c) > 127 || (c >= '0' && c <= '9') || (to_upper(c) >= 'A' && to_upper(c) <= 'Z');
}

// Removes from `text` its first word, or else its first byte.
std::string_view take_word_or_byte(std::string_view& text) {
  const auto size = static_cast<size_t>(std::ranges::find_if_not(text, is_word_byte) - text.begin());
  const std::string_view taken = text.substr(0, std::max<size_t>(size, 1));
  text.remove_prefix(taken.size());
  return taken;
}

std::string with_percents_decoded(std::string_view text) {
  std::string decoded;
  for (size_t i = 0; i < text.size(); ++i) {
    unsigned char byte = 0;
    const char* const digits = text.data() + i + 1;
    const bool is_escape =
        text[i] == '%' && i + 2 < text.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    decoded += is_escape ? static_cast<char>(byte) : text[i];
    if (is_escape) i += 2;
  }
  return decoded;
}

std::vector<std::string> secret_words_in(std::string_view secret) {
  std::vector<std::string> words;
  for (const std::string& form : {std::string(secret), with_percents_decoded(secret)})
    for (std::string_view rest = form; !rest.empty();)
      if (const std::string_view word = take_word_or_byte(rest); is_word_byte(word.front()))
        words.push_back(lower_case(word));
  return words;
}

}  // namespace

void Excerpt::hide(std::string_view secret) {
  for (std::string& word : secret_words_in(std::string(secret) + ' ' + to_base64(secret)))
    words_.insert(std::move(word));
}

void Excerpt::hide_url(std::string_view url) {
  if (const size_t scheme = url.find("://"); scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  const size_t path = std::min(url.find_first_of("/?"), url.size());
  if (const size_t at = url.substr(0, path).rfind('@'); at != std::string_view::npos) hide(url.substr(0, at));
  for (std::string& word : secret_words_in(url.substr(path)))
    if (std::ranges::count(kCommonUrlWords, word) == 0) words_.insert(std::move(word));
}

void Excerpt::hide_login(std::string_view user, std::string_view password) {
  if (password.empty()) return;
  hide(password);
  hide(to_base64(std::string(user).append(":").append(password)));
  hide(to_base64(std::string(1, '\0').append(user).append(1, '\0').append(password)));
}

void Excerpt::hide_authorization(std::string_view header) {
  const std::string_view value = header.substr(header.find(' ') + 1);  // all of it, if it names no scheme
  hide(value);
  if (lower_case(header).starts_with("basic ")) hide(from_base64(value).value_or(""));
}

void Excerpt::hide_template(std::string_view json) {
  std::string values;
  size_t string_start = 0, last_quote = 0;
  for (size_t i = 0; i < json.size(); ++i) {
    if (json.substr(i).starts_with("{{") && json.find("}}", i) < json.find('"', i)) {
      i = json.find("}}", i) + 1;
      values += ' ';
      continue;
    }
    values += json[i];
    if (json[i] != '"') continue;
    string_start = std::exchange(last_quote, values.size());
    const size_t next = json.find_first_not_of(" \t\r\n", i + 1);
    if (next != std::string_view::npos && json[next] == ':') values.resize(last_quote = string_start);  // it was a key
  }
  hide(values);
}

bool Excerpt::reveals_secret(const std::string& word) const {
  return std::ranges::any_of(words_, [&word](const std::string& secret) {
    return word == secret || (secret.size() >= kEmbeddedWordBytesMin && word.contains(secret)) ||
           (word.size() >= kPartialWordBytesMin && secret.contains(word));
  });
}

std::string Excerpt::of(std::string_view text) const {
  std::string line;
  const std::string decoded = with_percents_decoded(text.substr(0, kExaminedBytesMax));
  for (text = decoded; !text.empty() && line.size() <= kExcerptBytesMax;) {
    const std::string_view piece = take_word_or_byte(text);
    if (std::string_view(" \t\r\n").contains(piece.front())) {
      if (!line.empty() && line.back() != ' ') line += ' ';
    } else {
      line += is_word_byte(piece.front()) && reveals_secret(lower_case(piece)) ? "***" : printable(piece);
    }
  }
  if (line.size() <= kExcerptBytesMax) return line.substr(0, line.find_last_not_of(' ') + 1);
  line.resize(kExcerptBytesMax);
  return line.substr(0, valid_utf8_prefix(line)) + "...";
}

std::string Excerpt::of_body(std::string_view content_type, std::string_view body) const {
  if (kind_of_body(content_type, body) == BodyKind::web_page || body.substr(0, kExaminedBytesMax).contains('\0'))
    return {};
  return of(body);
}

}  // namespace ringlet
