// The way into a ring, as its newcomer goes it (core/peer/admission.h). The token's secret is sent to nobody but a node that the token's
// authority vouches for.
#pragma once

#include "core/peer/admission.h"
#include "core/peer/guest_net.h"

namespace ringlet {

// Through the node at `address`, HOST:PORT. Errc::unauthorized: it refuses, or it is another ring's; anything else may succeed later. On a
// shard's executor.
Task<Result<Admission>> ask_for_admission(GuestNet& net, const Clock& clock, std::string address, JoinToken token,
                                          RingNode self, Instant deadline, FormatVersion supported = kNewestFormat,
                                          std::string key = {}, std::string name = {});

// The first step of that: the certificate of the authority that the token names.
Task<Result<std::string>> ask_for_authority(GuestNet& net, std::string address, JoinToken token, Instant deadline);

// The wall clock of a node that `authority` vouches for. Errc::unauthorized: that node does not trust its clock.
Task<Result<Timestamp>> ask_for_time(GuestNet& net, std::string address, std::string authority, Instant deadline);

}  // namespace ringlet
