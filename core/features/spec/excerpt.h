// Excerpt: the reason that another server gives for a refusal, in a form that an administrator may see. Pure.
//
// Always holds
//   - the result is one printable line of about kExcerptBytesMax at most
//   - a word that repeats a word of a secret, in any case of letters, is replaced with ***
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace ringlet {

inline constexpr size_t kExcerptBytesMax = 300;

class Excerpt {
 public:
  void hide(std::string_view secret);   // also its percent-decoded form and its Base64
  void hide_url(std::string_view url);  // all but the host, and the words that APIs commonly have in their paths
  void hide_login(std::string_view user, std::string_view password);  // also as HTTP and SMTP send them
  void hide_authorization(std::string_view header);
  void hide_template(std::string_view json);  // all but its keys and placeholders

  std::string of(std::string_view text) const;
  std::string of_body(std::string_view content_type,
                      std::string_view body) const;  // empty for a web page or binary data

 private:
  bool reveals_secret(const std::string& word) const;

  std::set<std::string> words_;  // in lower case
};

}  // namespace ringlet
