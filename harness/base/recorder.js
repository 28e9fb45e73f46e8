/**
 * Maximum delay before an event is written, ms. Writing on every turn of the event loop would cost as much as the
 * operation itself.
 */
const FLUSH_MS = 4;
export class Recorder {
    options;
    index = 0;
    lastTime = 0;
    flushing = false;
    constructor(options) {
        this.options = options;
    }
    /**
     * Records an event and takes ownership of the object. Times never decrease: a delayed completion gets the later time.
     */
    record(event) {
        const { clock, log, onEvent } = this.options;
        const time = Math.max(event.time ?? clock.now(), this.lastTime);
        const own = event;
        own.index = this.index++;
        own.time = time;
        const placed = event;
        this.lastTime = time;
        log.append(placed);
        onEvent(placed);
        if (!this.flushing) {
            this.flushing = true;
            setTimeout(this.flush, FLUSH_MS);
        }
        return placed;
    }
    /** Records a step of a fault episode. */
    recordFault(name, type, value, error) {
        return this.record({
            process: 'nemesis',
            type,
            f: name,
            value,
            ...(error === undefined ? {} : { error }),
        });
    }
    recordObservation(value) {
        return this.record({ process: 'nemesis', type: 'info', f: 'observe', value });
    }
    /** Writes all remaining events. No event may follow. */
    close() {
        this.flush();
        this.options.log.close();
    }
    flush = () => {
        this.flushing = false;
        try {
            this.options.log.flush();
        }
        catch (error) {
            this.options.onWriteError(error);
        }
    };
}
