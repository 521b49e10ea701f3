// The file arrives in parts, because a request's body is limited. It is never synced: a restart discards it anyway.
#include "cli/serve/uploads.h"

#include "cli/transfer/import_columns.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/env/run_on.h"
#include "core/node/node.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::cli {
namespace {

using http::Call;
namespace field = http::field;
using Json = http::JsonBody;

constexpr const char* kFolder = "upload";
constexpr uint64_t kFileBytesMax = uint64_t{2} << 30;
constexpr uint64_t kShareOfFreeSpace = 4;  // the rows need space too
constexpr size_t kRejectedBytesMax = 256u << 10, kIdBytes = 8;
constexpr Duration kKeptUnused = seconds(1800), kReserved = seconds(300), kFollowEvery = millis(50);
constexpr Duration kExpireEvery = seconds(60);

std::string path_of(const std::string& name) { return kFolder + ('/' + name); }

Status remove_folder(Disk& disk) {
  TRY(const bool exists, disk.exists(kFolder));
  if (!exists) return {};
  TRY(const auto names, disk.list(kFolder));
  for (const std::string& name : names) TRY_STATUS(disk.remove(path_of(name)));
  return disk.remove(kFolder);
}

// One byte more than the limit tells that there were more.
Status take_rejected(Disk& disk, std::string& text) {
  TRY(const auto file, disk.open(path_of(kRejectedFile), OpenMode::read));
  text.resize(kRejectedBytesMax + 1);
  text.resize(file->read_now(0, text).value_or(0));
  return disk.remove(path_of(kRejectedFile));
}

ImportWish wish_of(const Json& body) {
  ImportWish wish;
  wish.into = http::string_of(body, "into");
  wish.is_dry_run = http::is_set(body, "dry_run");
  wish.flags = http::strings_of(body, "flags");
  return wish;
}

}  // namespace

Task<Status> Uploads::on_disk(std::function<Status(Disk&)> work) {
  const auto with_disk = [&] { return work(node_.env().disk); };
  co_return co_await run_on(node_.env().background, with_disk);
}

Task<Status> Uploads::clear() {
  ticket_.revoke();
  upload_.reset();
  return on_disk([this](Disk& disk) {
    child_.reset();
    return remove_folder(disk);
  });
}

Status Uploads::check_own(const Call& call, const Identity& who) const {
  if (upload_ && upload_->owner == who.role && http::string_of(call.query, "id") == upload_->id) return {};
  return fail(Errc::not_found, "the node no longer has this upload: send the file again");
}

Task<Status> Uploads::begin(const Call& call, const Identity& who) {
  if (!http::may_create_tables(*node_.catalog().schema(), who.role))
    co_return fail(Errc::unauthorized, who.name + " may not create tables, which an upload requires");
  const uint64_t bytes = http::count_of(call.query, "bytes").value_or(0);
  if (bytes == 0) co_return fail(Errc::invalid, "the file is empty");
  const bool is_of_other = upload_ && upload_->owner != who.role;
  if ((child_ && !upload_->is_dry_run) || (is_of_other && node_.env().clock.now() < upload_->used + kReserved))
    co_return fail(Errc::busy, "another file is being imported on this node: try again when that has ended");
  CO_TRY_STATUS(co_await clear());
  uint64_t room_bytes = 0;
  const auto prepare = [&](Disk& disk) -> Status {
    TRY(const DiskSpace space, disk.space());
    room_bytes = std::min(space.free_bytes / kShareOfFreeSpace, kFileBytesMax);
    if (bytes <= room_bytes) return disk.make_directory(kFolder);
    return fail(Errc::invalid, "this node has room for a file of " + byte_size(room_bytes) +
                                   ": compress this one with gzip, or use `ringlet import`");
  };
  CO_TRY_STATUS(co_await on_disk(prepare));
  upload_ = Upload{to_hex(node_.env().rng.secret(kIdBytes)), who.role, bytes, 0, room_bytes};
  co_return Status{};
}

Task<Status> Uploads::append(const Call& call, const Identity& who) {
  CO_TRY_STATUS(check_own(call, who));
  const uint64_t at = http::count_of(call.query, "at").value_or(0);
  if (at != upload_->received || call.request.body.empty() || call.request.body.size() > upload_->bytes - at)
    co_return fail(Errc::invalid, "this is not the next part: the node has " + grouped(upload_->received) + " of " +
                                      counted(upload_->bytes, "byte"));
  const auto write = [&](Disk& disk) -> Status {
    TRY(const auto file, disk.open(path_of(kUploadedFile), OpenMode::create_or_open));
    return file->write_now(at, call.request.body);
  };
  CO_TRY_STATUS(co_await on_disk(write));
  upload_->received += call.request.body.size();
  co_return Status{};
}

Task<Status> Uploads::start_import(const Call& call, const Identity& who) {
  CO_TRY_STATUS(check_own(call, who));
  if (upload_->received < upload_->bytes) co_return fail(Errc::invalid, "the file is incomplete: send all its parts");
  if (!upload_->is_dry_run && (child_ || upload_->state == std::string_view("done")))
    co_return fail(Errc::busy, "the import of this file has already been started");
  const ImportWish wish = wish_of(call.body);
  CO_TRY(ChildCommand command, import_command(wish, ports_));
  command.directory = data_directory_ + '/' + kFolder;
  command.environment.push_back("RINGLET_CLI_PASSWORD=" + ticket_.issue(who, node_.env().rng));
  const auto start = [&](Disk&) -> Status {
    child_.reset();
    TRY(child_, Child::start(command));
    child_->restrain(upload_->room_bytes);
    return {};
  };
  const Status started = co_await on_disk(start);
  upload_->state = started ? "running" : "failed";
  upload_->is_dry_run = wish.is_dry_run;
  upload_->output = {};
  upload_->rejected.clear();
  if (!started) {
    ticket_.revoke();
    co_return fail(Errc::io, "cannot start the import: " + started.error().detail);
  }
  if (!wish.is_dry_run)
    node_.env().log.info("audit", quoted_excerpt(who.name) + " imports a file into " + quoted_excerpt(wish.into));
  co_return Status{};
}

Task<Status> Uploads::discard(const Call& call, const Identity& who) {
  CO_TRY_STATUS(check_own(call, who));
  co_return co_await clear();
}

Task<void> Uploads::follow_child() {
  std::string text;
  const std::optional<std::string> failure = child_->poll(text);
  upload_->output.feed(text);
  upload_->used = node_.env().clock.now();
  if (!failure) co_return;
  child_.reset();
  ticket_.revoke();
  std::string rejected;
  const auto tidy = [&](Disk& disk) {
    const Status taken = take_rejected(disk, rejected);
    return failure->empty() && !upload_->is_dry_run ? remove_folder(disk) : taken;
  };
  (void)co_await on_disk(tidy);
  upload_->rejected = std::move(rejected);
  upload_->state = failure->empty() ? "done" : "failed";
  if (!failure->empty() && upload_->output.error.empty())
    upload_->output.error = "the import " + *failure + "; check the node's free memory and disk space";
}

Task<void> Uploads::watch() {
  const Clock& clock = node_.env().clock;
  for (bool is_first = true;; is_first = false) {
    co_await one_change_.acquire();
    const bool is_last = is_stopping_;
    if (child_) co_await follow_child();
    if (is_first || (upload_ && (is_last || clock.now() > upload_->used + kKeptUnused))) (void)co_await clear();
    const Instant next = upload_ ? clock.now() + (child_ ? kFollowEvery : kExpireEvery) : kNever;
    one_change_.release();
    if (is_last) co_return;
    if (!is_stopping_) co_await changed_.wait_until(next);
  }
}

Task<void> Uploads::stop() {
  is_stopping_ = true;
  changed_.notify_all();
  co_await watching_.join();
}

Task<http::Response> Uploads::report(const Identity& who) {
  Json json;
  if (upload_ && upload_->owner == who.role) {
    const ImportOutput& output = upload_->output;
    json["id"] = upload_->id;
    json["state"] = upload_->state;
    json["dry_run"] = upload_->is_dry_run;
    json["progress"] = output.progress;
    json["messages"] = output.messages;
    json["result"] = output.result;
    json["error"] = output.error;
    json["rejected"] = upload_->rejected;
    json["has_more_rejected"] = upload_->rejected.size() > kRejectedBytesMax;
  }
  co_return http::Response{.body = http::dump(json)};
}

Task<http::Response> Uploads::change(Step step, const Call& call, const Identity& who) {
  co_await one_change_.acquire();
  Status done = fail(Errc::cancelled, "the node is stopping");
  if (!is_stopping_) done = co_await (this->*step)(call, who);
  if (done && upload_) upload_->used = node_.env().clock.now();
  one_change_.release();
  changed_.notify_all();
  if (!done) co_return http::refuse(done.error());
  co_return co_await report(who);
}

void Uploads::add_to(http::Routes& routes) {
  using http::Need;
  using http::RouteSpec;
  const auto add = [&](RouteSpec spec, Step step) {
    if (step != &Uploads::begin) spec.parameter("id", field::string.required(), "Of the upload.");
    routes.add_for_caller(spec.responds(field::any.map().or_null()).returns("The same as GET `/api/v1/upload`."),
                          [this, step](const Call& call, const Identity& who) { return change(step, call, who); });
  };
  routes.begin_section("Uploads");
  routes.add_for_caller(
      RouteSpec("GET", "/api/v1/upload", Need::login, "Reports on the caller's upload.")
          .responds(field::any.map().or_null())
          .returns(
              "null, or `id`, `state` (`receiving`, `running`, `done` or `failed`), `dry_run`, the command's "
              "`progress`, `messages`, `result` and `error`, the first `rejected` lines, and `has_more_rejected`."),
      [this](const Call&, const Identity& who) { return report(who); });
  add(RouteSpec("POST", "/api/v1/upload", Need::login,
                "Begins an upload, and discards the previous one. The caller must be allowed to create tables.")
          .parameter("bytes", field::integer.required(), "Size of the file."),
      &Uploads::begin);
  add(RouteSpec("POST", "/api/v1/upload/part", Need::login, "Appends the body, at most 1 MiB, to the file.")
          .raw_body("application/octet-stream")
          .parameter("at", field::integer, "Offset of this part. Default: 0."),
      &Uploads::append);
  add(RouteSpec("POST", "/api/v1/upload/import", Need::login, "Starts `ringlet import --create` on the file.")
          .field("into", field::string.required(), "KEYSPACE.TABLE, or KEYSPACE for line protocol.")
          .field("flags", field::string.list().or_null(),
                 "Flags that describe the file or the table, each as `--NAME` or `--NAME=VALUE`.")
          .field("dry_run", field::boolean, "Add `--dry-run --json`.")
          .example(R"({"into": "plant.readings", "flags": ["--max-errors=10"]})"),
      &Uploads::start_import);
  add(RouteSpec("DELETE", "/api/v1/upload", Need::login, "Stops the import and deletes the file. Stored rows stay."),
      &Uploads::discard);
}

}  // namespace ringlet::cli
