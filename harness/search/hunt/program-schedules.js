import { generateSchedule, hasPossiblePlan, } from '../../run/schedule/generate.ts';
import { roundSeconds } from '../../run/schedule/times.ts';
/** The durations below apply to runs of at least this length, s. Shorter runs scale them down. */
const RUN_S = 20;
const FAULT_S = { from: 3, to: 10 };
const PAUSE_S = { from: 0.2, to: 2 };
const scale = ({ from, to }, timeLimitS) => {
    const factor = Math.min(1, timeLimitS / RUN_S);
    return { from: factor * from, to: factor * to };
};
/** Returns the range of fault lengths for a Maelstrom program, s. */
export const scaleProgramFaultDurations = (timeLimitS) => scale(FAULT_S, timeLimitS);
/**
 * Generates a schedule for a Maelstrom program. Returns undefined if this run should use a general schedule
 * (`schedules.ts`).
 */
export const generateProgramSchedule = (request) => {
    const { topology, random } = request;
    const [best] = [...request.faults]
        .filter(([, fault]) => fault.acts === 'links' && hasPossiblePlan(fault, topology))
        .toSorted(([, a], [, b]) => (b.weight ?? 1) - (a.weight ?? 1));
    const draw = random.pick([undefined, generateSchedule, drawSeries, drawSeries]);
    return best && draw?.({ ...request, faults: new Map([best]) });
};
/** Long episodes with short pauses. schism does not know the leader of a program, so it takes several tries to isolate it. */
const drawSeries = ({ faults, topology, timeLimitS, random }) => {
    const [name, fault] = [...faults][0];
    const draw = (span) => {
        const { from, to } = scale(span, timeLimitS);
        return roundSeconds(from + random.float() * (to - from));
    };
    const episodes = [];
    for (let at = draw(PAUSE_S); at + scaleProgramFaultDurations(timeLimitS).from <= timeLimitS;) {
        const length = Math.min(draw(FAULT_S), roundSeconds(timeLimitS - at));
        // The first plan of a fault is its most severe one.
        const plan = fault.plan(topology, random.fork(`plan ${episodes.length}`), 0);
        episodes.push({ at, for: length, fault: name, plan });
        at = roundSeconds(at + length + draw(PAUSE_S));
    }
    return { episodes };
};
