/**
 * Live progress on standard error; standard output contains only results. A terminal shows events above one status line
 * that is updated in place. Elsewhere (CI, a pipe) events and a status every ten seconds are plain lines.
 */
import chalk from 'chalk';
import { monotonicMs } from '../base/clock.ts';
import { writeUnguarded } from '../base/output-guard.ts';
const STATUS_MS = { terminal: 250, plain: 10000 };
export class Progress {
    quiet;
    terminal = process.stderr.isTTY === true;
    begun = monotonicMs();
    counts = { ok: 0, fail: 0, info: 0 };
    active = new Set();
    primaries = [];
    phase = '';
    timer;
    constructor(quiet) {
        this.quiet = quiet;
    }
    /** Prints nothing from now on. */
    mute() {
        this.stop();
        this.quiet = 'quiet';
    }
    /** Prints one line. */
    printLine(text) {
        if (this.quiet === 'quiet')
            return;
        const at = chalk.dim(`${((monotonicMs() - this.begun) / 1000).toFixed(1).padStart(6)} s`);
        this.eraseStatus();
        process.stderr.write(`${at}  ${text}\n`);
    }
    /** Shows the status of a run until `stop`. */
    start() {
        this.counts = { ok: 0, fail: 0, info: 0 };
        this.active.clear();
        this.primaries = [];
        this.phase = '';
        if (this.quiet === 'quiet')
            return;
        const every = this.terminal ? STATUS_MS.terminal : STATUS_MS.plain;
        this.timer = setInterval(() => this.printStatus(), every);
        this.timer.unref();
    }
    stop() {
        clearInterval(this.timer);
        if (this.quiet === 'loud')
            this.eraseStatus();
    }
    eraseStatus() {
        if (this.terminal)
            writeUnguarded(process.stderr, '\r\u001b[2K');
    }
    /** Updates the status with an event of the history. */
    handleEvent(event) {
        if (event.process === 'nemesis')
            this.handleNemesisEvent(event);
        else if (event.type !== 'invoke')
            this.counts[event.type]++;
    }
    handleNemesisEvent({ f, value, error }) {
        if (f === 'observe')
            this.handleObservation(value);
        else
            this.printFault(f, value, error);
    }
    printFault(f, record, error) {
        if (record.phase === 'injected') {
            this.active.add(f);
            this.printLine(error === undefined
                ? `${chalk.yellow(f)} on ${record.targets.join(', ')} in ${record.installMs} ms: ${record.evidence.summary}`
                : `${chalk.red(f)} ${error}: ${record.evidence.summary}`);
        }
        if (record.phase === 'healed') {
            this.active.delete(f);
            this.printLine(error === undefined
                ? `${chalk.green(f)} healed in ${record.healMs} ms: ${record.evidence.summary}`
                : `${chalk.red(f)} was not healed: ${record.evidence.summary}`);
        }
    }
    handleObservation(value) {
        if (value.kind === 'primaries') {
            this.primaries = value.primaries;
            this.printLine(`leader: ${value.primaries.join(', ') || 'none'}`);
        }
        if (value.kind === 'phase') {
            this.phase = value.phase;
            this.printLine(chalk.bold(value.phase));
        }
        if (value.kind === 'recovered')
            this.printLine(`recovered after ${value.afterMs} ms`);
        if (value.kind === 'exit')
            this.printLine(chalk.red(`${value.node} ended by itself`));
        if (value.kind === 'warning')
            this.printLine(chalk.yellow(value.message));
    }
    printStatus() {
        const { ok, fail, info } = this.counts;
        const faults = this.active.size === 0 ? '' : `  ${chalk.yellow([...this.active].join(', '))}`;
        const leads = this.primaries.length === 0 ? '' : `  leader: ${this.primaries.join(', ')}`;
        const text = `${this.phase || 'set-up'}  ${ok} ok  ${fail} fail  ${info} info${faults}${leads}`;
        if (!this.terminal) {
            this.printLine(text);
            return;
        }
        const seconds = ((monotonicMs() - this.begun) / 1000).toFixed(0);
        this.eraseStatus();
        process.stderr.write(`${chalk.dim(`${seconds.padStart(4)} s`)}  ${text}`);
    }
}
