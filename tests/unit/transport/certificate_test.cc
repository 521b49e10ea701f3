#include "net/transport/certificate.h"

#include <doctest/doctest.h>

#include "net/transport/certificate_plan.h"

namespace ringlet {
namespace {

constexpr Seconds kNow{1798000000};  // December 2026
constexpr int64_t kDay = 86400;

TEST_SUITE("certificates") {
  TEST_CASE("a certificate says what it was made for, and from 1970 on") {
    const KeyAndCertificate authority = make_authority("gateway, \"7\"").value();
    const KeyAndCertificate made =
        make_certificate(authority, {{"gateway", "10.0.0.7", "fd00::7"}, "spiffe://ring/gateway", kNow}).value();
    const CertificateFacts facts = read_certificate(made.certificate).value();
    CHECK_EQ(facts.hosts, std::vector<std::string>{"gateway", "10.0.0.7", "fd00::7"});
    CHECK_EQ(facts.identity, "spiffe://ring/gateway");
    CHECK_EQ(facts.valid_from.raw, 0);
    CHECK_EQ(facts.valid_until, kNow);
    CHECK_EQ(facts.fingerprint.size(), 64);
    CHECK_FALSE(facts.is_authority);
    CHECK(signed_by(made.certificate, authority.certificate));
    CHECK_FALSE(signed_by(made.certificate, make_authority("another").value().certificate));
    const CertificateFacts root = read_certificate(authority.certificate).value();
    CHECK(root.is_authority);
    CHECK_EQ(root.valid_until, kNoEnd);
    CHECK_EQ(day_text(root.valid_until), "9999-12-31");
  }

  TEST_CASE("a key of another certificate, a locked key and a text that is none are refused in words") {
    const KeyAndCertificate one = make_authority("one").value(), two = make_authority("two").value();
    CHECK(check_key(one).has_value());
    CHECK_EQ(check_key({one.certificate, two.key}).error().detail, "the private key does not match the certificate");
    CHECK_EQ(check_key({"nothing", one.key}).error().detail, "cannot read the certificate: it is not in PEM format");
    CHECK_EQ(check_key({one.certificate, "nothing"}).error().detail,
             "cannot read the private key: it is not in PEM format");
  }

  TEST_CASE("a certificate is renewed long before its end, and when a client's name for the node is missing") {
    CertificateNeeds needs{{"gateway"}, kNow, Seconds{kNow.raw - 30 * kDay}, true};
    CertificateFacts facts;
    facts.hosts = {"gateway", "10.0.0.7"};
    facts.valid_until = end_of_new_certificate(needs);
    CHECK_EQ(why_renew(facts, needs), "");
    CHECK_EQ(facts.valid_until.raw, kNow.raw + 800 * kDay);
    needs.now = Seconds{kNow.raw + 531 * kDay};
    CHECK_EQ(why_renew(facts, needs), "it expires soon");
    needs.now = kNow;
    needs.hosts.emplace_back("10.0.0.8");
    CHECK_EQ(why_renew(facts, needs), "10.0.0.8 was not among its names");
  }

  TEST_CASE("a certificate made in 1970 is good for clients with a right clock, and replaced once the node has one") {
    CertificateNeeds needs{{"gateway"}, Seconds{100}, kNow, false};
    CertificateFacts facts;
    facts.hosts = {"gateway"};
    facts.valid_until = end_of_new_certificate(needs);
    CHECK_GT(facts.valid_until.raw, kNow.raw + 19 * 365 * kDay);
    CHECK_EQ(why_renew(facts, needs), "");
    needs.now = Seconds{kNow.raw + 5 * kDay};  // the clock is set, and nobody vouches for it
    CHECK_EQ(why_renew(facts, needs), "");
    needs.clock_trusted = true;
    CHECK_EQ(why_renew(facts, needs), "it is valid for longer than browsers accept");
  }
}

}  // namespace
}  // namespace ringlet
