// Any bytes as an alert rule, a destination, a page of the ledger, a peer's message and a name from a device.
#include "core/base/utf8.h"
#include "core/data/json.h"
#include "core/features/alerts/messages.h"
#include "core/features/alerts/peers.h"

using namespace ringlet;
using namespace ringlet::alerts;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Bytes bytes(reinterpret_cast<const char*>(data), size);
  if (const auto rule = decode_rule(bytes)) MUST(decode_rule(encode(*rule)));
  if (const auto destination = decode_destination(bytes)) MUST(decode_destination(encode(*destination)));
  Bytes envelope = begin_envelope(PeerTag::alerts) + bytes;
  seal_envelope(envelope);
  if (const auto message = decode_peer_message(envelope)) MUST(decode_peer_message(encode(*message)));

  Ledger ledger(1);
  ledger.configure({{.id = 5}}, {{.name = "ops", .id = 3}});
  std::ignore = ledger.merge(bytes);
  const uint64_t revision = ledger.revision();
  MUST(ledger.merge(ledger.page_after(0).bytes) && ledger.revision() == revision);

  const std::string name = series_name(tags_of("s=" + bytes));
  const Message message{.changes = {std::make_shared<Change>(Change{.series = name, .text = name})}};
  for (const Format format : {Format::json, Format::alertmanager}) {
    const std::string body = request_for({.format = format}, message).body;
    MUST(is_valid_utf8(body) && parse_json(body));
  }
  return 0;
}
