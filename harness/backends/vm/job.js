/**
 * Encodes the plan of a run as the bytes that the guest reads. Any byte can change the guest's timing, so the encoding is
 * canonical.
 */
import { MAX_DELAY_US } from '../../../results/machine.ts';
import { random } from '../../base/random.ts';
import { findJudgedPromise } from '../../judge/promise.ts';
/** The upper bounds of the timing noise, in µs. They are large enough to reorder messages, and too small to cause timeouts. */
const MAX_NOISE = { waitUs: 20000, delayUs: MAX_DELAY_US, pauseUs: 4000 };
/**
 * Returns the run's timing noise. Reuses the recorded noise if the seed and nodes are unchanged, or else derives it from the
 * seed.
 */
export const chooseDisturbance = ({ machine, seed, members }) => {
    const namesOf = (nodes) => nodes
        .map(({ name }) => name)
        .toSorted()
        .join();
    const recorded = machine?.disturbance;
    if (recorded?.seed === seed && namesOf(recorded.nodes) === namesOf(members))
        return recorded;
    const chance = random(seed).fork('disturbance');
    const sample = (max, power = 2) => Math.round(max * chance.float() ** power);
    // Half of the links stay below 0.3 ms, and one in five is above 5 ms. disturb.pl draws the delays of a branch in the same way.
    const nodes = chance.shuffle(members).map(({ name }) => ({
        name,
        waitUs: sample(MAX_NOISE.waitUs),
        delayUs: sample(MAX_NOISE.delayUs, 6),
    }));
    return { seed, nodes, pauseUs: sample(MAX_NOISE.pauseUs) };
};
/** The fields of a run that affect its execution. The guest gets only these, so the others cannot change its timing. */
const EXECUTED_FIELDS = [
    'system',
    'options',
    'workload',
    'seed',
    'timeLimitS',
    'rate',
    'concurrency',
    'placement',
    'operationTimeoutMs',
    'lenientFaults',
    'recoveryTimeoutMs',
];
export const encodeJob = (record, disturbance) => {
    const { system: _, ...schedule } = record.schedule;
    const run = {
        ...Object.fromEntries(EXECUTED_FIELDS.map((name) => [name, record[name]])),
        schedule,
        claim: { model: findJudgedPromise(record.claim) },
    };
    const bytes = Buffer.from(JSON.stringify({ run, disturbance }, sortKeys));
    return Buffer.concat([new Uint8Array(Int32Array.of(bytes.length).buffer), bytes]);
};
const sortKeys = (_, value) => typeof value !== 'object' || value === null || Array.isArray(value)
    ? value
    : Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
export const encodeRequests = ({ stopEvent, stopNs, branch, }) => {
    const never = Number.MAX_SAFE_INTEGER;
    const numbers = [
        stopEvent ?? 2 ** 30 - 1,
        stopNs ?? never,
        branch?.atNs ?? never,
        branch?.seed ?? 1,
    ];
    return BigInt64Array.from(numbers, (number) => BigInt(Math.round(number)));
};
