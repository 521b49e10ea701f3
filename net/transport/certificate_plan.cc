// The rules of a certificate's life.
#include "net/transport/certificate_plan.h"

#include <algorithm>

namespace ringlet {

constexpr int64_t kDay = 86400;
constexpr int64_t kLife = 800 * kDay, kLifeByUnknownClock = 20 * 365 * kDay;
constexpr int64_t kRenewBefore = 270 * kDay;

Seconds end_of_new_certificate(const CertificateNeeds& needs) {
  const int64_t now = std::max(needs.now.raw, needs.built.raw);
  return Seconds{std::min(now + (needs.clock_trusted ? kLife : kLifeByUnknownClock), kNoEnd.raw)};
}

std::string why_renew(const CertificateFacts& certificate, const CertificateNeeds& needs) {
  for (const std::string& host : needs.hosts)
    if (std::ranges::find(certificate.hosts, host) == certificate.hosts.end()) return host + " was not among its names";
  const int64_t left = certificate.valid_until.raw - needs.now.raw;
  if (left < kRenewBefore) return "it expires soon";
  // The clock may be put back by a little after it was made.
  if (needs.clock_trusted && left > kLife + kDay) return "it is valid for longer than browsers accept";
  return {};
}

}  // namespace ringlet
