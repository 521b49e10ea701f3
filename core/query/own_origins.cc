// The own series are listed only if a site is in question that the limit does not decide by its name.
#include "core/query/own_origins.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "core/data/keys.h"
#include "core/data/tag_limit.h"
#include "core/series/tags.h"

namespace ringlet {
namespace {

using SitePath = std::vector<std::string>;  // as Origin::sites

// The values of `site`, `site::tag` and so on, as far as the key has them. Each path comes with its beginnings.
void add_site_paths(const series::Description& description, BytesView key, std::set<SitePath>& paths) {
  const series::TagList tags = series::identifying_tags(description, split_partition_key(*description.table, key));
  SitePath path;
  for (std::string name = series::kSiteColumn; path.size() < kOriginDepthMax; name += series::kTagSuffix) {
    const auto found = std::ranges::find(tags, name, &series::TagList::value_type::first);
    if (found == tags.end()) return;
    path.push_back(found->second);
    paths.insert(path);
  }
}

Task<Result<std::set<SitePath>>> list_own_sites(Coordinator& coordinator, TableRef table, SeriesReadOptions options,
                                                const RequestContext& context) {
  const series::Description description = series::describe(*table);
  const ReadRange everything;
  CO_TRY(const auto read,
         co_await coordinator.read(*table, everything, options.replication_factor, options.level, 1, context));
  std::set<SitePath> paths;
  Status status;
  for (Fragment fragment; status;) {
    const Result<Step> step = read->stream().next(fragment);
    if (step == Step::end) break;
    if (!step) {
      status = fail(step.error());
    } else if (*step == Step::blocked) {
      status = co_await read->stream().load(context);
    } else {
      if (const auto partition = read_partition_prefix(fragment.prefix))
        add_site_paths(description, partition->partition_key, paths);
      read->stream().skip_partition();
    }
  }
  co_await read->close();
  CO_TRY_STATUS(status);
  co_return paths;
}

}  // namespace

std::string for_limited_login(std::string doubts) {
  const size_t command = doubts.find("`ringlet ");
  const size_t advice = command == std::string::npos ? command : doubts.rfind(". ", command);
  if (advice != std::string::npos) doubts.replace(advice, std::string::npos, ". The operator can tell you more");
  return doubts;
}

Task<Result<TableOrigins>> own_origins(const TableOrigins& all, bool needs_healthy, Coordinator& coordinator,
                                       TableRef table, SeriesReadOptions options, const RequestContext& context) {
  MUST(context.only != nullptr);
  const auto& tags = context.only->tags;
  const SiteFilter may_be_own = [&tags](const std::string& column, const std::string& site) {
    return !tags.contains(column) || tags.at(column).contains(site);
  };
  const auto is_named = [&tags](const Origin& origin) {
    return origin.sites.empty() ||
           (tags.contains(series::kSiteColumn) && (origin.sites.size() == 1 || tags.size() == 1));
  };
  std::vector<Origin> own;
  all.visit(!needs_healthy, may_be_own, [&own](const Origin& origin) { own.push_back(origin); });
  if (!std::ranges::all_of(own, is_named)) {
    CO_TRY(const std::set<SitePath> paths, co_await list_own_sites(coordinator, std::move(table), options, context));
    std::erase_if(own, [&](const Origin& origin) { return !is_named(origin) && !paths.contains(origin.sites); });
  }
  for (Origin& origin : own) {
    origin.scopes.clear();
    if (origin.kind == Origin::Kind::source) origin.name = "of these readings";
  }
  co_return TableOrigins{{{std::make_shared<const OriginList>(std::move(own))}}, all.window_ms};
}

}  // namespace ringlet
