// Any bytes as an alert rule, a destination, a page of the ledger, a message of a peer or a site, and a name from a device.
#include "core/base/utf8.h"
#include "core/data/json.h"
#include "core/features/alerts/late_rows.h"
#include "core/features/alerts/messages.h"
#include "core/features/alerts/peers.h"
#include "core/features/fleet/intake/site_delivery.h"

using namespace ringlet;
using namespace ringlet::alerts;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Bytes bytes(reinterpret_cast<const char*>(data), size);
  if (const auto rule = decode_rule(bytes)) MUST(decode_rule(encode(*rule)));
  if (const auto destination = decode_destination(bytes)) MUST(decode_destination(encode(*destination)));
  Bytes envelope = begin_envelope(PeerTag::alerts) + bytes;
  seal_envelope(envelope);
  if (const auto message = decode_peer_message(envelope)) MUST(decode_peer_message(encode(*message)));

  if (const auto rows = decode_late_rows(bytes)) MUST(decode_late_rows(encode_late_rows(*rows)));
  SiteDelivery site = decode_site_delivery(bytes).value_or(SiteDelivery{});
  BytesView payload = bytes;
  if (const auto mark = take_block_mark(payload)) site.add("k.t", *mark, 5, 0);
  const ProgressWait wait{"k", 1000, 1000};
  if (const auto progress = decode_site_progress(bytes)) {
    site.add(*progress, progress_request(*progress, {&wait, 1}), 5);
    site.standing.add(*progress, site.standing.follow_up_seconds(*progress, 5), 5);
  }
  site.standing.add(ReportedDelivery{.node = static_cast<uint32_t>(size), .lost_rows = size % 2}, 4);
  std::vector<ringlet::Origin> origins;
  site.standing.list_origins("north", {.has_left_rows = true}, 6, origins);
  const TableOrigins table{{{std::make_shared<const OriginList>(std::move(origins))}}, 1000};
  MUST(is_valid_utf8(table.warning({}, {})) && is_valid_utf8(table.missing_proof({0, 5}, {})));
  if (const auto request = decode_progress_request(bytes)) ProgressPacer().sent({}, *request, {});
  MUST(site.slowest_node(5).has_value() != site.nodes.empty() && decode_site_delivery(encode_site_delivery(site)));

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
