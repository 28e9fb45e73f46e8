/**
 * The outcome of a run, a check or a whole command, and its exit code. Every command ends with a list of conclusions, and
 * only `exitCodeOf` turns them into a number. Reason codes are for programs; messages are for people.
 */
import { unknownCodes } from '../checkers/core/checker.ts';
/** All outcomes, worst first. A violation ranks worst, so that a later error or interrupt cannot hide it. */
export const outcomes = ['violation', 'interrupted', 'error', 'unknown', 'valid'];
/** Reasons why there is no verdict. Checkers use the codes in `unknownCodes`. */
const noVerdictCodes = [
    ...unknownCodes,
    /** A checker could not decide, and gave no code. */
    'undecided',
    'out-of-time',
    'out-of-memory',
    /** The operations fit two models, and only one of them finds a violation. */
    'ambiguous-model',
    /** The history has fewer events than when its run was judged. */
    'history-shortened',
    /** The run is still in progress, was killed, or did not start because time ran out. */
    'not-run',
    /** A violation was expected, and no run showed it. */
    'not-reproduced',
    /** The backend cannot run the system, for example because a thread spins on virtual time. */
    'unsupported',
    /** Too few runs of a search have a verdict. */
    'too-few-verdicts',
];
/** Failures of the machine, the container engine or a fault. They say nothing about the tested system. */
const infrastructureCodes = [
    'infrastructure',
    /** An image or a commit does not build. */
    'build-failed',
    /** An image cannot be pulled. */
    'pull-failed',
    /** The cluster never became ready. */
    'not-ready',
    /** A fault could not be injected, or had no effect. */
    'fault-failed',
    'fault-not-healed',
    'disk-full',
    /** The run did not end in time. */
    'run-timeout',
    /** The process of the run died. */
    'run-lost',
];
const usageCodes = ['usage', 'malformed-input'];
export const reasonCodes = [
    ...noVerdictCodes,
    ...infrastructureCodes,
    ...usageCodes,
    'bug',
    'interrupted',
];
export const VALID = { outcome: 'valid', reasons: [] };
export const VIOLATION = { outcome: 'violation', reasons: [] };
export const INTERRUPTION = { code: 'interrupted', message: 'interrupted' };
const isOneOf = (codes, { code }) => codes.includes(code);
/** Whether the same run might succeed on a second attempt. Only such runs are retried. */
export const isInfrastructureFailure = (reason) => isOneOf(infrastructureCodes, reason);
export const outcomeOfReason = (reason) => {
    if (reason.code === 'interrupted')
        return 'interrupted';
    return isOneOf(noVerdictCodes, reason) ? 'unknown' : 'error';
};
const rank = (outcome) => outcomes.indexOf(outcome);
/**
 * Derives the outcome from the worst reason, and sorts the reasons worst first. Without reasons, the outcome is valid.
 * @example conclude([{ code: 'out-of-time', message: '…' }]).outcome // 'unknown'
 */
export const conclude = (reasons, hasViolation = false) => {
    const sorted = reasons.toSorted((a, b) => rank(outcomeOfReason(a)) - rank(outcomeOfReason(b)));
    if (hasViolation)
        return { outcome: 'violation', reasons: sorted };
    return { outcome: sorted[0] ? outcomeOfReason(sorted[0]) : 'valid', reasons: sorted };
};
/** Builds a conclusion from a single reason. */
export const concludeWith = (code, message) => conclude([{ code, message }]);
/** The reasons that are errors, as opposed to limits of a checker. */
export const listErrorReasons = ({ reasons }) => reasons.filter((reason) => outcomeOfReason(reason) === 'error');
export const hasReason = ({ reasons }, code) => reasons.some((reason) => reason.code === code);
export const exitCodes = {
    valid: 0,
    violation: 1,
    unknown: 2,
    infrastructure: 253,
    usage: 254,
    bug: 255,
    interrupted: 130,
};
/**
 * The exit code of the worst conclusion. An empty list is unknown, because nothing was judged.
 * @example exitCodeOf([VALID, concludeWith('not-ready', 'n1 never answered')]) // 253
 */
export const exitCodeOf = (conclusions) => {
    const worst = outcomes.find((outcome) => conclusions.some((one) => one.outcome === outcome));
    if (worst !== 'error')
        return exitCodes[worst ?? 'unknown'];
    const reasons = conclusions.flatMap((one) => (one.outcome === 'error' ? one.reasons : []));
    if (reasons.some(({ code }) => code === 'bug'))
        return exitCodes.bug;
    const isUsage = reasons.some((reason) => isOneOf(usageCodes, reason));
    return isUsage ? exitCodes.usage : exitCodes.infrastructure;
};
