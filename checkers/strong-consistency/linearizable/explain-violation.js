import { getObjectModel, show } from '../../core/model.ts';
import { NEVER } from '../../shared/part.ts';
import { OperationFormatter } from './operation-formatter.ts';
/**
 * A proof with more operations is only listed, because finding its stale read takes cubic time. Proofs get this long when
 * the limits cut minimization short, and the check would then be killed before it reports the violation.
 */
const MAX_EXPLAINED_OPERATIONS = 200;
/**
 * Returns the anomaly type and a one-sentence summary of a violation.
 * @param writtenElsewhere values that operations outside the proof may have written
 */
export const explainViolation = (history, proof, model, writtenElsewhere = new Set()) => {
    const explainer = new ViolationExplainer(history, proof, model, writtenElsewhere);
    const read = proof.ops.length <= MAX_EXPLAINED_OPERATIONS ? explainer.explainRead() : undefined;
    const { type, summary } = read ?? {
        type: 'nonlinearizable',
        summary: explainer.describeAll(),
    };
    return { type, summary: proof.key === undefined ? summary : `key ${proof.key}: ${summary}` };
};
class ViolationExplainer extends OperationFormatter {
    writtenElsewhere;
    /** For each operation, the value that it observed and the value that it installed. */
    observed;
    installed;
    initial;
    constructor(history, proof, model, writtenElsewhere) {
        super(history, proof, model);
        this.writtenElsewhere = writtenElsewhere;
        this.observed = proof.ops.map((op) => model.observed?.(op)?.value);
        this.installed = proof.ops.map((op) => model.installed?.(op)?.value);
        this.initial = model.stateKey(getObjectModel(model, proof.key).init);
    }
    /** Finds a read that is stale or returned a value that was never written. */
    explainRead() {
        const { ops, start, end } = this.proof;
        for (let read = ops.length - 1; read >= 0; read--) {
            const value = this.observed[read];
            if (value === undefined || end[read] === NEVER || this.writtenElsewhere.has(value))
                continue;
            const writers = this.writers(value);
            if (writers.length === 0 && value !== this.initial)
                return { type: 'nonlinearizable', summary: this.describeUnwritten(read, value) };
            const type = this.model.pure(ops[read]) ? 'stale-read' : 'nonlinearizable';
            for (let x = ops.length - 1; x >= 0; x--)
                if (this.showsOverwrite(x, value, start[read]))
                    return { type, summary: this.describeStale(read, x, value, writers) };
        }
        return undefined;
    }
    writers(value) {
        return this.installed.flatMap((written, op) => (written === value ? [op] : []));
    }
    /** Whether `x` shows that the value was overwritten before `start` and never written again. */
    showsOverwrite(x, value, start) {
        if (this.proof.end[x] >= start)
            return false;
        const written = this.installed[x];
        const shown = written ?? this.observed[x];
        if (shown === undefined || shown === value)
            return false;
        if (this.writers(value).every((writer) => this.isBefore(writer, x)))
            return true;
        const visited = new Set();
        return written === undefined
            ? this.isValueLater(shown, value, visited)
            : this.isOperationLater(x, value, visited);
    }
    /** Whether every write of `after` took effect later than every write of `value`. */
    isValueLater(after, value, visited) {
        const sources = this.writers(after);
        return (after !== this.initial &&
            !this.writtenElsewhere.has(after) &&
            sources.length > 0 &&
            sources.every((source) => this.isOperationLater(source, value, visited)));
    }
    /** Whether an operation took effect later than every write of `value`, in every possible order. */
    isOperationLater(op, value, visited) {
        const visitKey = `${op} ${typeof value} ${value}`;
        const writers = this.writers(value);
        if (visited.has(visitKey) || writers.includes(op) || this.writtenElsewhere.has(value))
            return false;
        visited.add(visitKey);
        const laterThan = (writer) => {
            if (this.isBefore(writer, op))
                return true;
            const from = this.observed[writer];
            return from !== undefined && from !== value && this.isOperationLater(op, from, visited);
        };
        if (writers.every(laterThan))
            return true;
        const from = this.observed[op];
        if (from === undefined)
            return false;
        if (from === value)
            return writers.length === 1 && value !== this.initial;
        return this.isValueLater(from, value, visited);
    }
    isBefore(one, other) {
        return this.proof.end[one] < this.proof.start[other];
    }
    describeUnwritten(read, value) {
        const failed = this.describeFailedAttempt(read, (op) => this.model.installed?.(op)?.value === value);
        return `${this.describeWithTimes(read)}, although ${show(value)} had not been written by then${failed}`;
    }
    describeStale(read, x, value, writers) {
        const { end, start } = this.proof;
        const [last] = writers.toSorted((a, b) => end[b] - end[a]);
        const origin = last === undefined
            ? `${show(value)} is the value before the first write`
            : end[last] < start[x]
                ? `${show(value)} was last written before that, by process ${this.process(last)}, ${this.describeCompletion(last)}`
                : `in every order that came after process ${this.process(last)} left ${show(value)}`;
        return `${this.describeWithTimes(read)}, although ${this.describeAction(x)}, ${this.describeCompletion(x)}; ${origin}`;
    }
    describeCompletion(op) {
        const how = this.model.pure(this.proof.ops[op]) ? 'completed' : 'acknowledged';
        return `${how} at ${this.moment(this.proof.end[op])}`;
    }
}
