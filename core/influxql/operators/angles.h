// Trigonometry to about 15 digits. The C library's would add 280 KB to the binary (core/storage/metadata/sqlite_database.cc). Pure.
#pragma once

namespace ringlet::influxql {

// These three are NaN beyond 10^15 radians.
double sine(double angle);
double cosine(double angle);
double tangent(double angle);

double angle_of(double y, double x);  // like atan2
double arc_sine(double y);
double arc_cosine(double x);
double arc_tangent(double slope);

}  // namespace ringlet::influxql
