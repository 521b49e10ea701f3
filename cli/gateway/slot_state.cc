// U-Boot's checksum is the CRC-32 of zip files, over everything behind it.
#include "cli/gateway/slot_state.h"

#include <algorithm>

#include "core/base/crc32.h"

namespace ringlet::cli {
namespace {

constexpr size_t kCrcBytes = 4;
constexpr std::string_view kSpareWords[] = {"no", "yes", "failed"};  // as image/boot.cmd has them

// The value behind "name=", or nothing.
BytesView value_of(BytesView variables, BytesView name) {
  while (!variables.empty()) {
    const BytesView variable = variables.substr(0, variables.find('\0'));
    if (variable.empty()) break;
    if (variable.starts_with(name) && variable.substr(name.size()).starts_with('='))
      return variable.substr(name.size() + 1);
    variables.remove_prefix(std::min(variable.size() + 1, variables.size()));
  }
  return {};
}

}  // namespace

Bytes encode(const SlotState& state) {
  Bytes variables = std::string("slot=") + state.slot + '\0' + "tries=" + std::to_string(state.tries_left) + '\0' +
                    "spare=" + std::string(kSpareWords[static_cast<size_t>(state.spare)]);
  variables.resize(kSlotStateBytes - kCrcBytes);
  Bytes block(kCrcBytes, '\0');
  store_little(block.data(), crc32_of(variables));
  return block + variables;
}

Result<SlotState> decode_slot_state(BytesView block) {
  const BytesView variables = block.substr(std::min(kCrcBytes, block.size()));
  if (block.size() != kSlotStateBytes || load_little<uint32_t>(block.data()) != crc32_of(variables))
    return fail(Errc::corrupt, "the firmware slot state fails its checksum");
  const BytesView slot = value_of(variables, "slot"), tries = value_of(variables, "tries");
  if ((slot != "a" && slot != "b") || tries.size() != 1 || tries[0] < '0' || tries[0] > '9')
    return fail(Errc::corrupt, "the firmware slot state is invalid");
  const auto word = std::ranges::find(kSpareWords, value_of(variables, "spare"));
  const size_t spare = word == std::end(kSpareWords) ? 0 : static_cast<size_t>(word - std::begin(kSpareWords));
  return SlotState{slot[0], static_cast<uint8_t>(tries[0] - '0'), static_cast<Spare>(spare)};
}

}  // namespace ringlet::cli
