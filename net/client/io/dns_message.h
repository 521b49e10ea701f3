// A question for the address of a name, and the addresses in an answer. c-ares writes and reads the messages. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"

struct ares_dns_record;

namespace ringlet {

enum class DnsType : uint8_t { a = 1, aaaa = 28 };

// Errc::invalid for what can be no name.
Result<Bytes> encode_dns_question(uint16_t id, std::string_view name, DnsType type);

// The addresses of `type` in an answer to `id`, 4 or 16 bytes each. Errc::protocol: it is no such answer.
Result<std::vector<Bytes>> decode_dns_answer(uint16_t id, DnsType type, BytesView message);
std::vector<Bytes> addresses_in(const ares_dns_record& answer, DnsType type);

std::string dns_address_text(BytesView address);

}  // namespace ringlet
