/**
 * The header that the shim (`asm/*.s`) reads: two slots with the shifts of the process's clocks, and a counter that
 * selects the active slot. `shiftTime` repeats the shim's arithmetic, so that a process's clock can be read from
 * outside.
 */

/** How one kind of clock is shifted. Times are in ns, and the rate is in units of 2^-32. All zeros mean no shift. */
export interface ClockShift {
  /** The true time at which rate and strobe begin. */
  readonly t0: bigint
  readonly offset: bigint
  readonly rate: bigint
  /** Half the strobe's cycle: the amplitude is added for this long, then left out for as long. 0 means no strobe. */
  readonly half: bigint
  readonly amplitude: bigint
}

/** The shifts of a process's wall clocks and of its monotonic clocks. */
export interface ClockShifts {
  readonly wall: ClockShift
  readonly monotonic: ClockShift
}

export const noShift: ClockShift = { t0: 0n, offset: 0n, rate: 0n, half: 0n, amplitude: 0n }
export const noShifts: ClockShifts = { wall: noShift, monotonic: noShift }

const RECORD_BYTES = 48
const SLOTS_AT = 16
/** The size of the header: a counter, a magic string, and two slots of two records each. */
export const HEADER_BYTES = SLOTS_AT + 4 * RECORD_BYTES

/** Encodes a header with the shifts `now` in the active slot (`counter & 1`), and `before` in the other slot. */
export const encodeHeader = (counter: number, now: ClockShifts, before: ClockShifts): Buffer => {
  const header = Buffer.alloc(HEADER_BYTES)
  header[0] = counter & 0xff
  header.write('schism01', 8, 'latin1')
  const write = (slot: number, { wall, monotonic }: ClockShifts): void => {
    encodeShift(header, SLOTS_AT + 2 * slot * RECORD_BYTES, wall)
    encodeShift(header, SLOTS_AT + (2 * slot + 1) * RECORD_BYTES, monotonic)
  }
  write(counter & 1, now)
  write((counter & 1) ^ 1, before)
  return header
}

const encodeShift = (header: Buffer, at: number, shift: ClockShift): void => {
  const { t0, offset, rate, half, amplitude } = shift
  const isActive = offset !== 0n || rate !== 0n || half !== 0n
  const values = [t0, offset, rate, half, amplitude, isActive ? 1n : 0n]
  values.forEach((value, n) => {
    header.writeBigInt64LE(value, at + 8 * n)
  })
}

export const decodeHeader = (header: Buffer): ClockShifts => {
  const slot = SLOTS_AT + (header[0]! & 1) * 2 * RECORD_BYTES
  return { wall: decodeShift(header, slot), monotonic: decodeShift(header, slot + RECORD_BYTES) }
}

const decodeShift = (header: Buffer, at: number): ClockShift => {
  const [t0, offset, rate, half, amplitude] = [0, 1, 2, 3, 4].map((n) => header.readBigInt64LE(at + 8 * n))
  return { t0: t0!, offset: offset!, rate: rate!, half: half!, amplitude: amplitude! }
}

/** Computes what a shifted clock shows at the true time `t`. Both are in ns. */
export const shiftTime = (t: bigint, { t0, offset, rate, half, amplitude }: ClockShift): bigint => {
  const age = t - t0
  const strobe = half !== 0n && (age / half) % 2n === 0n ? amplitude : 0n
  const time = t + offset + ((age * rate) >> 32n) + strobe
  return time < 0n ? 0n : time
}
