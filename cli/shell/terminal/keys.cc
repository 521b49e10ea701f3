// A sequence that is not known is one unknown key: none of its letters becomes text.
#include "cli/shell/terminal/keys.h"

#include <string_view>
#include <utility>

#include "cli/shell/terminal/text_width.h"

namespace ringlet::cli {
namespace {

constexpr char kEscape = 0x1B;
constexpr std::string_view kPasteBegin = "\033[200~", kPasteEnd = "\033[201~";
constexpr size_t kPasteBytesMax = 16u << 20, kSequenceBytesMax = 32;

struct Known {
  std::string_view bytes;
  KeyKind kind;
};

constexpr Known kControls[] = {{"\r", KeyKind::enter},
                               {"\n", KeyKind::enter},
                               {"\t", KeyKind::tab},
                               {"\x7f", KeyKind::backspace},
                               {"\x08", KeyKind::backspace},
                               {"\x01", KeyKind::home},
                               {"\x02", KeyKind::left},
                               {"\x03", KeyKind::interrupt},
                               {"\x04", KeyKind::erase},
                               {"\x05", KeyKind::end},
                               {"\x06", KeyKind::right},
                               {"\x0b", KeyKind::erase_to_end},
                               {"\x0c", KeyKind::clear_screen},
                               {"\x0e", KeyKind::down},
                               {"\x10", KeyKind::up},
                               {"\x12", KeyKind::search},
                               {"\x15", KeyKind::erase_to_begin},
                               {"\x17", KeyKind::erase_word},
                               {"\x19", KeyKind::put_back},
                               {"\x1a", KeyKind::suspend},
                               {"\x1f", KeyKind::undo}};

constexpr Known kSequences[] = {{"[A", KeyKind::up},
                                {"[B", KeyKind::down},
                                {"[C", KeyKind::right},
                                {"[D", KeyKind::left},
                                {"[H", KeyKind::home},
                                {"[F", KeyKind::end},
                                {"OA", KeyKind::up},
                                {"OB", KeyKind::down},
                                {"OC", KeyKind::right},
                                {"OD", KeyKind::left},
                                {"OH", KeyKind::home},
                                {"OF", KeyKind::end},
                                {"[1~", KeyKind::home},
                                {"[7~", KeyKind::home},
                                {"[4~", KeyKind::end},
                                {"[8~", KeyKind::end},
                                {"[3~", KeyKind::erase},
                                {"[5~", KeyKind::first_in_history},
                                {"[6~", KeyKind::last_in_history},
                                {"[1;5C", KeyKind::word_right},
                                {"[1;5D", KeyKind::word_left},
                                {"[1;3C", KeyKind::word_right},
                                {"[1;3D", KeyKind::word_left},
                                {"f", KeyKind::word_right},
                                {"b", KeyKind::word_left},
                                {"d", KeyKind::erase_next_word},
                                {"\x7f", KeyKind::erase_word},
                                {"\x08", KeyKind::erase_word},
                                {"\r", KeyKind::new_line},
                                {"\n", KeyKind::new_line},
                                {"<", KeyKind::first_in_history},
                                {">", KeyKind::last_in_history}};

template <size_t N>
KeyKind find(const Known (&known)[N], std::string_view bytes) {
  for (const Known& one : known)
    if (one.bytes == bytes) return one.kind;
  return KeyKind::unknown;
}

// What follows an escape: alone a letter is whole; after '[' come parameters and one letter that ends them, after 'O' one letter.
bool is_whole(std::string_view sequence) {
  if (sequence.empty()) return false;
  if (sequence[0] == '[') return sequence.size() > 1 && sequence.back() >= '@' && sequence.back() <= '~';
  return sequence[0] != 'O' || sequence.size() > 1;
}

}  // namespace

std::optional<Key> KeyDecoder::take(char byte) {
  if (pasting_) return take_pasted(byte);
  bytes_ += byte;
  if (bytes_[0] == kEscape) {
    if (byte == kEscape && bytes_.size() > 1) {  // the one before it was a key of its own
      bytes_.resize(1);
      return Key{KeyKind::escape, {}};
    }
    if (bytes_ == kPasteBegin) {
      pasting_ = true;
      bytes_.clear();
      return std::nullopt;
    }
    const std::string_view sequence = std::string_view(bytes_).substr(1);
    if (!is_whole(sequence) && sequence.size() < kSequenceBytesMax) return std::nullopt;
    const KeyKind kind = find(kSequences, sequence);
    bytes_.clear();
    return Key{kind, {}};
  }
  const auto first = static_cast<unsigned char>(bytes_[0]);
  if (first < ' ' || first == 0x7F) return Key{find(kControls, std::exchange(bytes_, {})), {}};
  const size_t announced = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : first >= 0xC0 ? 2 : 1;
  if (bytes_.size() < announced) {
    if (character_bytes(bytes_, 0) == bytes_.size()) return std::nullopt;
    bytes_.erase(0, bytes_.size() - 1);  // a character that was cut off: the byte after it begins anew
    return take(std::exchange(bytes_, {})[0]);
  }
  return Key{KeyKind::text, std::exchange(bytes_, {})};
}

std::optional<Key> KeyDecoder::take_pasted(char byte) {
  bytes_ += byte;
  if (bytes_.size() > kPasteBytesMax) bytes_.erase(bytes_.size() - kPasteEnd.size() - 1, 1);  // but never its end
  if (!bytes_.ends_with(kPasteEnd)) return std::nullopt;
  bytes_.resize(bytes_.size() - kPasteEnd.size());
  pasting_ = false;
  return Key{KeyKind::paste, std::exchange(bytes_, {})};
}

Key KeyDecoder::give_up() {
  const bool alone = bytes_.size() == 1 && bytes_[0] == kEscape;
  bytes_.clear();
  return {alone ? KeyKind::escape : KeyKind::unknown, {}};
}

}  // namespace ringlet::cli
