import { nameEpisode, readEpisodes, readSkippedEpisodes, readUnnoticedEpisodes, } from '../shared/fault-events.ts';
import { pluralize } from '../shared/format.ts';
export const createFaultEffectChecker = ({ planned, isLenient, mustBeNoticed }) => (history) => {
    const episodes = readEpisodes(history);
    const held = episodes.filter(tookEffect);
    const unnoticed = mustBeNoticed ? findUnnoticed(held, history) : [];
    const effective = held.length - unnoticed.length;
    const stats = { planned, effective };
    if (effective >= planned)
        return { valid: true, stats };
    const count = `${effective} of ${pluralize(planned, 'planned fault')} took effect`;
    if (isLenient && effective > 0)
        return { valid: true, stats };
    const code = unnoticed.length > 0 ? 'fault-unnoticed' : 'fault-without-effect';
    const reason = `${count}: ${unnoticed[0] ?? explainMissing(episodes, history)}`;
    return { valid: 'unknown', code, reason, stats };
};
/**
 * Returns a warning for each episode of a fault that the system never noticed. One noticed episode per fault is enough,
 * because some links carry no traffic by design, such as a link between two replicas of one primary.
 */
const findUnnoticed = (episodes, history) => {
    const warnings = readUnnoticedEpisodes(history);
    const noticed = new Set(episodes.filter(({ episode }) => !warnings.has(episode)).map(({ fault }) => fault));
    return episodes.flatMap(({ fault, episode }) => noticed.has(fault) ? [] : [String(warnings.get(episode))]);
};
const tookEffect = ({ installedAt, evidence }) => installedAt !== undefined && evidence?.held === true && evidence.changesNothing !== true;
/** Explains why the first ineffective or missing episode did not take effect. */
const explainMissing = (episodes, history) => {
    const ineffective = episodes.find((episode) => !tookEffect(episode));
    if (ineffective !== undefined) {
        const why = ineffective.evidence?.summary ?? 'the run ended during its injection';
        return `${nameEpisode(ineffective)} had no effect: ${why}`;
    }
    const [skipped] = readSkippedEpisodes(history);
    return skipped === undefined
        ? 'the run ended before the others'
        : `${nameEpisode(skipped)} was not injected: ${skipped.reason}`;
};
