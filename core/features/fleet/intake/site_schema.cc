// Chooses the names, and then has the ordinary planner check the hub's own CREATE or ALTER statements.
#include "core/features/fleet/intake/site_schema.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/fields.h"
#include "core/base/utf8.h"
#include "core/cql/syntax/parser.h"
#include "core/data/identifier.h"
#include "core/data/rollup_note.h"
#include "core/features/ingest/schema/layout.h"
#include "core/features/ingest/schema/names.h"
#include "core/features/ingest/schema/schema_needs.h"
#include "core/features/uplink/target_schema.h"
#include "core/series/description.h"
#include "core/series/series_option.h"

namespace ringlet {
namespace {

constexpr size_t kNewTypesMax = 32;        // of one list
constexpr size_t kNewFieldBytesMax = 128;  // of its type, which each use of the user type repeats

void charge_fields(Fields& f, SiteCharges& charges) {
  f.version(1);
  f(charges.creator, charges.columns);
}

SiteCharges charges_of(const Table& table) {
  const auto found = table.options.extensions.find(kSiteChargesExtension);
  return found == table.options.extensions.end() ? SiteCharges{}
                                                 : decode_site_charges(found->second).value_or(SiteCharges{});
}

Bytes definition_of(const Type& type) {
  Bytes bytes;
  ByteWriter out(bytes);
  encode_type(type, out);
  return bytes;
}

size_t cost_of(const Column& column) { return 1 + definition_of(*column.type).size() / 16; }

std::string other_name(const std::string& name, BytesView definition, uint64_t attempt) {
  Bytes hash;
  ByteWriter(hash).big(checksum32(name + Bytes(definition), attempt));
  return name.substr(0, valid_utf8_prefix(name.substr(0, 200))) + "_" + to_hex(hash);
}

// Whether the fields of one user type are the first ones of the other.
bool is_start_of(const Type& shorter, const Type& longer) {
  if (shorter.parameters.size() > longer.parameters.size()) return false;
  for (size_t i = 0; i < shorter.parameters.size(); ++i)
    if (shorter.field_names[i] != longer.field_names[i] ||
        !same_type(*frozen_type(shorter.parameters[i]), *frozen_type(longer.parameters[i])))
      return false;
  return true;
}

size_t cost_of(const Table& table) {
  size_t cost = 0;
  for (const Column* column : table.star()) cost += cost_of(*column);
  return cost;
}

// With user types under the names that they have or will have in the keyspace. Null for a counter or a custom type.
// `widening` gets the first ALTER TYPE that would help to avoid a second name.
TypeRef type_at_hub(const TypeRef& listed, const Keyspace& keyspace, std::string& widening) {
  if (listed->is_custom() || listed->kind == TypeKind::counter) return nullptr;
  if (listed->parameters.empty()) return listed;
  const auto type = std::make_shared<Type>(*listed);
  for (TypeRef& part : type->parameters) {
    part = type_at_hub(part, keyspace, widening);
    if (!part) return nullptr;
  }
  if (type->kind != TypeKind::user) return type;
  type->keyspace = keyspace.name;
  for (uint64_t attempt = 0;; ++attempt) {
    const auto known = keyspace.types.find(type->name);
    if (known == keyspace.types.end() || same_type(*frozen_type(known->second), *frozen_type(type))) return type;
    const Type& there = *known->second;
    if (is_start_of(*type, there)) return type->frozen ? frozen_type(known->second) : known->second;
    if (const size_t next = there.parameters.size(); widening.empty() && is_start_of(there, *type) &&
                                                     definition_of(*type->parameters[next]).size() <= kNewFieldBytesMax)
      widening = "ALTER TYPE " + quote_if_needed(keyspace.name) + "." + quote_if_needed(type->name) + " ADD " +
                 quote_if_needed(type->field_names[next]) + " " + to_cql(*type->parameters[next]);
    type->name = other_name(listed->name, definition_of(*frozen_type(type)), attempt);
  }
}

Bytes key_of(const Table& table) {
  Bytes key;
  for (const auto* columns : {&table.partition_key, &table.clustering}) {
    for (const Column& column : *columns) key += quote_if_needed(column.name) + " " + definition_of(*column.type);
    key += ';';
  }
  return key;
}

class Planner {
 public:
  Planner(ColumnList list, SchemaRef schema, const std::string& site)
      : list_(std::move(list)), schema_(std::move(schema)), site_(site) {}

  Result<SiteSchemaPlan> plan(const SchemaPlanning& planning, size_t memory_bytes) {
    TRY_STATUS(choose_table());
    if (!widening_.empty() && widen(planning, memory_bytes)) return std::move(plan_);
    for (const Column& column : list_.columns) taken_.insert(column.name);
    for (const Column& column : list_.columns)
      if (column.kind > ColumnKind::clustering) place(column);
    plan_.command.base = schema_->version;
    if (!known_ || !added_.empty())
      if (const Status grown = grow(planning, memory_bytes); !grown) {
        if (!known_) return fail(Errc::config, "the hub cannot create the table: " + grown.error().detail);
        plan_.command.changes.clear();
        for (const std::string& name : added_) refuse(name, grown.error().detail);
      }
    if (plan_.command.changes.empty()) {
      if (list_.series) take_series_option();
      plan_.unmerged = unmerged();
    }
    plan_.table.name = known_->name;
    plan_.table.incarnation = checksum32(known_->id.bytes(), 0);
    return std::move(plan_);
  }

 private:
  Status choose_table() {
    wanted_.keyspace = list_.keyspace;
    wanted_.name = list_.table;
    wanted_.partition_key.push_back({{}, series::kSiteColumn, native_type(TypeKind::text), ColumnKind::partition_key});
    for (Column& column : list_.columns) {
      column.type = type_at_hub(column.type, *schema_->keyspace(list_.keyspace), widening_);
      if (column.kind > ColumnKind::clustering) continue;
      if (!column.type)
        return fail(Errc::config, "a hub takes no custom types in a key: leave this table out of the uplink");
      (column.kind == ColumnKind::clustering ? wanted_.clustering : wanted_.partition_key).push_back(column);
    }
    const Bytes key = key_of(wanted_);
    for (uint64_t attempt = 0;; ++attempt) {
      known_ = schema_->table(wanted_.keyspace, wanted_.name);
      if (!known_) break;
      if (key_of(*known_) == key && ingest::check_takes_points(*known_) &&
          !known_->options.extensions.contains(kRollupExtension))
        return {};
      wanted_.name = other_name(list_.table, key, attempt);
    }
    cost_ = cost_of(wanted_);
    return {};
  }

  // The hub keeps its own key and time, and its own meters. Returns whether it has changed the table.
  bool give_series_option(Table& table) const {
    if (!list_.series || charges_of(table).creator != site_) return false;
    const auto decoded = [](const std::optional<Bytes>& bytes) {
      return series::decode_series_option(bytes.value_or("")).value_or(series::SeriesOption{});
    };
    const series::SeriesOption own = series::series_option(table.options);
    series::SeriesOption option = own.key || !own.time.empty() ? own : decoded(list_.series);
    option.meters = own.meters.empty() ? decoded(list_.meters).meters : own.meters;
    series::set_series_option(table.options, option);
    series::forget_missing_meters(table);
    if (!series::check_series_option(table)) series::set_series_option(table.options, own);
    return series::series_option(table.options) != own;
  }

  void take_series_option() {
    const auto table = std::make_shared<Table>(*known_);
    if (!give_series_option(*table)) return;
    plan_.command.changes.emplace_back(PutTable{table});
    plan_.events.push_back({"UPDATED", "TABLE", table->keyspace, table->name, {}});
  }

  bool sends(const Column* at_hub) const {
    return std::ranges::any_of(list_.columns, [&](const Column& own) {
      const auto renamed = plan_.table.renamed.find(own.name);
      return (renamed == plan_.table.renamed.end() ? own.name : renamed->second) == at_hub->name;
    });
  }

  std::string unmerged() const {
    if (known_->name != list_.table)
      return "its rows are in " + known_->name + ", because the hub's table has another key or purpose";
    if (plan_.table.renamed.empty()) return {};
    const series::Description description = series::describe(*known_);
    for (const auto& [own, here] : plan_.table.renamed) {
      const Column* usual = known_->find(own);
      const Column* column = known_->find(here);
      if (usual == nullptr || column == nullptr) continue;
      const series::Field* field = description.field_of(*column);
      const bool is_merged = field != nullptr && field == description.field_of(*usual) &&
                             std::ranges::any_of(field->numbers, [this](const Column* one) { return sends(one); });
      if (!is_merged)
        return "its column " + own + " is stored as " + here + ", because the hub's has another kind or type";
    }
    return {};
  }

  // The name is free at the hub, or is that of just such a column.
  bool fits(const std::string& name, const Column& column) const {
    if (!known_) return true;
    if (const Column* there = known_->find(name))
      return there->kind == column.kind && same_type(*there->type, *column.type);
    return std::ranges::none_of(known_->dropped, [&](const DroppedColumn& dropped) {
      return dropped.name == name && (dropped.kind != column.kind || !same_type(*dropped.type, *column.type));
    });
  }

  // The suffixes are those of line protocol where it has one, so that InfluxQL shows the site's own name.
  std::string name_for(const Column& column) {
    // The site's sibling of a field may have the type that the field itself has at the hub.
    if (const std::string suffix = series::sibling_name("", *column.type); column.name.ends_with(suffix)) {
      std::string field = column.name.substr(0, column.name.size() - suffix.size());
      if ((plan_.table.renamed.contains(field) || !taken_.contains(field)) && known_ &&
          known_->find(field) != nullptr && fits(field, column))
        return field;
    }
    if (fits(column.name, column)) return column.name;
    const Column* const there = known_->find(column.name);
    std::string stem = column.name;
    if (there != nullptr && there->kind != column.kind)
      stem += column.kind == ColumnKind::static_ ? series::kTagSuffix : series::kFieldSuffix;
    else
      stem = series::sibling_name(stem, *column.type);
    for (size_t attempt = 1;; ++attempt)
      if (std::string name = attempt == 1 ? stem : stem + std::to_string(attempt);
          fits(name, column) && taken_.insert(name).second)
        return name;
  }

  void place(const Column& column) {
    if (!column.type) return refuse(column.name, "a hub takes no counters or custom types");
    const std::string name = name_for(column);
    if (name != column.name) plan_.table.renamed[column.name] = name;
    if (known_ && known_->find(name) != nullptr) return;
    if (cost_ + cost_of(column) > room()) return refuse(column.name, quota_text());
    cost_ += cost_of(column);
    added_.push_back(column.name);
    (column.kind == ColumnKind::static_ ? wanted_.statics : wanted_.regulars).emplace_back(column).name = name;
  }

  void refuse(const std::string& column, const std::string& why) {
    plan_.table.renamed[column] = "";
    plan_.table.refusal = why;
  }

  std::string quota_text() const {
    return "site " + site_ + " may add at most " + std::to_string(kSiteTablesMax) + " tables and " +
           std::to_string(kSiteColumnsMax) + " columns, " + std::to_string(kSiteColumnsOfTableMax) +
           " of them to one table: the hub's administrator can create more, or drop unused tables";
  }

  // How many columns the site may still add to this table.
  uint64_t room() {
    if (room_) return *room_;
    uint64_t tables = 0, left = kSiteColumnsMax, left_here = kSiteColumnsOfTableMax;
    for (const auto& keyspace : schema_->keyspaces)
      for (const auto& [name, table] : keyspace.second->tables) {
        SiteCharges charges = charges_of(*table);
        const uint64_t used = charges.columns[site_];
        tables += charges.creator == site_ ? 1 : 0;
        left -= std::min(left, used);
        if (table == known_) left_here -= std::min(left_here, used);
      }
    return room_.emplace(!known_ && tables >= kSiteTablesMax ? 0 : std::min(left, left_here));
  }

  std::vector<std::string> statements() const {
    std::vector<std::string> all = create_table_statements(wanted_);
    if (!known_) return all;
    std::string& alter = all.back();
    alter = "ALTER TABLE " + quote_if_needed(wanted_.keyspace) + "." + quote_if_needed(wanted_.name) + " ADD (";
    for (const Column* column : wanted_.star())
      if (column->kind > ColumnKind::clustering)
        alter += quote_if_needed(column->name) + " " + to_cql(*column->type) +
                 (column->kind == ColumnKind::static_ ? " STATIC," : ",");
    alter.back() = ')';
    return all;
  }

  // All sites together stay within the limits of line protocol, which follow the hub's memory.
  Status check_totals(size_t cost, size_t memory_bytes) const {
    const Identity hub{kNodeItself};
    const ingest::TableNeeds needs{std::make_shared<Table>(wanted_), !known_, std::vector<ingest::NeededColumn>(cost)};
    TRY_STATUS(ingest::SchemaPlanner{*schema_, hub, memory_bytes, 1}.create_or_alter(needs));
    return {};
  }

  // The site pays for the growth of every table that uses the type. After an error, its type gets a second name.
  Status widen(const SchemaPlanning& planning, size_t memory_bytes) {
    if (!is_valid_utf8(widening_)) return fail(Errc::config, "a name is not UTF-8");
    TRY(const cql::ParsedStatement parsed, cql::parse_statement(widening_));
    TRY(auto step, plan_schema_statement(parsed.statement, *schema_, planning));
    if (!step) return fail(Errc::config, "the type has the field");
    TRY(const SchemaRef after, ringlet::apply(*schema_, step->command));
    size_t total = 0;
    for (const auto& [name, table] : after->keyspace(list_.keyspace)->tables) {
      const TableRef before = schema_->table(list_.keyspace, name);
      const auto is_same = [](const Column* a, const Column* b) {
        return definition_of(*a->type) == definition_of(*b->type);
      };
      if (std::ranges::equal(table->star(), before->star(), is_same)) continue;
      if (table->partition_key.front().name != series::kSiteColumn)
        return fail(Errc::config, "the hub uses the type itself");
      const size_t cost = 1 + cost_of(*table) - cost_of(*before);
      total += cost;
      SiteCharges charges = charges_of(*table);
      charges.columns[site_] += cost;
      const auto charged = std::make_shared<Table>(*table);
      charged->options.extensions[kSiteChargesExtension] = encode_site_charges(charges);
      step->command.changes.emplace_back(PutTable{charged});
    }
    if (total == 0 || total > room()) return fail(Errc::config, quota_text());
    TRY_STATUS(check_totals(total, memory_bytes));
    plan_.command = std::move(step->command);
    plan_.events.push_back(step->change);
    return {};
  }

  Status grow(const SchemaPlanning& planning, size_t memory_bytes) {
    if (cost_ > room()) return fail(Errc::config, quota_text());
    TRY_STATUS(check_totals(cost_, memory_bytes));
    SchemaRef schema = schema_;
    for (const std::string& text : statements()) {
      if (!is_valid_utf8(text)) return fail(Errc::config, "a name is not UTF-8");
      TRY(const cql::ParsedStatement parsed, cql::parse_statement(text));
      TRY(const auto step, plan_schema_statement(parsed.statement, *schema, planning));
      if (!step) continue;
      plan_.events.push_back(step->change);
      const CatalogChange& change = step->command.changes.front();
      if (const auto* put = std::get_if<PutTable>(&change)) return put_table(*put->table);
      if (plan_.events.size() > kNewTypesMax) break;
      plan_.command.changes.push_back(change);
      TRY(schema, ringlet::apply(*schema, step->command));
    }
    return fail(Errc::config,
                "it needs more than " + std::to_string(kNewTypesMax) + " new user types: create them at the hub");
  }

  Status put_table(const Table& planned) {
    for (const Column* column : wanted_.star())
      if (const Column* made = planned.find(column->name); made == nullptr || !same_type(*made->type, *column->type))
        return fail(Errc::config, "CQL cannot express the type of the column " + column->name);
    const auto table = std::make_shared<Table>(planned);
    SiteCharges charges = charges_of(planned);
    charges.columns[site_] += cost_;
    if (!known_) {
      charges.creator = site_;
      table->options.compaction["min_threshold"] = "8";  // readings then follow the keyspace's retention
    }
    table->options.extensions[kSiteChargesExtension] = encode_site_charges(charges);
    give_series_option(*table);
    const TableRef named = with_original_names(*table, original_names_of(*table));
    known_ = named ? named : table;
    plan_.command.changes.emplace_back(PutTable{known_});
    return {};
  }

  // Only names that lead to this table count, so that a site cannot make it pass for another measurement.
  OriginalNames original_names_of(const Table& table) const {
    const auto& [database, measurement] = list_.names;
    return {ingest::keyspace_name(database) == table.keyspace ? database : "",
            ingest::table_name(measurement) == table.name ? measurement : ""};
  }

  ColumnList list_;
  const SchemaRef schema_;
  const std::string& site_;
  TableRef known_;                  // null: the table is new
  Table wanted_;                    // the key and the new columns, under the hub's names
  std::vector<std::string> added_;  // the new columns, under the site's names
  std::set<std::string> taken_;     // by the site's other columns
  std::string widening_;
  size_t cost_ = 0;
  std::optional<uint64_t> room_;
  SiteSchemaPlan plan_;
};

}  // namespace

Bytes encode_site_charges(const SiteCharges& charges) { return encode_record(charges, charge_fields); }

Result<SiteCharges> decode_site_charges(BytesView bytes) {
  return decode_record<SiteCharges>(bytes, charge_fields, "the sites' charges for a table");
}

Result<SiteSchemaPlan> plan_site_schema(ColumnList list, const SchemaRef& schema, const std::string& site,
                                        const SchemaPlanning& planning, size_t memory_bytes) {
  if (!schema->keyspace(list.keyspace))
    return fail(Errc::config, "the hub has no keyspace " + list.keyspace + ": create it there");
  return Planner(std::move(list), schema, site).plan(planning, memory_bytes);
}

}  // namespace ringlet
