import { MIN_FAILED_ATTEMPTS } from '../../checkers/run/progress.ts';
import { milliseconds } from '../base/clock.ts';
import { isAnswered } from './answers.ts';
export class StallDetector {
    run;
    /** When the first operation after the last answer or fault began, ns. */
    since;
    failures = 0;
    listener = () => { };
    constructor(run) {
        this.run = run;
    }
    handleEvent(event) {
        const { process, type, f, time } = event;
        const { progress, concurrency } = this.run;
        if (progress === undefined || (process === 'nemesis' && f === 'observe'))
            return;
        if (process === 'nemesis' || isAnswered(event)) {
            this.since = undefined;
            this.failures = 0;
        }
        else if (type === 'invoke')
            this.since ??= time;
        // The threshold is raised by one failure per client, because each client may have had an older operation in flight.
        else if (++this.failures >= MIN_FAILED_ATTEMPTS + concurrency &&
            time - (this.since ?? time) > milliseconds(progress.withinMs))
            this.listener();
    }
    /** Returns a signal that aborts at the next failed operation that shows a stall. */
    watch() {
        const stalled = new AbortController();
        this.listener = () => stalled.abort();
        return stalled.signal;
    }
}
