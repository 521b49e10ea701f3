// The formats and the pure decisions of remote backups.
#include <doctest/doctest.h>

#include "core/catalog/logins/revocations.h"
#include "core/catalog/sites/site_role.h"
#include "core/features/backup/restore_mapping.h"
#include "core/features/backup/sealed_object.h"
#include "core/features/backup/take_over.h"
#include "core/features/dataset/data_set_entries.h"
#include "core/features/features.h"
#include "core/features/uplink/uplinks.h"

namespace ringlet {
namespace {

Bytes test_key() { return Bytes(kBackupKeyBytes, 'k'); }
Bytes test_random() { return Bytes(kSealedRandomBytes, 'r'); }

BackupHead scheduled_head(const BackupSchedule& schedule, uint64_t sequence, bool is_complete) {
  return {.name = schedule.name_of(sequence),
          .schedule = schedule.id,
          .sequence = sequence,
          .missing_nodes = is_complete ? 0U : 1U};
}

Bytes uplink_entry(const std::string& name, uint64_t copies) {
  return encode_uplink_entry({.name = name,
                              .to = {{"db"}},
                              .user = "gateway",
                              .password = "secret",
                              .tables = {{"k", "t", {.keyspace = "k", .table = "t"}}},
                              .id = 5,
                              .copies = copies});
}

BackupManifest manifest_with_roles() {
  auto access = std::make_shared<Access>();
  access->roles["admin"] = {.id = RoleId{1}, .name = "admin", .login = true, .superuser = true, .password = "old"};
  access->roles["app"] = {.id = RoleId{7}, .name = "app", .login = true, .password = "hash", .member_of = {RoleId{8}}};
  access->roles["readers"] = {.id = RoleId{8}, .name = "readers"};
  access->grants["data"][RoleId{8}] = kAllPermissions;
  access->grants["data/gone/t"][RoleId{7}] = kAllPermissions;
  access->next_role = RoleId{9};
  return {.head = {.id = Uuid{{1}}, .name = "monday", .whole = true, .nodes = {Uuid{{2}}}},
          .access = access,
          .entries = {{"uplink/cloud", uplink_entry("cloud", 3)}, {"backup/job", "forged"}}};
}

}  // namespace

TEST_SUITE("remote_backup") {
  TEST_CASE("a sealed object opens only whole, unchanged, under its own name and with its key") {
    for (const Bytes& key : {Bytes(), test_key()})
      for (const size_t bytes : {size_t{0}, size_t{5}, kSealedFrameBytes, 2 * kSealedFrameBytes + 1}) {
        const Bytes content(bytes, 'c'), sealed = seal_whole(key, "a", content, test_random());
        CHECK_EQ(sealed.size(), sealed_bytes(key, bytes));
        CHECK((open_whole(key, "a", sealed).value_or("?") == content));
        CHECK_EQ(sealed.contains("ccccc"), key.empty() && bytes > 0);
        CHECK_FALSE(open_whole(key, "b", sealed));
        CHECK_FALSE(open_whole(Bytes(kBackupKeyBytes, 'x'), "a", sealed));
        CHECK_FALSE(open_whole(key, "a", sealed + "x"));
        for (size_t at = 0; at < sealed.size(); at += at < 50 ? 1 : 30011) {
          Bytes flipped = sealed;
          flipped[at] ^= 1;
          CHECK_FALSE(open_whole(key, "a", flipped));
          CHECK_FALSE(open_whole(key, "a", sealed.substr(0, at)));
        }
      }
  }

  TEST_CASE("the formats have their golden bytes") {
    BackupPart part{.backup = Uuid{{1}}, .node = Uuid{{2}}, .snapshot = {.schema = std::make_shared<Schema>()}};
    const BackupManifest manifest{.head = manifest_with_roles().head, .entries = {{"uplink/a", "b"}}};
    const BackupJob job{
        .id = Uuid{{3}}, .target = {{.url = "/u"}, {}}, .request = {.snapshot = "n"}, .workers = {{.address = "a"}}};
    const BackupSchedule schedule{.id = "s", .every_seconds = 60, .keep = 7, .attempt = {2, Timestamp{5}}};
    const DataSetFollow follow{"k", "t", {.url = "/u", .token = "x"}, 60};
    CHECK_EQ(to_hex(seal_whole(test_key(), "a", "abc", test_random())),
             "01010300000000000000727272727272727272727272727272722bd50d2d38eb45e24f47a3879b12c35e666460");
    CHECK_EQ(to_hex(encode_backup_manifest(manifest, {}, test_random())),
             "52494e474241434b010000003101000000000000000000000000000000066d6f6e646179000000000100000000010200"
             "00000000000000000000000000002e482853d065075601000d0000000000000000000000000000000000000000000000"
             "00010875706c696e6b2f610162d4312763ebd2c56c");
    CHECK_EQ(to_hex(encode_backup_part(part, {}, test_random())),
             "52494e475041525401000000220100000000000000000000000000000002000000000000000000000000000000010002"
             "bd310ea34de1df01003d000000000000000000000000000000000000000000000052494e47534e415002000000000100"
             "000000000000000000000000000000000013010000000000000000000000000000000000000099b392d3a34a2fe80f98"
             "0b20e904ce45");
    CHECK_EQ(to_hex(encode_backup_job(job)),
             "0103000000000000000000000000000000000000000000000000000000000000000000022f750000000000000000016e"
             "000000000000010100000000000000000000000000000000000001000000000000000000000000000000000161000000"
             "00000000000000000000000000000000000000000000000000000000000000");
    BackupJob with_time = job;
    with_time.request.until = Timestamp{5};
    CHECK_EQ(to_hex(encode_backup_job(with_time)), to_hex(encode_backup_job(job)) + "0a");
    CHECK_EQ(decode_backup_job(encode_backup_job(with_time)).value().request.until, Timestamp{5});
    CHECK_FALSE(decode_backup_job(encode_backup_job(job)).value().request.until.has_value());
    BackupJob decided = with_time;
    decided.kind = BackupKind::restore;
    const std::string fields = to_hex(encode_backup_job(decided)).substr(2);
    decided.is_two_phase = decided.workers_match_parts = decided.request.backups = true;
    decided.request.kept_as = "k";
    decided.request.of_ring = Uuid{{0, 0, 0, 0, 0, 0, 0x10}};
    const Bytes second_version = encode_backup_job(decided);
    CHECK_EQ(to_hex(second_version),
             "02" + fields.substr(0, fields.size() - 2) + "39016b000000000000100000000000000000000a");
    CHECK_EQ(encode_backup_job(decode_backup_job(second_version).value()), second_version);
    CHECK_EQ(to_hex(encode_backup_schedule(schedule)), "0101730000000000000000003c0700020a00000000");
    CHECK_EQ(to_hex(encode_follow(follow)), "01016b0174022f7500000000000178003c00000000000000000000000000000000000000");
    CHECK(decode_backup_part(encode_backup_part(part, test_key(), test_random()), test_key()));
    CHECK((decode_follow(encode_follow(follow)) == follow));
    part.objects.emplace_back();  // that no file has
    CHECK_FALSE(decode_backup_part(encode_backup_part(part, {}, test_random()), {}));
  }

  TEST_CASE("an outcome has version 2 only with the time of its end") {
    BackupOutcome outcome;
    const Bytes untimed = encode_backup_outcome(outcome);
    outcome.ended = Timestamp{3};
    CHECK_EQ(untimed.front(), 1);
    CHECK_EQ(encode_backup_outcome(outcome), '\x02' + untimed.substr(1) + '\x06');
    CHECK_EQ(decode_backup_outcome(encode_backup_outcome(outcome)).value().ended.raw, 3);
  }

  TEST_CASE("a manifest hides its secrets, names the wrong key, and cannot name a path") {
    BackupManifest manifest = manifest_with_roles();
    const Bytes bytes = encode_backup_manifest(manifest, test_key(), test_random());
    CHECK_FALSE(bytes.contains("secret"));
    CHECK(decode_backup_manifest(bytes, test_key()));
    CHECK(decode_backup_manifest(bytes, {}).error().detail.contains("specify its key"));
    CHECK(decode_backup_manifest(bytes, Bytes(kBackupKeyBytes, 'x')).error().detail.contains("another key"));
    CHECK_FALSE(decode_backup_manifest(encode_backup_manifest(manifest, {}, test_random()), test_key()));
    manifest.head.name = "../../metadata.db";
    CHECK_FALSE(decode_backup_head(encode_backup_manifest(manifest, {}, test_random())));
  }

  TEST_CASE("a ring of the same size takes the tokens of the backup's nodes, rack by rack") {
    const auto node = [](uint8_t id, const char* rack) {
      return RingNode{.id = NodeId{{id}}, .address = std::to_string(id), .rack = rack, .tokens = {Token{id}}};
    };
    const auto ring = [](std::vector<RingNode> nodes) { return Ring::make(RingVersion{1}, std::move(nodes)).value(); };
    BackupManifest backup{.head = {.nodes = {NodeId{{1}}, NodeId{{2}}, NodeId{{3}}}}};
    const RingRef spare = ring({node(3, "a"), node(4, "b"), node(5, "a")});
    CHECK(match_nodes(backup, *spare).empty());  // as in a backup of an earlier release
    save_ring(*ring({node(1, "a"), node(2, "b"), node(3, "a")}), backup);
    const std::vector<NodeId> matched = match_nodes(backup, *spare);
    CHECK((matched == std::vector{NodeId{{5}}, NodeId{{4}}, NodeId{{3}}}));
    const auto changes = token_changes(backup, matched, *spare).value();
    REQUIRE_EQ(changes.size(), 2);
    CHECK((changes.front().id == NodeId{{5}} && changes.front().tokens == std::vector{Token{1}}));
    const RingRef smaller = ring({node(4, "b"), node(5, "a")});
    CHECK(match_nodes(backup, *smaller).empty());
    CHECK_FALSE(token_changes(backup, matched, *smaller));
  }

  TEST_CASE("pruning counts only the schedule's own complete backups") {
    const BackupSchedule s{.id = "s", .keep = 2, .attempt = {7}}, other{.id = "o"};
    const std::vector<BackupHead> heads = {scheduled_head(s, 1, true),  scheduled_head(s, 2, true),
                                           scheduled_head(s, 3, false), scheduled_head(s, 4, true),
                                           scheduled_head(s, 5, false), scheduled_head(s, 6, false),
                                           scheduled_head(s, 7, false), scheduled_head(other, 1, true),
                                           scheduled_head(s, 99, true), {.name = "monday"}};
    CHECK_EQ(backups_to_prune(heads, s), std::vector{s.name_of(5), s.name_of(3), s.name_of(1)});
  }

  TEST_CASE("a schedule goes by running time, and by the wall clock only if that was trusted both times") {
    constexpr int64_t kHour = int64_t{3600} * 1'000'000;
    BackupSchedule s{
        .every_seconds = 7200, .keep = 1, .attempt = {1, Timestamp{10 * kHour}}, .success = {1, Timestamp{10 * kHour}}};
    const ScheduleAges ages{{1, 200'000}, {1, 200'000}};
    CHECK_EQ(seconds_until_due(s, ages, Timestamp{0}), 7000);
    CHECK_EQ(seconds_until_due(s, ages, Timestamp{kHour}), 7000);
    CHECK_EQ(seconds_until_due(s, ages, Timestamp{11 * kHour}), 3600);
    CHECK_FALSE(is_overdue(s, ages, Timestamp{14 * kHour}));
    CHECK(is_overdue(s, ages, Timestamp{15 * kHour}));
    CHECK(is_overdue(s, {{1, 0}, {1, 16'000'000}}, Timestamp{0}));
    s.attempt.trusted_at = Timestamp{0};
    CHECK_EQ(seconds_until_due(s, ages, Timestamp{1000 * kHour}), 7000);
    s.success.sequence = 0;  // it failed
    CHECK_EQ(seconds_until_due(s, ages, Timestamp{0}), 700);
  }

  TEST_CASE("a schedule with a time of day keeps its bytes, and needs whole days and a known zone") {
    const BackupSchedule nightly{.id = "s", .every_seconds = 86400, .keep = 7, .time = {"02:00", "UTC"}};
    const Bytes bytes = encode_backup_schedule(nightly);
    CHECK_EQ(to_hex(bytes), "020173000000000000000000c1518007000000000000000530323a303003555443");
    CHECK_EQ(encode_backup_schedule(decode_backup_schedule(bytes).value()), bytes);
    CHECK(plan_schedule({}, {}, 7 * uint64_t{86400}, 1, "s", {"2:00", "Europe/Berlin"}));
    CHECK_FALSE(plan_schedule({}, {}, 3600, 1, "s", {"02:00"}));
    CHECK_FALSE(plan_schedule({}, {}, 86400, 1, "s", {"2am"}));
    CHECK_FALSE(plan_schedule({}, {}, 86400, 1, "s", {"02:00", "Berlin"}));
    CHECK_FALSE(plan_schedule({}, {}, 86400, 1, "s", {"", "Europe/Berlin"}));
  }

  TEST_CASE("a time of day is kept, is made up for, and no clock skips or repeats it") {
    constexpr int64_t kHour = 3600, kNight = 1'767'229'200;  // 02:00 in Berlin
    const auto at = [](int64_t after) { return Timestamp{(kNight + after) * 1'000'000}; };
    BackupSchedule s{.every_seconds = 86400, .attempt = {1, at(0)}, .success = {1}, .time = {"02:00", "Europe/Berlin"}};
    const auto due = [&](uint64_t running, int64_t clock, bool is_trusted) {
      return seconds_until_due(s, {{1, 1000 * running}}, is_trusted ? at(clock) : Timestamp{0}, at(clock));
    };
    for (const bool is_trusted : {true, false}) {
      CHECK_EQ(due(kHour, kHour, is_trusted), 23 * kHour);
      CHECK_EQ(due(kHour + 9, kHour, is_trusted), 23 * kHour);  // the clock is slow
      CHECK_EQ(due(24 * kHour, 24 * kHour, is_trusted), 0);
      CHECK_EQ(due(16 * kHour, 30 * kHour, is_trusted), 0);  // it was off during the night
      for (int64_t clock = -48 * kHour; clock < 48 * kHour; clock += kHour / 2)
        CHECK_EQ(due(26 * kHour, clock, is_trusted), 0);
    }
    s.attempt.trusted_at = at(-60);
    CHECK_EQ(due(0, -60, true), 60);
    s.attempt.trusted_at = at(6 * kHour);
    CHECK_EQ(due(0, 6 * kHour, true), 18 * kHour);
    s.success.sequence = 0;  // it failed
    CHECK_EQ(due(0, 6 * kHour, true), 3 * kHour);
    s.success.sequence = 1;
    s.every_seconds *= 7;
    CHECK_EQ(due(0, 6 * kHour, true), (6 * 24 + 18) * kHour);
  }

  TEST_CASE(
      "a schedule that is added shortly before its time of day runs at that time, once, without a trusted clock") {
    constexpr int64_t kNight = 1'767'229'200;  // 02:00 in Berlin
    const BackupSchedule s{.every_seconds = 86400, .attempt = {1}, .success = {1}, .time = {"02:00", "Europe/Berlin"}};
    const auto due = [&](uint64_t running, int64_t clock) {
      return seconds_until_due(s, {{1, 1000 * running}}, Timestamp{0}, Timestamp{(kNight + clock) * 1'000'000});
    };
    for (const int64_t ahead : {60, 180, 3000}) {
      CHECK_EQ(due(0, -ahead), ahead);
      CHECK_EQ(due(static_cast<uint64_t>(ahead) + 1, 1), 0);
    }
    for (int64_t after = 0; after < 86400; after += 1 + (after / 8))  // the clock loses 1%, and is rounded down
      CHECK_GT(due(static_cast<uint64_t>(after + (after / 100)) + 1, after), 0);
  }

  TEST_CASE("a restore adds missing roles and uplinks, and changes neither existing roles nor other entries") {
    CatalogState state;
    state.format = kCatalogEntriesFormat;
    const Role admin{.id = RoleId{1}, .name = "admin", .login = true, .superuser = true, .password = "new"};
    state = apply(state, {state.schema->version, {PutRole{admin}}}).value();
    std::vector<std::string> notes;
    state = apply(state, plan_settings_restore(entry_kinds(), manifest_with_roles(), {}, *state.schema, *state.entries,
                                               kNewestFormat, notes))
                .value();
    const Access& access = *state.schema->access;
    CHECK_EQ(access.find("admin")->password, "new");
    CHECK(access.may(access.find("app")->id, Permission::select, "data/k/t"));
    CHECK_FALSE(access.grants.contains("data/gone/t"));
    CHECK((*state.entries == CatalogEntries{{"uplink/cloud", uplink_entry("cloud", 0)}}));
    CHECK_EQ(notes.size(), 3);

    notes.clear();
    CHECK(plan_settings_restore(entry_kinds(), manifest_with_roles(), {.request = {.keyspace = "k"}}, {}, {},
                                kNewestFormat, notes)
              .changes.empty());
    CHECK(notes.front().contains("asks for no password"));
  }

  TEST_CASE("a restore opens no role with less of a limit than it had") {
    const Role plain{.id = RoleId{1}, .name = "customers"};
    Role limited = plain;
    limited.only = {{{"customer", {"a"}}}};
    const Role member{.id = RoleId{2}, .name = "ann", .login = true, .member_of = {plain.id}};
    const auto after = [](CatalogState state, std::vector<CatalogChange> changes) {
      record_revocations(state, changes);
      return apply(state, {state.schema->version, changes}).value();
    };
    const CatalogState empty{.format = kNewestFormat};
    const auto restored = [&](const Role& in_backup, const CatalogState& state) {
      const BackupManifest backup{.head = {.whole = true},
                                  .access = after(empty, {PutRole{in_backup}, PutRole{member}}).schema->access};
      std::vector<std::string> notes;
      const SchemaRef schema = apply(state, plan_settings_restore(entry_kinds(), backup, {}, *state.schema,
                                                                  *state.entries, state.format, notes))
                                   .value()
                                   .schema;
      const Role* ann = schema->access ? schema->access->find("ann") : nullptr;
      return ann != nullptr ? limit_of(*schema, ann->id).text() : notes.front();
    };
    CHECK_EQ(restored(limited, empty), "customer=a");
    CHECK_EQ(restored(plain, after(empty, {PutRole{limited}})), "customer=a");
    CHECK(restored(limited, {.format = FormatVersion{4}}).contains("ring finalize"));
    CHECK(restored(limited, after(empty, {PutRole{plain}})).contains("without that limit"));
    CHECK(restored(plain, after(after(empty, {PutRole{limited}}), {DropRole{plain.id}}))
              .contains("that the backup lacks"));
  }

  TEST_CASE("a site is restored as a site or not at all, and never as a role") {
    BackupManifest backup = manifest_with_roles();
    const auto access = std::make_shared<Access>(*backup.access);
    access->sites = {std::make_shared<SiteRole>(SiteRole{"north"})};
    backup.access = access;
    for (const FormatVersion active : {kCatalogEntriesFormat, kSiteRolesFormat}) {
      std::vector<std::string> notes;
      const CatalogCommand command = plan_settings_restore(entry_kinds(), backup, {}, {}, {}, active, notes);
      const SchemaRef schema = apply(CatalogState{.format = active}, command).value().schema;
      CHECK_EQ(schema->access->roles.size(), access->roles.size());
      CHECK_EQ(find_site(*schema, "north") != nullptr, active == kSiteRolesFormat);
    }
  }

  TEST_CASE("a restored uplink keeps its newer flags only in a ring whose nodes can all read them") {
    UplinkSettings uplink = decode_uplink_entry(uplink_entry("cloud", 0)).value();
    uplink.is_append_only = true;
    const BackupManifest backup{.head = {.whole = true}, .entries = {{"uplink/cloud", encode_uplink_entry(uplink)}}};
    for (const FormatVersion active : {kRingUplinksFormat, kBackfillFormat}) {
      std::vector<std::string> notes;
      const CatalogCommand command = plan_settings_restore(entry_kinds(), backup, {}, {}, {}, active, notes);
      REQUIRE_EQ(command.changes.size(), 1);
      const bool can_read = active == kBackfillFormat;
      CHECK_EQ(decode_uplink_entry(*std::get<SetEntry>(command.changes[0]).value).value().is_append_only, can_read);
      CHECK_EQ(notes[1].contains("lost --create-table and --append-only"), !can_read);
    }
  }

  TEST_CASE("a restore names each uplink that it leaves out") {
    CatalogEntries full;
    for (size_t i = 0; i < kUplinksMax; ++i) full["uplink/" + std::to_string(i)] = "";
    const BackupManifest backup{
        .head = {.whole = true},
        .entries = {{"uplink/0", uplink_entry("0", 0)}, {"uplink/a", "?"}, {"uplink/b", uplink_entry("b", 0)}}};
    std::vector<std::string> notes;
    CHECK(plan_settings_restore(entry_kinds(), backup, {}, {}, full, kNewestFormat, notes).changes.empty());
    REQUIRE_EQ(notes.size(), 4);
    CHECK(notes[1].contains("existing uplink 0"));
    CHECK(notes[2].contains("uplink a was not restored"));
    CHECK(notes[3].contains("already has 8 uplinks"));
  }
}

TEST_CASE("remote backups: a saved CA, saved listeners and a reminder have golden bytes") {
  CHECK_EQ(to_hex(encode_saved_ca({"c", "k"})), "010163016b0000");
  CHECK_EQ(to_hex(encode_saved_listeners({1883, {{"a", "b"}}})), "01875b0101610162");
  CHECK_EQ(to_hex(encode_reminder({"s", "t"})), "0101730174");
}

}  // namespace ringlet
