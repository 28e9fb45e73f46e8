const DEFAULT_MAX_DESCRIBED = 10;
export class AnomalyTally {
    shown;
    anomalies = [];
    counts = new Map();
    /** @param shown how many anomalies of each type get a description; the rest are only counted */
    constructor(shown = DEFAULT_MAX_DESCRIBED) {
        this.shown = shown;
    }
    add(type, describe) {
        if (this.wants(type))
            this.anomalies.push({ type, ...describe() });
        this.counts.set(type, this.of(type) + 1);
    }
    /** Whether the next anomaly of a type will be described. */
    wants(type) {
        return this.of(type) < this.shown;
    }
    of(type) {
        return this.counts.get(type) ?? 0;
    }
    /** The count of each type, in order of discovery. */
    get found() {
        return this.counts;
    }
}
