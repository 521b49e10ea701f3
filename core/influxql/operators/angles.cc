// Each function reduces its argument to a small range, and sums a Taylor series there.
#include "core/influxql/operators/angles.h"

#include <cmath>
#include <cstdint>
#include <numbers>

namespace ringlet::influxql {
namespace {

constexpr double kRightAngle = std::numbers::pi / 2, kRightAngleRest = 6.123233995736766e-17;

double turned_sine(double angle, int right_angles) {
  if (std::isnan(angle) || std::abs(angle) > 1e15) return NAN;
  const double turns = std::round(angle / kRightAngle);
  const double rest = std::fma(-turns, kRightAngle, angle) - turns * kRightAngleRest;
  const int64_t quadrant = (static_cast<int64_t>(turns) + right_angles) & 3;
  const bool is_sine = quadrant % 2 == 0;
  double sum = 1;
  for (int n = is_sine ? 21 : 20; n > 1; n -= 2) sum = 1 - sum * rest * rest / (n * (n - 1));
  return sum * (is_sine ? rest : 1) * (quadrant < 2 ? 1 : -1);
}

double small_arc(double slope) {  // from 0 to 1
  const bool is_steep = slope > std::numbers::sqrt2 - 1;
  const double rest = is_steep ? (slope - 1) / (slope + 1) : slope;
  double sum = 0;
  for (int n = 43; n > 0; n -= 2) sum = 1.0 / n - sum * rest * rest;
  return sum * rest + (is_steep ? kRightAngle / 2 : 0);
}

double other_leg(double leg) { return std::sqrt((1 - leg) * (1 + leg)); }

}  // namespace

double sine(double angle) { return turned_sine(angle, 0); }
double cosine(double angle) { return turned_sine(angle, 1); }
double tangent(double angle) { return sine(angle) / cosine(angle); }

double angle_of(double y, double x) {
  const double rise = std::abs(y), run = std::abs(x);
  const double acute = rise + run == 0 ? 0 : rise <= run ? small_arc(rise / run) : kRightAngle - small_arc(run / rise);
  return std::copysign(std::signbit(x) ? 2 * kRightAngle - acute : acute, y);
}
double arc_sine(double y) { return angle_of(y, other_leg(y)); }
double arc_cosine(double x) { return angle_of(other_leg(x), x); }
double arc_tangent(double slope) { return angle_of(slope, 1); }

}  // namespace ringlet::influxql
