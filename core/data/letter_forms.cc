// Each form takes the text apart into letters, maps them by tables of UnicodeData.txt, and puts the text together again.
#include "core/data/letter_forms.h"

#include <algorithm>
#include <cstdint>
#include <map>

#include "core/base/ascii.h"
#include "core/data/unicode_tables.h"

namespace ringlet {
namespace {

char32_t lower(char32_t letter) {
  const auto found = std::ranges::lower_bound(kCapitals, letter, {}, &Capitals::last);
  const bool is_capital =
      found != std::end(kCapitals) && found->first <= letter && (letter - found->first) % found->every == 0;
  return is_capital ? found->first_small + (letter - found->first) : letter;
}

constexpr char32_t kByte = 0x10000;  // with a byte in its lowest bits: no letter of the basic plane

std::u32string letters_of(std::string_view utf8) {
  std::u32string letters;
  for (size_t i = 0; i < utf8.size();) {
    const auto byte = [&](size_t at) { return at < utf8.size() ? static_cast<uint8_t>(utf8[at]) : 0u; };
    const bool two = byte(i) >> 5 == 6 && byte(i + 1) >> 6 == 2;
    const bool three = byte(i) >> 4 == 14 && byte(i + 1) >> 6 == 2 && byte(i + 2) >> 6 == 2;
    letters += two     ? (byte(i) & 0x1F) << 6 | (byte(i + 1) & 0x3F)
               : three ? (byte(i) & 0xF) << 12 | (byte(i + 1) & 0x3F) << 6 | (byte(i + 2) & 0x3F)
                       : byte(i) | (byte(i) < 0x80 ? 0 : kByte);
    i += two ? 2 : three ? 3 : 1;
  }
  return letters;
}

void append(std::string& text, uint32_t letter) {
  const auto tail = [letter](int shift) { return static_cast<char>(0x80 | (letter >> shift & 0x3F)); };
  if (letter < 0x80 || letter >= kByte)
    text += static_cast<char>(letter);
  else if (letter < 0x800)
    text += {static_cast<char>(0xC0 | letter >> 6), tail(0)};
  else
    text += {static_cast<char>(0xE0 | letter >> 12), tail(6), tail(0)};
}

void decompose(char32_t letter, std::u32string& out) {
  constexpr char32_t kHangul = 0xAC00, kLeads = 19, kVowels = 21, kTails = 28;  // Unicode, section 3.12
  if (const char32_t syllable = letter - kHangul; syllable < kLeads * kVowels * kTails) {
    out += {0x1100 + syllable / (kVowels * kTails), 0x1161 + syllable / kTails % kVowels};
    if (syllable % kTails != 0) out += 0x11A7 + syllable % kTails;
    return;
  }
  const auto found = std::ranges::lower_bound(kCanonicalDecompositions, letter, {}, &Decomposition::letter);
  if (found == std::end(kCanonicalDecompositions) || found->letter != letter) return out.push_back(letter);
  decompose(found->base, out);
  if (found->mark != 0) out += found->mark;
}

uint8_t combining_class(char32_t letter) {
  const auto found = std::ranges::lower_bound(kCombiningClasses, letter, {}, &CombiningClass::last);
  return found != std::end(kCombiningClasses) && found->first <= letter ? found->value : 0;
}

// Empty: ASCII has nothing for the letter.
std::string in_ascii(char32_t letter) {
  constexpr std::u16string_view kSpelled =
      u"ÆAE æae ÐD ðd ØO øo ÞTH þth ßss ẞSS ĐD đd ĦH ħh ıi ĲIJ ĳij ĸq ĿL ŀl ŁL łl ŉn ŊN ŋn ŒOE œoe ŦT ŧt ſs ƒf ¹1 ²2 "
      u"³3 "
      u"ﬀff ﬁfi ﬂfl ﬃffi ﬄffl ﬆst ‐- ‑- ‒- –- —- ‘' ’' ‚' ‹' ›' «\" »\" “\" ”\" „\" ";
  if (letter >= 0xFF01 && letter <= 0xFF5E) letter -= 0xFF01 - '!';
  if (letter < 0x80) return {static_cast<char>(letter)};
  const size_t at = letter < kByte ? kSpelled.find(static_cast<char16_t>(letter)) : kSpelled.npos;
  if (at == kSpelled.npos) return {};
  return {kSpelled.begin() + at + 1, kSpelled.begin() + kSpelled.find(u' ', at)};
}

void append_plainest(std::string& text, char32_t letter) {
  if (letter < 0x80) return text.push_back(to_lower(static_cast<char>(letter)));
  std::u32string parts;
  decompose(letter, parts);
  for (const char32_t part : parts) {
    if (combining_class(part) != 0) continue;
    if (const char32_t small = lower(part); small != part)
      append_plainest(text, small);
    else if (const std::string plain = in_ascii(part); !plain.empty())
      text += lower_case(plain);
    else
      append(text, part);
  }
}

}  // namespace

std::string plainest_letters(std::string_view utf8) {
  std::string text;
  for (const char32_t letter : letters_of(utf8)) append_plainest(text, letter);
  return text;
}

std::string lower_letters(std::string_view utf8) {
  std::string text;
  for (const char32_t letter : letters_of(utf8)) append(text, lower(letter));
  return text;
}

std::string decomposed_letters(std::string_view utf8) {
  std::u32string letters;
  for (const char32_t letter : letters_of(utf8)) decompose(letter, letters);
  std::multimap<uint8_t, char32_t> marks;  // behind one letter, by class
  std::string text;
  const auto append_marks = [&] {
    for (const auto& [order, mark] : marks) append(text, mark);
    marks.clear();
  };
  for (const char32_t letter : letters) {
    if (const uint8_t order = combining_class(letter); order != 0) {
      marks.emplace(order, letter);
      continue;
    }
    append_marks();
    append(text, letter);
  }
  append_marks();
  return text;
}

std::string ascii_letters(std::string_view utf8, bool with_marks) {
  std::string text;
  bool follows_letter = false;
  for (const char32_t letter : letters_of(utf8)) {
    if (with_marks && follows_letter && combining_class(letter) != 0) continue;
    std::u32string parts;
    decompose(letter, parts);
    const std::string plain = in_ascii(parts.front());
    follows_letter = !plain.empty() && (plain[0] | 0x20) >= 'a' && (plain[0] | 0x20) <= 'z';
    if (follows_letter || (!plain.empty() && parts.size() == 1))
      text += plain;
    else
      append(text, letter);
  }
  return text;
}

}  // namespace ringlet
