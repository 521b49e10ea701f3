// Any bytes as a token, and as each record of sites and hubs.
#include "core/features/fleet/sites/diagnosis.h"
#include "core/features/fleet/sites/shared_windows.h"
#include "core/features/fleet/sites/site_list.h"

using namespace ringlet;
using namespace ringlet::fleet;

template <class... Record>
static void read_as(BytesView input) {
  ((void)from_bytes<Record>(input), ...);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView input(reinterpret_cast<const char*>(data), size);
  if (const auto token = parse_site_token(input)) MUST(parse_site_token(token_text(*token)) == *token);
  read_as<HubLinkEntry, ReportAnswer, SavedHub, SiteTimes, MonthlyTraffic, HubMove, WindowPart>(input);
  MUST(limited_lines(without_values(input), 100).size() <= 100);
  if (auto record = from_bytes<SiteRecord>(input); record && !record->runs.empty()) {
    record->login = short_hash("h");
    add_report(*record, record->login, record->runs.front().report, Timestamp{9});
    summarize(std::make_shared<SiteRole>(SiteRole{"north", {}, "h"}), *record, 0, Timestamp{9});
    MUST(from_bytes<SiteRecord>(to_bytes(*record)).has_value());
  }
  return 0;
}
