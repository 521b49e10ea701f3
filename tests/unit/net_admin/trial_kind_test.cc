// A whole kind of rule that the product lacks, to show what a declaration brings without further code.
#include <doctest/doctest.h>

#include "net/admin/audit.h"
#include "net/admin/rules/put.h"
#include "net/admin/setup/setup_file.h"

namespace ringlet::http {
namespace {

struct Pager {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(
        setting("name", name, "The pager.", as.key()),
        setting("host", host, "Its server.", as.required().marked(FieldType::kAddress)).flag({"--host", "HOST"}),
        setting("pin", pin, "Its code.", as.login()).flag({"--pin-file", "FILE", Flag::Form::private_file}),
        setting("wait_seconds", InSeconds{wait_ms}, "The time between pages. Default: a minute.")
            .flag({"--wait", "DURATION", Flag::Form::duration}),
        setting("tone", Choice{is_loud}, "How it rings.", as.one_of("soft|loud")).stored_if(is_loud).flag({"--tone"}),
        action("replace", "Replace a pager of this name."));
  }
  std::string name, host, pin;
  int64_t wait_ms = 60'000;
  bool is_loud = false;
};

constexpr Editing<Pager> kPagerEditing{
    .check = [](const JsonBody& /*body*/,
                const Pager& pager) { return pager.wait_ms > 0 ? Status{} : invalid("too often"); },
    .servers = [](const Pager& pager) { return std::vector{pager.host}; },
    .new_server_advice = "give it again"};

SetupKind pager_kind() {
  return declared_kind<Pager>(
      {.section = "pager", .noun = "the pager", .path = "/api/v1/pagers", .listing = object_type<Pager>("Pager")});
}

Result<Pager> put_pager(const RouteSpec& route, const std::string& text, const Pager& former = {}) {
  JsonBody body, query;
  TRY_STATUS(check_input(route, {.method = "POST", .body = text}, body, query));
  return put(kPagerEditing, body, former);
}

}  // namespace

TEST_SUITE("a declared kind of rule") {
  const char* const kPager = R"({"name": "night", "host": "a", "pin": "sesame", "wait_seconds": 5})";

  TEST_CASE("has a checked route, a response without secrets, and a section of a setup file") {
    const SetupKind kind = pager_kind();
    const RouteSpec add = kind.add_route("Adds a pager.");
    const Pager pager = put_pager(add, kPager).value();
    CHECK(pager.wait_ms == 5000);
    CHECK(json_of(pager).dump() == R"({"name":"night","host":"a","wait_seconds":5,"tone":"soft"})");
    CHECK(settings_of(kind, json_of(pager, View::stored)) == JsonBody::parse(kPager));
    CHECK(hidden_fields(kind) == SetupKind::Names{"pin"});
    CHECK(title_of(kind, json_of(pager)) == "pager night");
    for (const char* wrong : {R"({"name": "a"})", R"({"name": "a", "host": "a", "tone": "shrill"})",
                              R"({"name": "a", "host": "a", "wait_seconds": 0})"})
      CHECK_FALSE(put_pager(add, wrong));
  }

  TEST_CASE("has flags for its members") {
    std::string flags;
    for (const Flag& flag : pager_kind().flags)
      flags += std::string(flag.name) + "=" + std::string(flag.member.name) + " ";
    CHECK(flags == "--host=host --pin-file=pin --wait=wait_seconds --tone=tone ");
  }

  TEST_CASE("keeps its other settings in a change, and its secret only for the same server") {
    const RouteSpec change = pager_kind().change_route("/api/v1/pagers/change", "Changes a pager.");
    const Pager pager = put_pager(change, kPager).value();
    const Pager louder = put_pager(change, R"({"name": "night", "tone": "loud"})", pager).value();
    CHECK((louder.is_loud && louder.pin == "sesame" && louder.wait_ms == 5000));
    CHECK_FALSE(put_pager(change, R"({"name": "night", "host": "b"})", pager));
    CHECK(put_pager(change, R"({"name": "night", "host": "b", "pin": "new"})", pager).value().pin == "new");
  }

  TEST_CASE("has an audit line with neither its secret nor the value of a misspelled member") {
    const Request request{.method = "POST",
                          .body = R"({"name": "night", "host": "a", "pin": "sesame", "pim": "sesame"})"};
    CHECK(audit_text(pager_kind().add_route(""), request, {.name = "ada"}, {})
              .ends_with(R"(set the pager "night", host a, also pim)"));
  }
}

}  // namespace ringlet::http
