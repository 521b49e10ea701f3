// Main function of a fuzz target built without libFuzzer:
//
//   NAME_fuzz [-mutated=N] [-seed=S] [-last=FILE] FOLDER-OR-FILE...
//
// Feeds the target every file that is named, so that a corpus kept in the repository is an ordinary regression test in every preset and on
// every processor; then N inputs that are made of those files by random changes. The same files and seed give the same inputs: where one ends
// the process, the same command with -last leaves that input in FILE.
#include <algorithm>
#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "core/env/seeded_rng.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

using Inputs = std::vector<std::string>;
using ringlet::Rng;

constexpr size_t kChangesMax = 6;  // of one input

void read_into(Inputs& inputs, const std::filesystem::path& path) {
  if (std::filesystem::is_directory(path)) {
    for (const auto& entry : std::filesystem::directory_iterator(path)) read_into(inputs, entry.path());
    return;
  }
  std::ifstream file(path, std::ios::binary);
  if (!file) {
    std::fprintf(stderr, "cannot read %s\n", path.c_str());
    std::exit(1);
  }
  inputs.emplace_back(std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>());
}

// A number at the edge of what 1 to 8 bytes hold, in either byte order: lengths and counts that are wrong by much.
std::string extreme_number(Rng& rng) {
  std::string bytes(size_t{1} << rng.below(4), rng.below(2) == 0 ? '\0' : '\xff');
  (rng.below(2) == 0 ? bytes.front() : bytes.back()) = "\x00\x01\x7f\x80\xfe\xff"[rng.below(6)];
  return bytes;
}

void change(std::string& input, const Inputs& corpus, Rng& rng) {
  const std::string& other = corpus[rng.below(corpus.size())];
  const size_t at = rng.below(input.size() + 1), length = 1 + rng.below(size_t{2} << rng.below(6));
  const std::string piece = other.substr(rng.below(other.size() + 1), length), number = extreme_number(rng);
  const auto set_byte = [&](uint64_t value) { input.replace(at, 1, 1, static_cast<char>(value)); };
  const auto byte = static_cast<uint8_t>(input[at]);  // 0 at the end
  switch (rng.below(9)) {
    case 0:
      return set_byte(byte ^ (1u << rng.below(8)));
    case 1:
      return set_byte(byte + rng.below(9) - 4);
    case 2:
      return set_byte(rng.next());
    case 3:
      input.replace(at, number.size(), number);
      return;
    case 4:
      input.replace(at, piece.size(), piece);
      return;
    case 5:
      input.insert(at, piece);
      return;
    case 6:
      for (uint64_t times = uint64_t{1} << rng.below(6); times > 0; --times) input.insert(at, input.substr(at, length));
      return;
    case 7:
      input.erase(at, length);
      return;
    default:
      input.resize(at);
  }
}

// In a block of exactly the input's size, so that the address sanitizer sees a read of one byte too many.
void feed(const std::string& input, const std::string& last) {
  if (!last.empty()) std::ofstream(last, std::ios::binary) << input;
  const auto block = std::make_unique<uint8_t[]>(input.size());
  std::ranges::copy(input, block.get());
  LLVMFuzzerTestOneInput(block.get(), input.size());
}

}  // namespace

int main(int argc, char** argv) {
  uint64_t mutated = 0, seed = 1;
  std::string last;
  Inputs corpus;
  for (const std::string& argument : Inputs(argv + 1, argv + argc)) {
    const std::string value = argument.substr(argument.find('=') + 1);
    if (argument.starts_with("-mutated="))
      mutated = std::stoull(value);
    else if (argument.starts_with("-seed="))
      seed = std::stoull(value);
    else if (argument.starts_with("-last="))
      last = value;
    else
      read_into(corpus, argument);
  }
  if (corpus.empty()) {
    std::fprintf(stderr, "no input was named\n");
    return 1;
  }
  std::ranges::sort(corpus);  // a folder's order is the file system's
  for (const std::string& input : corpus) feed(input, last);
  ringlet::SeededRng rng(seed);
  for (uint64_t n = 0; n < mutated; ++n) {
    std::string input = corpus[rng.below(corpus.size())];
    for (uint64_t changes = 1 + rng.below(1 + rng.below(kChangesMax)); changes > 0; --changes)
      change(input, corpus, rng);
    feed(input, last);
  }
  std::printf("%zu inputs of the corpus, %" PRIu64 " mutated\n", corpus.size(), mutated);
  return 0;
}
