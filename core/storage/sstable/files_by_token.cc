// Built anew whenever a table's files change, in time that grows with their number.
#include "core/storage/sstable/files_by_token.h"

namespace ringlet {
namespace {

constexpr int kHeadBits = 16;

uint16_t head_of(BytesView prefix) { return prefix.size() < 2 ? 0 : load_big<uint16_t>(prefix.data()); }
size_t slot_of(uint16_t head, int bits) { return size_t{head} >> (kHeadBits - bits); }

size_t entries_of(std::span<const TokenReach> files, int bits) {
  size_t entries = 0;
  for (const TokenReach& file : files) entries += slot_of(file.last, bits) - slot_of(file.first, bits) + 1;
  return entries;
}

}  // namespace

int slot_bits_for(std::span<const TokenReach> files) {
  int bits = 0;
  while (bits < kHeadBits && (size_t{2} << bits) <= files.size() &&
         entries_of(files, bits + 1) <= FilesByToken::kEntriesOfFile * files.size())
    ++bits;
  return bits;
}

FilesByToken::FilesByToken(const Files& files) {
  std::vector<TokenReach> reaches;
  for (const auto& file : files) {
    const uint16_t first = head_of(file->statistics().first_prefix);
    reaches.push_back({first, std::max(first, head_of(file->statistics().last_prefix))});
  }
  bits_ = slot_bits_for(reaches);
  slots_.resize(size_t{1} << bits_);
  for (size_t i = 0; i < files.size(); ++i)
    for (size_t slot = slot_of(reaches[i].first, bits_); slot <= slot_of(reaches[i].last, bits_); ++slot)
      slots_[slot].push_back(files[i]);
}

const FilesByToken::Files& FilesByToken::near(BytesView prefix) const {
  return slots_[slot_of(head_of(prefix), bits_)];
}

}  // namespace ringlet
