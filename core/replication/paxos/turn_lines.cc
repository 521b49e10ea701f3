// A line is there as long as somebody stands in it.
#include "core/replication/paxos/turn_lines.h"

#include <algorithm>

namespace ringlet {

Task<Result<paxos::Answer>> TurnLines::answer(const paxos::Request& request, const RequestContext& context) {
  const Mutation& partition = request.proposal.update;
  const auto line = lines_.try_emplace({partition.token, partition.table}).first;
  paxos::Answer answer{.agrees = true};
  if (request.kind == paxos::Request::Kind::leave)
    leave(line, request.proposal.id.ballot, context.clock.now());
  else
    answer.agrees = co_await wait(line, request.proposal.id.ballot, context);
  co_return answer;
}

Task<bool> TurnLines::wait(Lines::iterator line, paxos::Ballot who, const RequestContext& context) {
  const Clock& clock = context.clock;
  // Rounded up, so that a caller that keeps asking reaches its deadline.
  const Instant begun = clock.now(), until{begun.nanos + ((context.deadline - begun).nanos + 1) / 2};
  auto& places = line->second.places;
  const auto old = std::ranges::find(places, who, &Place::who);
  const auto place = old != places.end() ? *old : places.emplace_back(std::make_shared<Place>(who));
  if (places.front() == place && !place->called) {
    place->called = true;
    line->second.turn_ends = begun + millis(kTurnMillisMax);
  }
  place->waits = true;
  while (!place->called) {
    const Instant now = clock.now();
    if (now >= until) {
      place->waits = false;
      co_return false;
    }
    if (now >= line->second.turn_ends)
      leave(line, places.front()->who, now);
    else
      (void)co_await place->news.wait_until(std::min(until, line->second.turn_ends));
  }
  co_return true;
}

void TurnLines::leave(Lines::iterator line, paxos::Ballot who, Instant now) {
  auto& places = line->second.places;
  const auto place = std::ranges::find(places, who, &Place::who);
  const bool had_turn = place == places.begin();
  if (place != places.end()) {
    (*place)->called = true;  // who still waits there is answered, and asks no more
    (*place)->news.notify_all();
    places.erase(place);
  }
  if (had_turn || places.empty()) call_next(line, now);
}

void TurnLines::call_next(Lines::iterator line, Instant now) {
  auto& places = line->second.places;
  while (!places.empty() && !places.front()->waits) {
    places.front()->called =
        true;  // a question that came twice may still wait here: it must not look at the line again
    places.pop_front();
  }
  if (places.empty()) {
    lines_.erase(line);
    return;
  }
  line->second.turn_ends = now + millis(kTurnMillisMax);
  places.front()->called = true;
  places.front()->news.notify_all();
}

void TurnLines::forget_overdue(Instant now) {
  for (auto line = lines_.begin(); line != lines_.end();) {
    const auto next = std::next(line);
    if (line->second.turn_ends <= now) leave(line, line->second.places.front()->who, now);
    line = next;
  }
}

}  // namespace ringlet
