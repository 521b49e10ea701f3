// A holder that works keeps its session, also when a node with a lower ID returns.
#include "core/features/ingest/sources/holders.h"

#include <utility>

#include "core/base/fields.h"
#include "core/peer/peer_envelope.h"

namespace ringlet::ingest {
namespace {

void sources_report_fields(Fields& f, SourcesReport& report) {
  const bool has_progress = f.version(report.has_progress ? 2 : 1, 1, 2) == 2;
  if (f.is_reading()) report.has_progress = has_progress;
  f(report.catalog_version, report.can_hold);
  f.list(report.sources, [&f, has_progress](std::pair<std::string, SourceView>& source) {
    SourceView& view = source.second;
    SourceStatus& s = view.status;
    f(source.first, view.claim.turn, view.claim.holder);
    f.flags({&view.reaches_holder, &s.is_subscribed});
    f(s.version, s.error, s.warning, s.failing_ms, s.stored, s.rejected, s.repeats, s.ignored);
    if (has_progress) source_progress_fields(f, view.progress);
  });
}

}  // namespace

Bytes encode_sources_report(const SourcesReport& report) {
  Bytes bytes = begin_envelope(PeerTag::mqtt_sources) + encode_record(report, sources_report_fields);
  seal_envelope(bytes);
  return bytes;
}

Result<SourcesReport> decode_sources_report(BytesView bytes) {
  auto body = open_envelope(bytes, PeerTag::mqtt_sources);
  if (!body) return fail(Errc::corrupt, "this is not a report about MQTT sources");
  return decode_record<SourcesReport>(body->rest(), sources_report_fields, "a report about MQTT sources");
}

SourceClaim next_claim(const SourceClaim& highest, const HolderFacts& facts) {
  const std::set<NodeId>& nodes = facts.candidates;
  if (nodes.empty()) return highest;
  if (highest.holder == facts.self && facts.has_failed) {
    const auto after = nodes.upper_bound(facts.self);
    const NodeId& next = after == nodes.end() ? *nodes.begin() : *after;
    return next == facts.self ? highest : SourceClaim{highest.turn + 1, next};
  }
  if (nodes.contains(highest.holder) || facts.is_holder_reached || *nodes.begin() != facts.self) return highest;
  return {highest.turn + 1, facts.self};
}

}  // namespace ringlet::ingest
