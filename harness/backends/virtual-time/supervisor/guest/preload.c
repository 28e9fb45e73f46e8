/*
 * Loaded into dynamically linked programs with LD_PRELOAD. The `std::random_device` of libstdc++
 * uses the instructions RDSEED and RDRAND, which the supervisor cannot trap. This replacement asks
 * the kernel, where the supervisor answers.
 */
#include "../base/registers.h"

unsigned random_device_value(void) __asm__("_ZNSt13random_device9_M_getvalEv");

unsigned random_device_value(void) {
  unsigned value = 0;
  make_call(SYS_getrandom, (long)&value, sizeof value, 0);
  return value;
}
