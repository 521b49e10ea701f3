// Any bytes as an update's manifest, and as each record and message of updates from a hub: what is accepted survives a round trip.
#include "core/catalog/logins/base64.h"
#include "core/features/fleet/updates/rollout_plan.h"
#include "core/features/fleet/updates/setup_plan.h"
#include "core/features/fleet/updates/signing_keys.h"
#include "core/features/fleet/updates/trial_plan.h"

using namespace ringlet;

template <class T>
static void round_trip(BytesView input, void (*list)(Fields&, T&)) {
  const auto record = decode_record<T>(input, list, "");
  if (!record) return;
  const Bytes encoded = encode_record(*record, list);
  MUST(encode_record(decode_record<T>(encoded, list, "").value(), list) == encoded);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView input(reinterpret_cast<const char*>(data), size);
  round_trip<UpdateStatus>(input, fields_of);
  round_trip(input, update_call_fields);
  round_trip(input, install_record_fields);
  round_trip(input, install_request_fields);
  round_trip(input, install_response_fields);
  round_trip(input, download_record_fields);
  round_trip(input, rollout_fields);
  round_trip(input, rollout_site_fields);
  const UpdateOffer offer{Bytes(input), ""};
  round_trip<SiteSetupRecord>(input, fields_of);
  round_trip<SiteTrial>(input, fields_of);
  round_trip<SetupDetails>(input, fields_of);
  round_trip<TrialOrder>(input, fields_of);
  if (const auto endorsement = parse_endorsement(to_base64(input)))
    MUST(parse_endorsement(endorsement_text(*endorsement)));
  judge_setup(read_unverified_update_head(head_of(offer), UpdateKind::setup), "north", {});
  UpdateChecker(offer).add(head_of(offer).append(input));
  return 0;
}
