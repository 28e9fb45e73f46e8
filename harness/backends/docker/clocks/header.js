/**
 * The header that the shim (`asm/*.s`) reads: two slots with the shifts of the process's clocks, and a counter that selects
 * the active slot. `shiftTime` repeats the shim's arithmetic, so that a process's clock can be read from outside.
 */
export const noShift = { t0: 0n, offset: 0n, rate: 0n, half: 0n, amplitude: 0n };
export const noShifts = { wall: noShift, monotonic: noShift };
const RECORD_BYTES = 48;
const SLOTS_AT = 16;
/** The size of the header: a counter, a magic string, and two slots of two records each. */
export const HEADER_BYTES = SLOTS_AT + 4 * RECORD_BYTES;
/** Encodes a header with the shifts `now` in the active slot (`counter & 1`), and `before` in the other slot. */
export const encodeHeader = (counter, now, before) => {
    const header = Buffer.alloc(HEADER_BYTES);
    header[0] = counter & 0xff;
    header.write('schism01', 8, 'latin1');
    const write = (slot, { wall, monotonic }) => {
        encodeShift(header, SLOTS_AT + 2 * slot * RECORD_BYTES, wall);
        encodeShift(header, SLOTS_AT + (2 * slot + 1) * RECORD_BYTES, monotonic);
    };
    write(counter & 1, now);
    write((counter & 1) ^ 1, before);
    return header;
};
const encodeShift = (header, at, shift) => {
    const { t0, offset, rate, half, amplitude } = shift;
    const isActive = offset !== 0n || rate !== 0n || half !== 0n;
    const values = [t0, offset, rate, half, amplitude, isActive ? 1n : 0n];
    values.forEach((value, n) => {
        header.writeBigInt64LE(value, at + 8 * n);
    });
};
export const decodeHeader = (header) => {
    const slot = SLOTS_AT + (header[0] & 1) * 2 * RECORD_BYTES;
    return { wall: decodeShift(header, slot), monotonic: decodeShift(header, slot + RECORD_BYTES) };
};
const decodeShift = (header, at) => {
    const [t0, offset, rate, half, amplitude] = [0, 1, 2, 3, 4].map((n) => header.readBigInt64LE(at + 8 * n));
    return { t0: t0, offset: offset, rate: rate, half: half, amplitude: amplitude };
};
/** Computes what a shifted clock shows at the true time `t`. Both are in ns. */
export const shiftTime = (t, { t0, offset, rate, half, amplitude }) => {
    const age = t - t0;
    const strobe = half !== 0n && (age / half) % 2n === 0n ? amplitude : 0n;
    const time = t + offset + ((age * rate) >> 32n) + strobe;
    return time < 0n ? 0n : time;
};
