// Signed setups: their bytes, what a site accepts, and which ones a hub keeps.
#include <doctest/doctest.h>

#include <string>

#include "core/env/seeded_rng.h"
#include "core/features/fleet/sites/records.h"
#include "core/features/fleet/updates/rollout_plan.h"
#include "core/features/fleet/updates/setup_plan.h"
#include "tests/sim/update_signer.h"

namespace ringlet {

TEST_CASE("site setup: the signature covers the revision and the sites, and no older revision is taken") {
  using enum UpdateState;
  SeededRngSource rng(1);
  const std::string key = make_signing_key(rng).value();
  const std::string trusted = public_key_pem(public_key_line(key).value()).value();
  const std::string sha256 = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
  const Bytes head = sign_setup("abc", 7, {"north", "store-*"}, key).value().substr(0, kUpdateHeadBytes);
  CHECK_EQ(offer_of(head).text, "ringlet-setup 1\nrevision 7\nsites north store-*\npart 0 3 " + sha256 + "\n");
  CHECK_EQ(to_hex(fleet::to_bytes(SiteSetupRecord{1, 2, "s"})), "0101020173");

  const auto setup = read_update_head(head, trusted, UpdateKind::setup);
  CHECK_EQ(judge_setup(setup, "store-1", {6, 7}).state, offered);
  CHECK_EQ(judge_setup(setup, "north", {7, 7, sha256}).state, done);
  CHECK_EQ(judge_setup(setup, "north", {7, 7, "other"}).state, rejected);
  CHECK_EQ(judge_setup(setup, "north", {6, 8}).state, rejected);
  CHECK_EQ(judge_setup(setup, "northern", {}).state, rejected);
  for (const size_t at : {head.find('7'), head.find("store"), head.find("7816")}) {
    Bytes altered = head;
    ++altered[at];
    CHECK_FALSE(read_update_head(altered, trusted, UpdateKind::setup));
  }
  CHECK_FALSE(read_update_head(head_of({offer_of(head).text, ""}), trusted, UpdateKind::setup));
  CHECK_FALSE(sign_setup("", 1, {"a\nrevision 9"}, key));

  CHECK_FALSE(read_update_head(head, trusted));
  sim::hub_updates::Signer firmware(1);
  CHECK_FALSE(read_update_head(firmware.update(9, "9", kSetupBoard, 1).substr(0, kUpdateHeadBytes),
                               firmware.public_key(), UpdateKind::setup));
}

TEST_CASE("site setup: a hub keeps a setup until a later one reaches all of its sites") {
  const auto offer = [](const char* sites, uint64_t share) {
    ListedRollout rollout;
    rollout.update.sites = {sites};
    rollout.share = share;
    return rollout;
  };
  CHECK(supersedes(offer("*", 100), offer("store-*", 100)));
  CHECK_FALSE(supersedes(offer("*", 10), offer("store-*", 100)));
  CHECK_FALSE(supersedes(offer("store-*", 100), offer("*", 100)));
}

}  // namespace ringlet
