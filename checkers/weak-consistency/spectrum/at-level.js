import casRegister from '../../models/cas-register.ts';
import { limitPolls } from '../../strong-consistency/sequential/decide-sequential.ts';
import { levels, listStrongerLevels, listWeakerLevels } from './levels.ts';
/** Limits the time spent on each fallback level, counted in polls of the limits. This is about ten seconds. */
const MAX_POLLS = 1000;
export const atLevel = (name, check, model = casRegister) => Object.assign((history, limits) => {
    const verdict = check(history, limits);
    if (verdict.valid !== 'unknown' || verdict.code === 'vacuous')
        return verdict;
    return inferFromOtherLevels(name, model, history, limits) ?? verdict;
}, check);
/**
 * Infers a verdict from the other levels: invalid if a weaker level is violated, valid if a stronger level holds. The
 * weakest levels are tried first, because they are cheapest.
 */
const inferFromOtherLevels = (name, model, history, limits) => {
    const judge = ({ plugin }) => {
        const checker = plugin.against(model);
        return typeof checker === 'string' ? undefined : checker(history, limitPolls(limits, MAX_POLLS));
    };
    const level = levels.find((one) => one.name === name);
    const weakerOnes = level === undefined ? [] : listWeakerLevels(level);
    for (const weaker of weakerOnes.toReversed()) {
        const verdict = judge(weaker);
        if (verdict?.valid !== false)
            continue;
        const [first, ...rest] = verdict.anomalies.map((anomaly) => ({
            ...anomaly,
            summary: `not even ${weaker.name}: ${anomaly.summary}`,
        }));
        return { ...verdict, anomalies: [first, ...rest] };
    }
    // For a level outside the hierarchy, such as bounded staleness, try only linearizability, which implies every level.
    for (const stronger of level === undefined ? levels.slice(0, 1) : listStrongerLevels(level)) {
        const verdict = judge(stronger);
        if (verdict?.valid === true)
            return { valid: true, stats: { impliedBy: stronger.name } };
    }
    return undefined;
};
