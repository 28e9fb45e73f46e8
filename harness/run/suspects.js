import { isAnswered } from './answers.ts';
export class Suspects {
    timeoutNs;
    nodes = new Set();
    kinds = new Set();
    answeredKinds = new Set();
    /** By process: when its pending operation began, ns. */
    invokedAt = new Map();
    constructor(timeoutNs) {
        this.timeoutNs = timeoutNs;
    }
    /** Updates the suspected nodes and operation types with a client's invocation or completion. */
    handleEvent(event) {
        const { type, process, time, node, f } = event;
        if (type === 'invoke') {
            this.invokedAt.set(process, time);
            return;
        }
        // 90 % of the timeout counts as timed out, because the invocation may be recorded a little after its timer starts.
        const isLate = time - this.invokedAt.get(process) >= 0.9 * this.timeoutNs;
        this.invokedAt.delete(process);
        if (isAnswered(event)) {
            this.answeredKinds.add(f);
            this.kinds.delete(f);
        }
        else if (this.answeredKinds.has(f))
            this.kinds.add(f);
        if (isLate && !isAnswered(event))
            this.nodes.add(node);
        else
            this.nodes.delete(node);
    }
}
