// Certificates by the TLS library: written with what strict clients want to find in them, and read for people and for renewal.
#include "net/transport/certificate.h"

extern "C" {  // this header does not say so itself
#include <mbedtls/psa_util.h>
}

#include <arpa/inet.h>
#include <mbedtls/oid.h>
#include <mbedtls/pem.h>
#include <mbedtls/x509_crt.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <list>

#include "core/base/bytes.h"
#include "core/crypto/hash.h"
#include "core/crypto/key.h"
#include "net/transport/tls_library.h"

namespace ringlet {
namespace {

using Certificate = TlsObject<mbedtls_x509_crt, mbedtls_x509_crt_init, mbedtls_x509_crt_free>;
using Key = CryptoKey;
using Writer = TlsObject<mbedtls_x509write_cert, mbedtls_x509write_crt_init, mbedtls_x509write_crt_free>;

constexpr size_t kPemBytesMax = 64u << 10;  // room for a certificate with some thousand addresses
constexpr const char* kFrom = "19700101000000";
constexpr const char* kOrganization = ",O=Ringlet";

// The library wants the zero at the end of a text counted.
const unsigned char* text_of(const std::string& pem) { return reinterpret_cast<const unsigned char*>(pem.c_str()); }

std::string calendar_text(Seconds at) {  // "20281231235959"
  const std::chrono::sys_seconds time{std::chrono::seconds(at.raw)};
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(time - day);
  char text[32];
  std::snprintf(text, sizeof text, "%04d%02u%02u%02d%02d%02d", static_cast<int>(date.year()),
                static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                static_cast<int>(clock.hours().count()), static_cast<int>(clock.minutes().count()),
                static_cast<int>(clock.seconds().count()));
  return text;
}

Seconds seconds_of(const mbedtls_x509_time& time) {
  const std::chrono::sys_days day = std::chrono::year(time.year) / time.mon / time.day;
  return Seconds{int64_t{day.time_since_epoch().count()} * 86400 + time.hour * 3600 + time.min * 60 + time.sec};
}

std::unexpected<Error> cannot(const char* what, int error) {
  return fail(Errc::config, std::string("cannot ") + what + ": " + tls_words(error));
}

Status read_into(Certificate& certificate, const std::string& pem) {
  start_crypto_library();
  const int error = mbedtls_x509_crt_parse(&certificate, text_of(pem), pem.size() + 1);
  if (error < 0) return cannot("read the certificate", error);
  if (error > 0)  // the number of certificates that were skipped
    return fail(Errc::config,
                "cannot read one of the certificates: it is corrupt, or has a key type or critical extension that "
                "Ringlet does not support, such as Ed25519 or name constraints");
  return {};
}

Status read_into(Key& key, const std::string& pem) {
  const int error = key.read_private(pem);
  if (error != 0) return cannot("read the private key", error);
  return {};
}

Status make_key(Key& key) {
  const int error = key.generate();
  if (error != 0) return cannot("generate a key", error);
  return {};
}

Result<std::string> key_text(const Key& key) {
  if (auto pem = key.private_pem()) return *std::move(pem);
  return fail(Errc::config, "cannot write a key: use an ECDSA key, or an RSA key of at most 8,192 bits");
}

std::string fingerprint_of(const mbedtls_x509_buf& bytes) {
  return to_hex(hash_of(HashKind::sha256, {reinterpret_cast<const char*>(bytes.p), bytes.len}));
}

// The subject alternative names: the list that the library wants, and the bytes that it points to.
class AlternativeNames {
 public:
  // The library writes a list from its end, and each item points to the one before it: so they come out in this order.
  explicit AlternativeNames(const CertificateRequest& request) {
    for (const std::string& host : request.hosts) add_host(host);
    if (!request.identity.empty()) add(MBEDTLS_X509_SAN_UNIFORM_RESOURCE_IDENTIFIER, request.identity);
  }
  const mbedtls_x509_san_list* list() const { return &items_.back(); }

 private:
  void add_host(const std::string& host) {
    std::array<unsigned char, 16> address{};
    const size_t size = inet_pton(AF_INET, host.c_str(), address.data()) == 1    ? 4
                        : inet_pton(AF_INET6, host.c_str(), address.data()) == 1 ? 16
                                                                                 : 0;
    // Before version 3.5, mbedTLS on small devices matches only DNS names, so an IPv4 address is one too.
    if (size != 16) add(MBEDTLS_X509_SAN_DNS_NAME, host);
    if (size != 0) add(MBEDTLS_X509_SAN_IP_ADDRESS, std::string(reinterpret_cast<const char*>(address.data()), size));
  }
  void add(int type, std::string bytes) {
    std::string& kept = bytes_.emplace_back(std::move(bytes));
    mbedtls_x509_san_list item{};
    item.node.type = type;
    item.node.san.unstructured_name.p = reinterpret_cast<unsigned char*>(kept.data());
    item.node.san.unstructured_name.len = kept.size();
    item.next = items_.empty() ? nullptr : &items_.back();
    items_.push_back(item);
  }
  std::list<std::string> bytes_;
  std::list<mbedtls_x509_san_list> items_;
};

struct Wanted {
  std::string subject, issuer;
  Seconds valid_until;
  const CertificateRequest* request = nullptr;  // none: an authority
};

mbedtls_asn1_sequence use_of(const char* oid) {
  mbedtls_asn1_sequence use{};
  use.buf.tag = MBEDTLS_ASN1_OID;
  use.buf.p = reinterpret_cast<unsigned char*>(const_cast<char*>(oid));
  use.buf.len = std::strlen(oid);
  return use;
}

int describe(Writer& writer, const Wanted& wanted, Key& key, Key& issuer_key) {
  std::array<unsigned char, 16> serial{};
  if (const int error = psa_generate_random(serial.data(), serial.size()); error != 0) return error;
  serial[0] = static_cast<unsigned char>((serial[0] & 0x7F) | 0x40);  // positive, and of one length
  mbedtls_x509write_crt_set_version(&writer, MBEDTLS_X509_CRT_VERSION_3);
  mbedtls_x509write_crt_set_md_alg(&writer, MBEDTLS_MD_SHA256);
  mbedtls_x509write_crt_set_subject_key(&writer, &key.context());
  mbedtls_x509write_crt_set_issuer_key(&writer, &issuer_key.context());
  const bool authority = wanted.request == nullptr;
  const unsigned use =
      authority ? MBEDTLS_X509_KU_KEY_CERT_SIGN | MBEDTLS_X509_KU_CRL_SIGN : MBEDTLS_X509_KU_DIGITAL_SIGNATURE;
  int error = mbedtls_x509write_crt_set_serial_raw(&writer, serial.data(), serial.size());
  const auto also = [&error](int next) { error = error != 0 ? error : next; };
  also(mbedtls_x509write_crt_set_subject_name(&writer, wanted.subject.c_str()));
  also(mbedtls_x509write_crt_set_issuer_name(&writer, wanted.issuer.c_str()));
  also(mbedtls_x509write_crt_set_validity(&writer, kFrom, calendar_text(wanted.valid_until).c_str()));
  also(mbedtls_x509write_crt_set_basic_constraints(&writer, authority ? 1 : 0, authority ? 0 : -1));
  also(mbedtls_x509write_crt_set_subject_key_identifier(&writer));
  also(mbedtls_x509write_crt_set_authority_key_identifier(&writer));
  also(mbedtls_x509write_crt_set_key_usage(&writer, use));
  if (authority) return error;
  mbedtls_asn1_sequence as_client = use_of(MBEDTLS_OID_CLIENT_AUTH), as_server = use_of(MBEDTLS_OID_SERVER_AUTH);
  if (!wanted.request->identity.empty()) as_server.next = &as_client;
  also(mbedtls_x509write_crt_set_ext_key_usage(&writer, wanted.request->hosts.empty() ? &as_client : &as_server));
  const AlternativeNames names(*wanted.request);
  also(mbedtls_x509write_crt_set_subject_alternative_name(&writer, names.list()));
  return error;
}

Result<std::string> write_certificate(const Wanted& wanted, Key& key, Key& issuer_key) {
  Writer writer;
  int error = describe(writer, wanted, key, issuer_key);
  std::string text(kPemBytesMax, '\0');
  auto* const out = reinterpret_cast<unsigned char*>(text.data());
#if MBEDTLS_VERSION_MAJOR >= 4
  if (error == 0) error = mbedtls_x509write_crt_pem(&writer, out, text.size());
#else
  if (error == 0) error = mbedtls_x509write_crt_pem(&writer, out, text.size(), mbedtls_psa_get_random, nullptr);
#endif
  if (error != 0) return cannot("create a certificate", error);
  text.resize(std::strlen(text.c_str()));
  return text;
}

// As a part of a distinguished name: what has a meaning there is left out.
std::string plain_name(const std::string& name) {
  constexpr size_t kCommonNameBytesMax = 64;
  std::string plain;
  for (const char c : name)
    if (c >= ' ' && c < 127 && std::strchr(",=+\"\\<>;#", c) == nullptr) plain += c;
  plain.resize(std::min(plain.size(), kCommonNameBytesMax));
  return plain.empty() ? "ringlet" : plain;
}

std::string name_text(const mbedtls_x509_name& name) {
  char text[512];
  const int size = mbedtls_x509_dn_gets(text, sizeof text, &name);
  return size > 0 ? std::string(text, static_cast<size_t>(size)) : std::string();
}

void read_alternative_name(const mbedtls_x509_buf& raw, CertificateFacts& facts) {
  mbedtls_x509_subject_alternative_name name{};
  if (mbedtls_x509_parse_subject_alt_name(&raw, &name) != 0) return;  // of a kind that nothing here asks for
  const mbedtls_x509_buf& bytes = name.san.unstructured_name;
  const std::string text = name.type == MBEDTLS_X509_SAN_DIRECTORY_NAME || name.type == MBEDTLS_X509_SAN_OTHER_NAME
                               ? std::string()
                               : std::string(reinterpret_cast<const char*>(bytes.p), bytes.len);
  char address[INET6_ADDRSTRLEN] = "";
  const auto add_host = [&facts](const std::string& host) {
    if (std::ranges::count(facts.hosts, host) == 0) facts.hosts.push_back(host);
  };
  if (name.type == MBEDTLS_X509_SAN_DNS_NAME) add_host(text);
  if (name.type == MBEDTLS_X509_SAN_IP_ADDRESS && (text.size() == 4 || text.size() == 16) &&
      inet_ntop(text.size() == 4 ? AF_INET : AF_INET6, text.data(), address, sizeof address) != nullptr)
    add_host(address);
  if (name.type == MBEDTLS_X509_SAN_UNIFORM_RESOURCE_IDENTIFIER && facts.identity.empty() &&
      text.starts_with("spiffe://"))
    facts.identity = text;
  mbedtls_x509_free_subject_alt_name(&name);
}

}  // namespace

std::string day_text(Seconds at) {
  const std::string digits = calendar_text(at);
  return digits.substr(0, 4) + "-" + digits.substr(4, 2) + "-" + digits.substr(6, 2);
}

Result<KeyAndCertificate> make_authority(const std::string& name) {
  Key key;
  TRY_STATUS(make_key(key));
  const std::string subject = "CN=" + plain_name(name) + kOrganization;
  KeyAndCertificate made;
  TRY(made.certificate, write_certificate({subject, subject, kNoEnd, nullptr}, key, key));
  TRY(made.key, key_text(key));
  return made;
}

Result<KeyAndCertificate> make_certificate(const KeyAndCertificate& authority, const CertificateRequest& request) {
  if (request.hosts.empty() && request.identity.empty()) return fail(Errc::config, "a certificate needs a name");
  Certificate issuer;
  Key issuer_key, key;
  const bool is_self_signed = authority.key.empty();
  if (!is_self_signed) TRY_STATUS(read_into(issuer, authority.certificate));
  if (!is_self_signed) TRY_STATUS(read_into(issuer_key, authority.key));
  TRY_STATUS(request.key.empty() ? make_key(key) : read_into(key, request.key));
  const std::string subject =
      "CN=" + plain_name(request.hosts.empty() ? request.identity : request.hosts.front()) + kOrganization;
  KeyAndCertificate made;
  TRY(made.certificate,
      write_certificate({subject, is_self_signed ? subject : name_text(issuer.subject), request.valid_until, &request},
                        key, is_self_signed ? key : issuer_key));
  TRY(made.key, key_text(key));
  return made;
}

Result<CertificateFacts> read_certificate(const std::string& text) {
  Certificate certificate;
  TRY_STATUS(read_into(certificate, text));
  CertificateFacts facts;
  facts.subject = name_text(certificate.subject);
  facts.valid_from = seconds_of(certificate.valid_from);
  facts.valid_until = seconds_of(certificate.valid_to);
  facts.is_authority = mbedtls_x509_crt_get_ca_istrue(&certificate) == 1;
  facts.fingerprint = fingerprint_of(certificate.raw);
  facts.key_fingerprint = fingerprint_of(certificate.pk_raw);
  if (mbedtls_x509_crt_has_ext_type(&certificate, MBEDTLS_X509_EXT_SUBJECT_ALT_NAME) != 0)
    for (const mbedtls_x509_sequence* at = &certificate.subject_alt_names; at != nullptr; at = at->next)
      read_alternative_name(at->buf, facts);
  return facts;
}

bool signed_by(const std::string& certificate, const std::string& authority) {
  Certificate leaf, root;
  if (!read_into(leaf, certificate) || !read_into(root, authority)) return false;
  uint32_t flags = 0;
  mbedtls_x509_crt_verify(&leaf, &root, nullptr, nullptr, &flags, nullptr, nullptr);
  return (flags & ~uint32_t{MBEDTLS_X509_BADCERT_EXPIRED | MBEDTLS_X509_BADCERT_FUTURE}) == 0;
}

Status check_key(const KeyAndCertificate& pair) {
  Certificate certificate;
  Key key;
  TRY_STATUS(read_into(certificate, pair.certificate));
  TRY_STATUS(read_into(key, pair.key));
  if (!key.matches(certificate.pk)) return fail(Errc::config, "the private key does not match the certificate");
  return {};
}

}  // namespace ringlet
