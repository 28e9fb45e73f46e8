import { readEpisodes, readObservations, readUnnoticedEpisodes, } from '../../checkers/shared/fault-events.ts';
import { readRunEvents } from '../../results/report/run-events.ts';
import { tally } from '../../results/tally.ts';
/** Summarizes the operations, faults and leader changes of a run. Costs O(events + episodes²). */
export const measureActivity = ({ run, verdict, assertions = [] }, history, situations) => {
    const installed = readEpisodes(history).filter(({ installedAt }) => installedAt !== undefined);
    // In containers, episodes that the system cannot have noticed are left out, such as a partition of idle links.
    const unnoticed = run.cluster === 'docker' ? readUnnoticedEpisodes(history) : new Map();
    const noticed = installed.filter(({ episode }) => !unnoticed.has(episode));
    const { leaders, leaderChanges } = readRunEvents(history);
    return {
        operations: [...history.operations()].length,
        faults: Object.fromEntries(tally(noticed.map(({ fault }) => fault))),
        together: Object.fromEntries(tally(listOverlaps(installed))),
        ...(leaders.length > 0 && { leaderChanges: leaderChanges.length }),
        situations,
        ...(assertions.length > 0 && { assertions }),
        calls: verdict.valid === false ? listCalls(run, history) : [],
        ...(verdict.valid === false && { episodeTimes: listEpisodeTimes(history) }),
    };
};
/** Lists the pairs of faults that were active at the same time. */
const listOverlaps = (installed) => installed.flatMap((one, place) => installed
    .slice(place + 1)
    .filter((other) => isDuring(one.installedAt, other) || isDuring(other.installedAt, one))
    .map((other) => [one.fault, other.fault].toSorted().join('+')));
const isDuring = (time, { installedAt, healedAt }) => time >= installedAt && time < (healedAt ?? Number.POSITIVE_INFINITY);
const findStartOf = (history, phase) => readObservations(history).find((one) => one.kind === 'phase' && one.phase === phase)?.time;
const listEpisodeTimes = (history) => {
    const begun = findStartOf(history, 'main') ?? 0;
    const starts = new Map();
    return [...history.nemesis()].flatMap(({ time, value }) => {
        const { phase, episode } = (value ?? {});
        const at = (time - begun) / 1e9;
        if (phase === 'inject')
            starts.set(episode, at);
        const from = starts.get(episode);
        return phase === 'heal' && from !== undefined ? [{ episode, from, to: at }] : [];
    });
};
const listCalls = ({ concurrency }, history) => {
    const begun = findStartOf(history, 'main') ?? 0;
    const over = findStartOf(history, 'recovery') ?? Number.POSITIVE_INFINITY;
    return [...history.operations()]
        .map(({ invoke }) => invoke)
        .filter(({ time }) => time >= begun && time < over)
        .map(({ index, time, process, f, key, value }) => ({
        index,
        at: (time - begun) / 1e9,
        thread: process % concurrency,
        f,
        ...(key === undefined ? {} : { key: key }),
        value: value,
    }));
};
