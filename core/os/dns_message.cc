// Names in an answer are passed over, never followed: whatever they point to, decoding ends.
#include "core/os/dns_message.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr size_t kLabelBytesMax = 63, kNameBytesMax = 253;
constexpr uint16_t kInternet = 1, kAskOthers = 0x0100, kAnswer = 0x8000, kFailure = 0x000F, kNoSuchName = 3;
constexpr uint8_t kPointer = 0xC0;

void pass_name(ByteReader& in) {
  while (!in.bad()) {
    const uint8_t bytes = in.u8();
    if (bytes == 0) return;
    if ((bytes & kPointer) == kPointer) {
      in.u8();
      return;
    }
    in.bytes(bytes);
  }
}

}  // namespace

Result<Bytes> encode_dns_question(uint16_t id, std::string_view name, DnsType type) {
  if (name.ends_with('.')) name.remove_suffix(1);
  if (name.empty() || name.size() > kNameBytesMax)
    return fail(Errc::invalid, "'" + std::string(name) + "' is not a valid host name");
  Bytes message;
  ByteWriter out(message);
  for (const uint16_t field : {id, kAskOthers, uint16_t{1}, uint16_t{0}, uint16_t{0}, uint16_t{0}}) out.big(field);
  for (size_t at = 0; at <= name.size();) {
    const size_t end = std::min(name.find('.', at), name.size());
    if (end == at || end - at > kLabelBytesMax)
      return fail(Errc::invalid, "'" + std::string(name) + "' is not a valid host name");
    out.u8(static_cast<uint8_t>(end - at));
    out.bytes(name.substr(at, end - at));
    at = end + 1;
  }
  out.u8(0);
  out.big(static_cast<uint16_t>(type));
  out.big(kInternet);
  return message;
}

Result<std::vector<Bytes>> decode_dns_answer(uint16_t id, DnsType type, BytesView message) {
  ByteReader in(message);
  const auto answered = in.big<uint16_t>(), flags = in.big<uint16_t>(), questions = in.big<uint16_t>(),
             answers = in.big<uint16_t>();
  in.bytes(4);
  if (in.bad() || answered != id || (flags & kAnswer) == 0)
    return fail(Errc::protocol, "the name server's response does not match the query");
  if ((flags & kFailure) != 0 && (flags & kFailure) != kNoSuchName)
    return fail(Errc::protocol, "the name server failed with code " + std::to_string(flags & kFailure));
  for (uint16_t i = 0; i < questions && !in.bad(); ++i) {
    pass_name(in);
    in.bytes(4);
  }
  std::vector<Bytes> addresses;
  for (uint16_t i = 0; i < answers && !in.bad(); ++i) {
    pass_name(in);
    const auto kind = in.big<uint16_t>();
    in.bytes(6);  // class and time to live
    const auto size = in.big<uint16_t>();
    const BytesView data = in.bytes(size);
    if (!in.bad() && kind == static_cast<uint16_t>(type) && data.size() == (type == DnsType::a ? 4 : 16))
      addresses.emplace_back(data);
  }
  if (addresses.empty() && in.bad()) return fail(Errc::protocol, "the name server's response is truncated");
  return addresses;
}

}  // namespace ringlet
