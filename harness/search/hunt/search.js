/**
 * The search loop that hunts and campaigns share: a chooser plans runs, the executor runs several at a time, and the results
 * are counted until the time or run budget is used up.
 */
import { hasReason, INTERRUPTION } from '../../../results/outcome.ts';
import { pluralize } from '../../../results/report/text.ts';
import { monotonicMs } from '../../base/clock.ts';
import { runConcurrently } from '../../base/promises.ts';
import { describeResult, describeRun, makeSearchJob, } from '../../executor/executor.ts';
import { OutcomeTally } from '../../judge/conclusions.ts';
import { backends } from '../../run/backends.ts';
/** The search stops after this many errors in a row, because the next run would probably fail too. */
const MAX_ERRORS = 3;
/** Each run draws only some of the named faults. After this many runs, every one of them must have taken effect. */
const RUNS_FOR_ALL_FAULTS = 50;
export class Search {
    options;
    /** Counts the outcomes of all runs, including repetitions of findings. */
    tally = new OutcomeTally();
    begunMs = monotonicMs();
    effectiveFaults = new Set();
    started = 0;
    errors = 0;
    isStopped = false;
    constructor(options) {
        this.options = options;
    }
    get tookMs() {
        return monotonicMs() - this.begunMs;
    }
    get leftMs() {
        return this.options.budgetMs - this.tookMs;
    }
    /** Executes the chooser's runs until the budget is used up. Errors from `chooser` and `other` propagate. */
    async run(chooser, other) {
        const { executor, cluster, maxRuns, signal } = this.options;
        await runConcurrently(() => executor.backlog(cluster) + (other?.countWaiting() ?? 0), () => {
            if (this.isStopped || this.leftMs <= 0 || signal.aborted)
                return undefined;
            const hasRunsLeft = this.started < maxRuns;
            return other?.start(hasRunsLeft) ?? (hasRunsLeft ? this.runNext(chooser) : undefined);
        });
    }
    /** Starts no more runs. */
    stop() {
        this.isStopped = true;
    }
    /** Executes one run and counts its outcome. Undefined if it did not take place, or was interrupted without a violation. */
    async execute(run) {
        const { executor, printLine, signal } = this.options;
        const isSlow = !backends[run.cluster].isInMemory;
        const name = `seed ${run.seed}`;
        if (isSlow)
            printLine(`${name}: ${describeRun(run)}`);
        const result = await executor.run(makeSearchJob(run), signal);
        const { verdict } = result;
        if (verdict.outcome === 'interrupted' || hasReason(verdict, 'not-run'))
            return undefined;
        this.tally.add(verdict, name);
        for (const fault of Object.keys(result.activity?.faults ?? {}))
            this.effectiveFaults.add(fault);
        if (isSlow)
            printLine(`${name}: ${describeOutcome(result)}`);
        this.errors = verdict.outcome === 'error' ? this.errors + 1 : 0;
        if (this.errors === MAX_ERRORS) {
            printLine(`${MAX_ERRORS} runs in a row have failed; stopping`);
            this.stop();
        }
        return result;
    }
    /** Computes the outcome of the search. @param more additional reasons that make the outcome not valid */
    conclude(more, expect) {
        const interruption = this.options.signal.aborted ? [INTERRUPTION] : [];
        return this.tally.conclude([...interruption, ...more, ...this.findIdleFaults()], expect);
    }
    findIdleFaults() {
        const { runs, counts } = this.tally;
        const idle = this.options.hunt?.faults?.filter((name) => !this.effectiveFaults.has(name)) ?? [];
        if (idle.length === 0 || counts.valid === 0 || counts.violation > 0)
            return [];
        if (this.effectiveFaults.size > 0 && runs < RUNS_FOR_ALL_FAULTS)
            return [];
        const message = `${idle.join(', ')} took effect in none of ${pluralize(runs, 'run')}; try more runs, longer runs or more nodes`;
        return [{ code: 'fault-without-effect', message }];
    }
    async runNext(chooser) {
        this.started++;
        const run = chooser.next();
        const result = await this.execute(run);
        if (result !== undefined)
            await chooser.learn(run, result);
    }
}
const describeOutcome = (result) => {
    const { outcome, anomalies } = result.verdict;
    const why = outcome === 'valid' ? '' : ` (${anomalies[0]?.type ?? describeResult(result)})`;
    return `${outcome}${why} after ${Math.round(result.tookMs / 1000)} s`;
};
/** Formats outcome counts, such as `7 valid, 1 violation, 0 unknown, 0 errors`. */
export const describeOutcomes = (counts) => `${counts.valid} valid, ${pluralize(counts.violation, 'violation')}, ${counts.unknown} unknown, ${pluralize(counts.error, 'error')}`;
