// A login: limits first, then what is known of the last success, then the hash; LOGIN last, so that it tells nothing to who does not
// know the password.
#include "core/catalog/logins/logins.h"

#include <algorithm>
#include <utility>

#include "core/base/ascii.h"
#include "core/base/limits.h"
#include "core/catalog/logins/password_hash.h"
#include "core/catalog/logins/site_logins.h"
#include "core/env/run_on.h"

namespace ringlet {
namespace {

static_assert(kQueuedLoginsMax == kStrangersMax);

constexpr std::string_view kComponent = "audit";
constexpr Duration kTellLoginsAgain = seconds(3600);
constexpr uint64_t kRefusalsTold = 10;  // of one name from one address, each
constexpr uint64_t kTurnMs = 500;
constexpr Duration kCheckAbandonedEvery = millis(200);
constexpr int kRenewalProposalsMax = 3;

std::unexpected<Error> crowded() { return fail(Errc::overloaded, "too many concurrent logins: try again in a moment"); }

std::unexpected<Error> wrong(const std::string& name) {
  return fail(Errc::bad_credentials, "Provided username " + name + " and/or password are incorrect");
}

// Sixteen letters and digits that nobody takes for one another, in groups: 80 bits.
std::string make_claim_code(RngSource& dice) {
  constexpr std::string_view kLetters = "ABCDEFGHJKLMNPQRSTUVWXYZ23456789";
  std::string code;
  for (const char byte : dice.secret(16)) {
    if (code.size() % 5 == 4) code += '-';
    code += kLetters[static_cast<unsigned char>(byte) % kLetters.size()];
  }
  return code;
}

// As somebody may have typed it.
std::string bare_code(std::string_view code) {
  std::string bare;
  for (const char c : code)
    if (c != '-' && c != ' ') bare += to_upper(c);
  return bare;
}

std::string who_is(const LoginRequest& request) {
  return "'" + request.name.substr(0, kRoleNameBytesMax) + "' from " + request.address;
}

void append_part(BytesView part, Bytes& text) {
  ByteWriter out(text);
  out.sized_bytes(part);
}

}  // namespace

Logins::Logins(Env& env, Catalog& catalog, bool required)
    : env_(env),
      catalog_(catalog),
      owner_(*Executor::current()),
      required_(required),
      key_(env.rng.secret(32)),
      claim_code_(required && !catalog.schema()->access ? make_claim_code(env.rng) : ""),
      dice_(env.rng.stream("logins")),
      sites_(std::make_shared<SiteLogins>()) {}

Task<Result<Identity>> Logins::log_in(LoginRequest request) {
  const auto log_in_there = [&] { return log_in_here(request); };
  co_return co_await run_on(owner_, log_in_there);
}

Task<Result<Identity>> Logins::log_in_here(const LoginRequest& request) {
  const AccessRef access = catalog_.schema()->access;
  if (!access && !required_) co_return Identity{};
  if (!access)
    co_return fail(Errc::bad_credentials,
                   "this node has no administrator yet: claim it with the code that it printed at startup. A gateway "
                   "shows it on its monitor and writes it to a claim stick");
  if (auto site = log_in_site(request)) co_return *std::move(site);
  const Role* role = access->find(request.name);
  CO_TRY(const bool right, co_await check_within_limits(request, role));
  if (!right) {
    tell_refused(request, "");
    co_return wrong(request.name);
  }
  // The hash took its time: what counts is the role as it is now, and the password that it has now.
  const SchemaRef now = catalog_.schema();
  const Role* same = now->access->find(role->id);
  if (same == nullptr) co_return wrong(request.name);
  if (same->password != role->password) co_return co_await log_in_here(request);
  if (!same->login) {
    tell_refused(request, ", a role without LOGIN");
    co_return fail(Errc::bad_credentials, request.name + " is not permitted to log in");
  }
  Source& source = source_of(request);
  if (!source.told || source.told < env_.clock.now() - kTellLoginsAgain) {
    source.told = env_.clock.now();
    env_.log.info(kComponent, who_is(request) + " logged in");
  }
  if (!is_sealed(same->password) && wants_new_hash(same->password, co_await rounds()))
    renew_later(*same, request.password);
  co_return Identity{same->id, same->name, now->version};
}

// Nothing if the login is for an ordinary role, which may have a name like a site's.
std::optional<Result<Identity>> Logins::log_in_site(const LoginRequest& request) {
  if (!request.name.starts_with(kSiteLoginPrefix)) return std::nullopt;
  const SchemaRef schema = catalog_.schema();
  const std::string name = request.name.substr(kSiteLoginPrefix.size());
  if (auto login = SiteLogins::check(*schema, name, request.password)) {
    if (request.is_cql) return sites_->admit(*schema, std::move(login));
    return fail(authorize_site(*schema, *login, {SiteRequest::Action::other}).error());
  }
  if (schema->access->find(request.name) != nullptr) return std::nullopt;
  if (request.is_cql && !find_site(*schema, name)) sites_->note_unknown(name, env_.clock.now());
  // These refusals are cheap, so unknown names share one source. Otherwise they could push out the counts of wrong passwords.
  tell_refused({find_site(*schema, name) ? request.name : "site/?", "", request.address}, "");
  return wrong(request.name);
}

Task<Result<bool>> Logins::check_within_limits(const LoginRequest& request, const Role* role) {
  const Bytes digest = digest_of(request, role);
  if (std::ranges::find(source_of(request).known_wrong, digest) != source_of(request).known_wrong.end())
    co_return false;
  if (!co_await wait_for_turn(request))
    co_return fail(Errc::bad_credentials,
                   "too many wrong passwords " + blamed_for(request) + ": wait a minute, then try again");
  co_return co_await check(request, role, digest);
}

Task<Result<bool>> Logins::check_for_witness(const LoginRequest& request) {
  const AccessRef access = catalog_.schema()->access;
  if (!access) co_return fail(Errc::unavailable, "this node does not know the ring's roles yet");
  co_return co_await check_within_limits(request, access->find(request.name));
}

// --- the first administrator ------------------------------------------------------------------------------------------

Task<Status> Logins::make_administrator(std::string name, std::string password) {
  if (name.empty() || name.size() > kRoleNameBytesMax || password.empty())
    co_return fail(Errc::invalid, "an administrator needs a name and a password");
  CO_TRY(const std::string hashed, co_await hash(std::move(password)));
  const auto propose = [&]() -> Task<Status> {
    Status done = fail(Errc::schema_conflict, "");
    while (!done && done.error().code == Errc::schema_conflict) {
      const SchemaRef schema = catalog_.schema();
      if (schema->access) {
        done = fail(Errc::exists, "this node already has an administrator");
        break;
      }
      Role administrator{.id = Access{}.next_role, .name = name, .login = true, .superuser = true, .password = hashed};
      administrator.login_since = SchemaVersion{schema->version.raw + 1};
      CatalogCommand command{schema->version, {PutRole{std::move(administrator)}}};
      const auto proposed = co_await catalog_.propose(std::move(command));
      done = proposed ? Status{} : fail(proposed.error());
    }
    if (done) env_.log.info(kComponent, "'" + name + "' is the first administrator: authentication is now required");
    co_return done;
  };
  co_return co_await run_on(owner_, propose);
}

Task<Status> Logins::claim(std::string code, LoginRequest administrator) {
  Executor& home = *Executor::current();
  co_await owner_.hop();
  LoginRequest claims{
      "", "", administrator.address};  // no role has an empty name: all wrong codes of an address count together
  Source& source = source_of(claims);
  const bool tries = may_try(source, kWrongPasswordsMax),
             right = !required_ || same_bytes(bare_code(code), bare_code(claim_code_));
  if (tries && !right) source.wrong += 1;
  co_await home.hop();
  if (!tries) co_return fail(Errc::bad_credentials, "too many wrong codes: wait a minute, then try again");
  if (!right)
    co_return fail(Errc::bad_credentials,
                   "wrong claim code: use the code that the node printed at its latest start. A gateway shows it on "
                   "its monitor and writes it to a claim stick");
  if (administrator.password.size() < kClaimPasswordBytesLeast)
    co_return fail(Errc::invalid, "an administrator's password must have at least " +
                                      std::to_string(kClaimPasswordBytesLeast) + " characters");
  co_return co_await make_administrator(std::move(administrator.name), std::move(administrator.password));
}

// --- limits -----------------------------------------------------------------------------------------------------------

// No address has a blank in it, and only an address stands before one.
Logins::Source& Logins::source_of(const LoginRequest& request) {
  return source(request.address + " " + request.name.substr(0, kRoleNameBytesMax));
}

Logins::Source& Logins::source(std::string key) {
  const auto known = sources_.find(key);
  if (known != sources_.end()) {
    by_age_.splice(by_age_.end(), by_age_, known->second.age);
    return known->second;
  }
  if (sources_.size() >= kLoginAddressesMax) {
    sources_.erase(by_age_.front());
    by_age_.pop_front();
  }
  const auto age = by_age_.insert(by_age_.end(), key);
  return sources_.emplace(std::move(key), Source{0, {}, env_.clock.now(), std::nullopt, age}).first->second;
}

bool Logins::may_try(const LoginRequest& request) {
  Source& own = source_of(request);
  if (!may_try(own, kWrongPasswordsMax)) return false;
  return own.told || (may_try(source(request.address), kWrongPasswordsOfAddressMax) &&
                      may_try(source(" " + request.name.substr(0, kRoleNameBytesMax)), kWrongPasswordsOfNameMax));
}

// Who has to wait need not be who was wrong.
std::string Logins::blamed_for(const LoginRequest& request) {
  const std::string name = "'" + request.name.substr(0, kRoleNameBytesMax) + "'";
  if (!may_try(source_of(request), kWrongPasswordsMax)) return "for " + name + " from " + request.address;
  const bool is_address = !may_try(source(request.address), kWrongPasswordsOfAddressMax);
  return is_address ? "from " + request.address : "for " + name;
}

bool Logins::may_try(Source& source, uint32_t wrong_most) const {
  const Instant now = env_.clock.now();
  const double forgiven = static_cast<double>((now - source.at).nanos) / 1e9 / double{kWrongPasswordSeconds};
  source.wrong = std::max(0.0, source.wrong - forgiven);
  source.at = now;
  return source.wrong < static_cast<double>(wrong_most);
}

// True at once within the limit. Past it, whoever looks first after a wrong password was forgiven has the turn: those that wait look
// at times that are drawn, so that nobody who guesses can keep it from the others.
Task<bool> Logins::wait_for_turn(const LoginRequest& request) {
  if (may_try(request)) co_return true;
  if (waiting_ >= kLoginsWaitingMax) co_return false;
  ++waiting_;
  const Instant patience = env_.clock.now() + seconds(kLoginTurnSecondsMax);
  bool has_turn = false;
  while (!has_turn && env_.clock.now() < patience) {
    const Duration drawn = millis(static_cast<int64_t>(1 + dice_->below(kTurnMs)));
    co_await owner_.sleep_until(env_.clock.now() + drawn);
    has_turn = may_try(request);
  }
  --waiting_;
  co_return has_turn;
}

void Logins::note_wrong(const LoginRequest& request, Bytes digest) {
  source(request.address).wrong += 1;
  source(" " + request.name.substr(0, kRoleNameBytesMax)).wrong += 1;
  Source& source = source_of(request);
  source.wrong += 1;
  if (source.known_wrong.size() >= kWrongPasswordsKnown) source.known_wrong.erase(source.known_wrong.begin());
  source.known_wrong.push_back(std::move(digest));
}

// The first ones, then the hundredth, the thousandth...: whoever asks again and again must not fill the log.
void Logins::tell_refused(const LoginRequest& request, const char* why) {
  const uint64_t times = ++source_of(request).refused;
  uint64_t told = kRefusalsTold;
  while (told < times) told *= 10;
  if (times > kRefusalsTold && told != times) return;
  const std::string so_often = times > kRefusalsTold ? " (" + std::to_string(times) + " times so far)" : "";
  env_.log.warning(kComponent, "login refused: " + who_is(request) + why + so_often);
}

// --- passwords --------------------------------------------------------------------------------------------------------

// Of the password as it is stored, too: where that changes, nothing is known any more.
Bytes Logins::digest_of(const LoginRequest& request, const Role* role) const {
  Bytes text;
  append_part(role != nullptr ? role->password : std::string(), text);
  append_part(request.name, text);
  append_part(request.password, text);
  return hmac_sha256(key_, text);
}

bool Logins::has_sealed_hashes() const {
  const AccessRef access = catalog_.schema()->access;
  return access && std::ranges::any_of(access->roles, [](const auto& role) { return is_sealed(role.second.password); });
}

Task<Result<bool>> Logins::check(const LoginRequest& request, const Role* role, Bytes digest) {
  const RoleId id = role != nullptr ? role->id : kNobody;
  if (const auto known = known_.find(id); known != known_.end() && same_bytes(known->second, digest)) co_return true;
  bool right = false;
  if (request.password.size() <= kPasswordBytesMax && request.name.size() <= kRoleNameBytesMax) {
    const bool is_remote = check_sealed_ && has_sealed_hashes();  // for unknown names too, which must look alike
    if (!is_remote) co_return co_await check_by_hashing(request, role, digest);
    CO_TRY(right, co_await check_sealed_(request));
  }
  note_result(request, id, std::move(digest), right);
  co_return right;
}

void Logins::note_result(const LoginRequest& request, RoleId role, Bytes digest, bool is_right) {
  if (!is_right) return note_wrong(request, std::move(digest));
  if (known_.size() >= kRolesMax) known_.clear();  // of roles that were dropped
  known_[role] = std::move(digest);
}

// The computation outlives a login that stops waiting, so a device that gives up and connects again keeps its place.
Task<Result<bool>> Logins::check_by_hashing(const LoginRequest& request, const Role* role, const Bytes& digest) {
  std::shared_ptr<Hashing> hashing;
  if (const auto same = in_flight_.find(digest); same != in_flight_.end()) {
    hashing = same->second;
  } else {
    const auto others = hashing_of_.find(request.address);
    if (stopping_ || hashing_ >= kQueuedLoginsMax ||
        (others != hashing_of_.end() && others->second >= kQueuedLoginsOfAddressMax))
      co_return crowded();
    hashing = in_flight_[digest] = std::make_shared<Hashing>();
    tasks_.spawn(compute({request.name, request.password, request.address}, role != nullptr ? role->id : kNobody,
                         role != nullptr ? role->password : std::string(), digest));
  }
  const Instant deadline = env_.clock.now() + seconds(kQueuedLoginSecondsMax);
  while (!hashing->is_right) {
    if (env_.clock.now() >= deadline || (request.is_abandoned != nullptr && *request.is_abandoned)) co_return crowded();
    co_await hashing->done.wait_until(env_.clock.now() + kCheckAbandonedEvery);
  }
  co_return *hashing->is_right;
}

// A crowd passes the limits on wrong passwords before any of it is known to be wrong, so they apply again at its turn.
Task<void> Logins::compute(LoginRequest request, RoleId role, std::string stored, Bytes digest) {
  const std::shared_ptr<Hashing> hashing = in_flight_.at(digest);
  const size_t of_all = ++hashing_, of_address = ++hashing_of_[request.address];
  const bool is_in_crowd = of_all > kLoginsHashingMax || of_address > kLoginsHashingOfAddressMax;
  co_await turns_.take(request.address);
  if (stopping_ || (is_in_crowd && !may_try(request))) {
    hashing->is_right = crowded();
  } else {
    const uint32_t rounds_of_others = co_await rounds();
    const auto compare = [&] { return is_password(request.password, stored, rounds_of_others); };
    const bool is_right = co_await run_on(env_.hashing, compare);
    note_result(request, role, digest, is_right);
    hashing->is_right = is_right;
  }
  turns_.pass_on();
  if (--hashing_ == 0) idle_.notify_all();
  if (--hashing_of_[request.address] == 0) hashing_of_.erase(request.address);
  in_flight_.erase(digest);
  hashing->done.notify_all();
}

void Logins::stop() {
  stopping_ = true;
  idle_.notify_all();
}

Task<Result<std::string>> Logins::hash(std::string password) {
  if (password.size() > kPasswordBytesMax)
    co_return fail(Errc::invalid, "a password can have at most " + std::to_string(kPasswordBytesMax) + " bytes");
  Executor& home = *Executor::current();
  co_await owner_.hop();
  co_await one_change_.acquire();
  const uint32_t rounds_now = co_await rounds();
  const auto make_hash = [&] { return hash_password(password, env_.rng.secret(kHashSaltBytes), rounds_now); };
  std::string hashed = co_await run_on(env_.hashing, make_hash);
  one_change_.release();
  co_await home.hop();
  co_return hashed;
}

// Now that the password is known. A renewal that fails is repeated only after the next start.
void Logins::renew_later(const Role& role, const std::string& password) {
  if (stopping_ || renewals_.size() >= kQueuedRenewalsMax) return;
  if (renewed_.size() >= kRolesMax && renewals_.empty()) renewed_.clear();  // of roles that were dropped
  if (std::exchange(renewed_[role.id], role.password) == role.password) return;
  renewals_.push_back({role.id, role.password, password});
  if (renewals_.size() == 1) tasks_.spawn(renew_hashes());
}

Task<void> Logins::renew_hashes() {
  for (; !renewals_.empty(); renewals_.pop_front()) {
    while (hashing_ > 0 && !stopping_) co_await idle_.wait();
    if (!stopping_) co_await renew(renewals_.front());
  }
}

Task<void> Logins::renew(const Renewal& renewal) {
  const auto hashed = co_await hash(renewal.password);
  for (int tries = 0; hashed && !stopping_ && tries < kRenewalProposalsMax; ++tries) {
    const SchemaRef schema = catalog_.schema();
    const Role* now = schema->access->find(renewal.role);
    if (now == nullptr || now->password != renewal.stored) break;  // a person or another node has changed it
    PutRole put{*now};
    put.role.password = *hashed;
    Bytes digest = digest_of({now->name, renewal.password, ""}, &put.role);
    CatalogCommand command{schema->version, {std::move(put)}};
    const auto proposed = co_await catalog_.propose(std::move(command));
    if (proposed) known_[renewal.role] = std::move(digest);
    if (proposed || proposed.error().code != Errc::schema_conflict) break;
  }
}

// Measured once, at the first password.
Task<uint32_t> Logins::rounds() {
  if (rounds_ != 0) co_return rounds_;
  const auto measure = [&] { return measured_hash_rounds(env_.clock); };
  const uint32_t measured = co_await run_on(env_.hashing, measure);
  if (rounds_ == 0) rounds_ = measured;
  co_return rounds_;
}

}  // namespace ringlet
