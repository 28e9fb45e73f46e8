/**
 * The processor-specific parts of the vDSO patch: the functions that read the time, the jump that overwrites their
 * first bytes, and the relocation of those bytes into a trampoline, so that the original function can still be called.
 * If an instruction cannot be relocated, the shim makes the system call instead, which takes about 300 ns longer.
 */
import * as arm64Code from './arm64.ts'
import { arm64, type Shim, x64 } from './shims.ts'
import * as x64Code from './x64.ts'

export interface Architecture {
  readonly shim: Shim
  /** Maps each vDSO function to the shim label that replaces it. */
  readonly entries: Readonly<Record<string, string>>
  /** The name of the vDSO function that the shim calls to get the true time. */
  readonly real: string
  /** Encodes a jump from address `from` to address `to`. `old` holds the bytes that the jump will overwrite. */
  encodeJump(from: number, to: number, old: Buffer): Buffer
  /**
   * Builds a trampoline for address `at`, which behaves like the unpatched function at `from`. `old` holds that
   * function's first bytes. Returns undefined if they cannot be relocated.
   */
  buildTrampoline(from: number, at: number, old: Buffer): Buffer | undefined
  /** The fallback for `buildTrampoline`: code that makes the clock_gettime system call. */
  readonly systemCall: Buffer
}

/**
 * How many bytes of a function to read: enough for the longest jump and for the last instruction that it overwrites.
 */
export const ENTRY_BYTES = 24

/** Keyed by the `e_machine` field of the ELF header. */
export const architectures: Readonly<Record<number, Architecture>> = {
  62: {
    ...x64Code,
    shim: x64,
    entries: {
      __vdso_clock_gettime: 'clock_gettime',
      __vdso_gettimeofday: 'gettimeofday',
      __vdso_time: 'time',
    },
    real: '__vdso_clock_gettime',
    // mov $228, %eax; syscall; ret
    systemCall: Buffer.from('b8e40000000f05c3', 'hex'),
  },
  183: {
    ...arm64Code,
    shim: arm64,
    entries: {
      __kernel_clock_gettime: 'clock_gettime',
      __kernel_gettimeofday: 'gettimeofday',
    },
    real: '__kernel_clock_gettime',
    // mov x8, #113; svc #0; ret
    systemCall: Buffer.from('280e80d2010000d4c0035fd6', 'hex'),
  },
}
