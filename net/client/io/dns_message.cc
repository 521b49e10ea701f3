// Answers of mDNS are read as raw records, because c-ares rejects the flag that some responders set in a record's class.
#include "net/client/io/dns_message.h"

#include <ares.h>
#include <arpa/inet.h>

#include <array>
#include <memory>

#include "core/base/must.h"

namespace ringlet {
namespace {

using DnsRecord = std::unique_ptr<ares_dns_record_t, decltype(&ares_dns_record_destroy)>;

// Empty unless the record is of that type.
BytesView address_in_record(const ares_dns_rr_t* record, DnsType type) {
  const auto view = [](const void* bytes, size_t size) { return BytesView(static_cast<const char*>(bytes), size); };
  const ares_dns_rec_type_t kind = ares_dns_rr_get_type(record);
  if (kind == ARES_REC_TYPE_A && type == DnsType::a) return view(ares_dns_rr_get_addr(record, ARES_RR_A_ADDR), 4);
  if (kind == ARES_REC_TYPE_AAAA && type == DnsType::aaaa)
    return view(ares_dns_rr_get_addr6(record, ARES_RR_AAAA_ADDR), 16);
  if (kind != ARES_REC_TYPE_RAW_RR || ares_dns_rr_get_u16(record, ARES_RR_RAW_RR_TYPE) != static_cast<uint16_t>(type))
    return {};
  size_t size = 0;
  const unsigned char* bytes = ares_dns_rr_get_bin(record, ARES_RR_RAW_RR_DATA, &size);
  return size == (type == DnsType::a ? 4 : 16) ? view(bytes, size) : BytesView();
}

}  // namespace

Result<Bytes> encode_dns_question(uint16_t id, std::string_view name, DnsType type) {
  ares_dns_record_t* created = nullptr;
  MUST(ares_dns_record_create(&created, id, ARES_FLAG_RD, ARES_OPCODE_QUERY, ARES_RCODE_NOERROR) == ARES_SUCCESS);
  const DnsRecord question(created, ares_dns_record_destroy);
  const std::string text(name);
  const ares_dns_rec_type_t kind = type == DnsType::a ? ARES_REC_TYPE_A : ARES_REC_TYPE_AAAA;
  unsigned char* written = nullptr;
  size_t size = 0;
  if (ares_dns_record_query_add(created, text.c_str(), kind, ARES_CLASS_IN) != ARES_SUCCESS ||
      ares_dns_write(created, &written, &size) != ARES_SUCCESS)
    return fail(Errc::invalid, "'" + text + "' is not a valid host name");
  Bytes message(reinterpret_cast<const char*>(written), size);
  ares_free_string(written);
  return message;
}

Result<std::vector<Bytes>> decode_dns_answer(uint16_t id, DnsType type, BytesView message) {
  constexpr unsigned kRaw = ARES_DNS_PARSE_AN_BASE_RAW | ARES_DNS_PARSE_AN_EXT_RAW | ARES_DNS_PARSE_NS_BASE_RAW |
                            ARES_DNS_PARSE_NS_EXT_RAW | ARES_DNS_PARSE_AR_BASE_RAW | ARES_DNS_PARSE_AR_EXT_RAW;
  ares_dns_record_t* parsed = nullptr;
  if (ares_dns_parse(reinterpret_cast<const unsigned char*>(message.data()), message.size(), kRaw, &parsed) !=
      ARES_SUCCESS)
    return fail(Errc::protocol, "the response to a name lookup is malformed");
  const DnsRecord answer(parsed, ares_dns_record_destroy);
  if (ares_dns_record_get_id(parsed) != id || (ares_dns_record_get_flags(parsed) & ARES_FLAG_QR) == 0)
    return fail(Errc::protocol, "the response to a name lookup does not match the question");
  return addresses_in(*answer, type);
}

std::vector<Bytes> addresses_in(const ares_dns_record& answer, DnsType type) {
  std::vector<Bytes> addresses;
  for (size_t i = 0; i < ares_dns_record_rr_cnt(&answer, ARES_SECTION_ANSWER); ++i) {
    const BytesView address = address_in_record(ares_dns_record_rr_get_const(&answer, ARES_SECTION_ANSWER, i), type);
    if (!address.empty()) addresses.emplace_back(address);
  }
  return addresses;
}

std::string dns_address_text(BytesView address) {
  MUST(address.size() == 4 || address.size() == 16);
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(address.size() == 4 ? AF_INET : AF_INET6, Bytes(address).c_str(), text.data(), text.size());
  return text.data();
}

}  // namespace ringlet
