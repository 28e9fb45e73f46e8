import { encodeHeader, noShift } from './header.ts';
export const noSkews = { changes: 0, now: [], before: [] };
/** Replaces the skew of a kind; undefined removes it. */
export const replaceSkew = ({ changes, now }, kind, next) => ({
    changes: changes + 1,
    now: [...now.filter(({ skew }) => skew.kind !== kind), ...(next === undefined ? [] : [next])],
    before: now,
});
/** Whether any of a node's skews applies to a process of this name. */
export const isSkewed = ({ now }, process) => now.some((skew) => appliesTo(skew, process));
/** The header that a process of this name gets. */
export const buildHeader = ({ changes, now, before }, process) => encodeHeader(changes, computeShifts(now, process), computeShifts(before, process));
/** Whether every process of the node gets the same header. */
export const isUniform = ({ now, before }) => [...now, ...before].every(({ scope }) => scope.process === undefined);
const appliesTo = ({ scope }, process) => scope.process === undefined || scope.process.slice(0, 15) === process;
const computeShifts = (skews, process) => {
    const applicable = skews.filter((skew) => appliesTo(skew, process));
    return {
        wall: sumSkews(applicable, 'wall'),
        monotonic: sumSkews(applicable.filter(({ scope }) => scope.monotonic), 'monotonic'),
    };
};
/** Adds up a node's skews into one shift of the given clock. */
export const sumSkews = (skews, clock) => {
    const strobe = skews.find(({ skew }) => skew.kind === 'strobe');
    const drift = skews.find(({ skew }) => skew.kind === 'drift');
    const t0 = (strobe ?? drift)?.since[clock] ?? 0n;
    let shift = { ...noShift, t0 };
    for (const { skew, since } of skews) {
        if (skew.kind === 'jump')
            shift = { ...shift, offset: shift.offset + nanos(skew.ms) };
        if (skew.kind === 'strobe')
            shift = { ...shift, half: nanos(skew.periodMs), amplitude: nanos(skew.ms) };
        if (skew.kind === 'drift') {
            const rate = BigInt(Math.round((skew.ppm / 1e6) * 2 ** 32));
            const gained = ((t0 - since[clock]) * rate) >> 32n;
            shift = { ...shift, rate, offset: shift.offset + gained };
        }
    }
    return shift;
};
const nanos = (ms) => BigInt(Math.round(ms * 1e6));
