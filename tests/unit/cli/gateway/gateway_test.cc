// What a gateway decides by itself: when a hanging node is killed, and whom it believes the time.
#include <doctest/doctest.h>

#include "cli/gateway/progress_watch.h"
#include "cli/gateway/time_answer.h"

namespace ringlet::cli {
namespace {

// As a server fills in the question that it got.
Bytes answer_to(const Bytes& question, uint32_t seconds, uint32_t fraction) {
  Bytes answer = question;
  answer[0] = 4 << 3 | 4;
  answer[1] = 2;
  answer.replace(24, 8, question.substr(40, 8));
  store_big(answer.data() + 40, seconds);
  store_big(answer.data() + 44, fraction);
  return answer;
}

TEST_SUITE("gateway") {
  TEST_CASE("a node that worked and is silent is killed; the board starts anew only when none comes back") {
    CHECK_EQ(watch_step(true, kNodeSilenceSeconds - 1), WatchStep{.feeds_board = true, .kills_node = false});
    CHECK_EQ(watch_step(true, kNodeSilenceSeconds), WatchStep{.feeds_board = true, .kills_node = true});
    CHECK_EQ(watch_step(false, kNodeSilenceSeconds), WatchStep{.feeds_board = true, .kills_node = false});
    CHECK_FALSE(watch_step(false, kBoardSilenceSeconds).feeds_board);
  }
  TEST_CASE("a time server's answer is its time, before and after its seconds wrap in 2036") {
    const Bytes question = time_question(77);
    CHECK_EQ(question.size(), kTimeMessageBytes);
    CHECK_EQ(read_time_answer(answer_to(question, 4'007'111'340, 1u << 31), 77), 1'798'122'540'500'000);
    CHECK_EQ(read_time_answer(answer_to(question, 0, 0), 77), 2'085'978'496'000'000);
  }
  TEST_CASE("nobody is believed the time who was not asked, or does not know it") {
    const Bytes question = time_question(77), answer = answer_to(question, 4'007'111'340, 0);
    CHECK_EQ(read_time_answer(answer, 78).error().code, Errc::corrupt);
    CHECK_EQ(read_time_answer(answer.substr(0, 47), 77).error().code, Errc::corrupt);
    CHECK_FALSE(read_time_answer(question, 77));
    Bytes unsure = answer;
    unsure[1] = 16;
    CHECK_EQ(read_time_answer(unsure, 77).error().code, Errc::busy);
    unsure = answer;
    unsure[0] = static_cast<char>(unsure[0] | 0xC0);
    CHECK_EQ(read_time_answer(unsure, 77).error().code, Errc::busy);
  }
}

}  // namespace
}  // namespace ringlet::cli
