// The items without values are put into a draft once, so a variant costs only its own items.
#include "net/admin/setup/setup_variants.h"

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "core/base/json.h"
#include "core/features/setup/schema_match.h"

namespace ringlet::http {
namespace {

struct ItemOutcomes {
  bool was_accepted = false;
  std::optional<Error> rejection;
};

// Whether no site can accept the item once a draft has rejected it. Others may need tables, rules or secrets that the file lacks.
bool stands_alone(const SetupItem& item) {
  return item.secret_files.empty() &&
         (item.kind->section == "mqtt_source" || item.kind->section == "alert_destination");
}

Result<setup::Draft> common_draft(const SetupFile& file, const setup::Surroundings& surroundings) {
  setup::Draft draft({.format = kNewestFormat}, surroundings);
  for (const SetupKind& kind : setup_kinds()) {
    for (const SetupItem* item : file.section(kind.section)) {
      if (item->has_values) continue;
      if (kind.list == nullptr) std::ignore = setup::match_definition(draft, definition_of(*item));
      if (kind.put == nullptr) continue;
      if (const Status put = kind.put(draft, *item->body); !put && stands_alone(*item))
        return item->error(title_of(kind, *item->body) + ": " + put.error().detail);
    }
  }
  return draft;
}

// A pattern stands for those of its sites that have no values of their own.
std::set<std::string> variants_of(const SetupValues& values, const std::vector<std::string>& signed_for) {
  std::set<std::string> variants(signed_for.begin(), signed_for.end());
  for (const auto* tables : {&values.sites, &values.patterns})
    for (const auto& [name, table] : *tables) variants.insert(name);
  return variants;
}

}  // namespace

Result<CheckedVariants> check_variants(const SetupTemplate& read, const std::vector<std::string>& signed_for,
                                       const setup::Surroundings& surroundings) {
  TRY(const setup::Draft common, common_draft(read.file, surroundings));
  if (!read.values) return CheckedVariants{1, {}};
  const SetupValues& values = *read.values;
  std::vector<const SetupItem*> items;
  for (const SetupKind& kind : setup_kinds())
    for (const SetupItem* item : read.file.section(kind.section))
      if (item->has_values) items.push_back(item);

  CheckedVariants checked;
  std::vector<ItemOutcomes> outcomes(items.size());
  for (const std::string& site : variants_of(values, signed_for)) {
    const auto lacks = [&](const std::string& name) { return values.find(name, site) == nullptr; };
    if (const auto missing = std::ranges::find_if(values.used, lacks);
        site.ends_with('*') && missing != values.used.end() && values.sites.size() + values.patterns.size() > 0) {
      checked.notes.push_back("\"" + *missing + "\" has no default, so a site " +
                              (site == "*" ? "" : "that matches " + site + ' ') +
                              "will reject the file unless it has a value of its own");
      continue;
    }
    ++checked.count;
    setup::Draft draft(common.state(), surroundings);
    for (size_t i = 0; i < items.size(); ++i) {
      TRY(const SetupItem item, item_for_site(*items[i], values, site));
      const Status put = item.kind->put == nullptr ? Status{} : item.kind->put(draft, *item.body);
      outcomes[i].was_accepted |= put.has_value();
      if (!put && !outcomes[i].rejection)
        outcomes[i].rejection =
            item.error(title_of(*item.kind, *item.body) + " at the site " + site + ": " + put.error().detail).error();
    }
  }
  for (size_t i = 0; i < items.size(); ++i) {
    const std::optional<Error>& rejection = outcomes[i].rejection;
    if (rejection && (outcomes[i].was_accepted || stands_alone(*items[i]))) return fail(*rejection);
    if (rejection && items[i]->secret_files.empty())
      checked.notes.push_back("a site with nothing but this file would reject " + rejection->detail);
  }
  return checked;
}

}  // namespace ringlet::http
