/*
 * The registers and constants of the processor. Each processor has a header with them.
 *
 * `Registers` has these fields on every processor. Some may share a register with an argument.
 * - `pc` and `sp`;
 * - `call`, the system call at which the thread stands, or -1;
 * - `next_call`, the number that a call instruction reads, and `result`, which it writes;
 * - `script_calls`, `script_count` and `script_result`, for the interpreter of snapshot/script.c.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/types.h>

#if defined(__x86_64__)
#include "x86-64.h"
#elif defined(__aarch64__)
#include "arm64.h"
#else
#error "the supervisor needs x86-64 or arm64"
#endif
