import { findObservations, readEpisodes } from '../../checkers/shared/fault-events.ts';
import { tally } from '../../results/tally.ts';
/** Costs O(events × episodes + log lines). */
export const measureReactions = (history, lines) => {
    const leaders = findObservations(history, 'primaries');
    const successes = [...history].flatMap(({ process, type, time }) => process !== 'nemesis' && type === 'ok' ? [time] : []);
    const failoversS = readEpisodes(history).flatMap((episode) => {
        if (episode.installedAt === undefined || episode.healedAt === undefined)
            return [];
        const ns = leaders.length > 0 ? measureElection(episode, leaders) : measureOutage(episode, successes);
        return ns === undefined ? [] : [ns / 1e9];
    });
    return { failoversS, phrases: countPhrases(history, lines) };
};
/** When the fault was in place, ns. `installedAt` is later, because it includes the time for collecting evidence. */
const findStart = ({ requestedAt, installMs = 0 }) => requestedAt + installMs * 1e6;
/** The time from a fault on the leader until another node leads, ns. */
const measureElection = (episode, leaders) => {
    const start = findStart(episode);
    const before = leaders.findLast(({ time }) => time <= episode.requestedAt)?.primaries ?? [];
    if (!before.some((name) => episode.targets.includes(name)))
        return undefined;
    const change = leaders.find(({ time, primaries }) => time > start && primaries.some((name) => !before.includes(name)));
    return change && change.time < episode.healedAt ? change.time - start : undefined;
};
/** Shorter gaps between successful operations occur without a failover, ns. */
const MIN_OUTAGE_NS = 1e9;
/**
 * For a system that does not report its leader: the longest time without a successful operation that ended before the heal,
 * ns. Clients may wait for a timeout before they try again, so this can be longer than the election.
 */
const measureOutage = (episode, successes) => {
    const start = findStart(episode);
    // `healedAt` includes the time for collecting evidence, in which the heal itself may end the outage.
    const end = episode.healedAt - MIN_OUTAGE_NS;
    const during = successes.filter((time) => time > start && time < end);
    const longest = during.reduce((most, time, place) => Math.max(most, time - (during[place - 1] ?? start)), 0);
    return longest >= MIN_OUTAGE_NS ? longest : undefined;
};
/** Limits the size of the result if a system logs ever new words. */
const MAX_PHRASES = 200;
const countPhrases = (history, lines) => {
    const phases = findObservations(history, 'phase');
    const from = phases.find(({ phase }) => phase === 'main')?.time ?? 0;
    const to = phases.find(({ phase }) => phase === 'recovery')?.time ?? Number.POSITIVE_INFINITY;
    const phrases = lines.flatMap(({ at = -1, text }) => at > from && at < to ? findPhrase(text) : []);
    return Object.fromEntries([...tally(phrases)].slice(0, MAX_PHRASES));
};
/** The longest series of two to six plain words in a line. Unlike times, names and numbers, it recurs in other runs. */
const findPhrase = (text) => (text.match(/\b[a-z]{2,20}(?: [a-z]{2,20}){1,5}\b/gi) ?? [])
    .toSorted((a, b) => b.length - a.length)
    .slice(0, 1);
