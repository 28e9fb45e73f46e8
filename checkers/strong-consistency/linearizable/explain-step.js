import { findLongestOrder } from './longest-prefix.ts';
import { MAX_OPERATIONS_SHOWN, OperationFormatter } from './operation-formatter.ts';
/**
 * Explains a violation by the first operation that the model rejects. The model must have `describeExpected`.
 * @throws OutOfLimits
 */
export const explainRejectedStep = (history, proof, limits) => {
    const { order, stuck } = findLongestOrder(proof, limits);
    return new StepExplainer(history, proof.part, proof.model).explain(order, stuck);
};
class StepExplainer extends OperationFormatter {
    explain(order, stuck) {
        const { model, proof } = this;
        const state = order.reduce((before, op) => model.step(before, proof.ops[op]), model.init);
        const expected = model.describeExpected(state, proof.ops[stuck]);
        const key = proof.key === undefined ? '' : `key ${proof.key}: `;
        const summary = `${key}${this.describeWithTimes(stuck)}, but ${expected}`;
        if (proof.ops.length === 1)
            return { summary };
        const hidden = order.length - MAX_OPERATIONS_SHOWN;
        const others = [...proof.ops.keys()].filter((op) => op !== stuck && !order.includes(op));
        const list = (title, ops) => ops.length === 0 ? [] : [title, ...ops.map((op) => `  ${this.describeWithTimes(op)}`)];
        const reasoning = [
            ...list(`this order leads to that state${hidden > 0 ? `, after ${hidden} earlier operations` : ''}:`, order.slice(-MAX_OPERATIONS_SHOWN)),
            ...list('these operations do not help:', others.slice(0, MAX_OPERATIONS_SHOWN)),
            `no other order of the ${proof.ops.length} operations is legal either`,
        ];
        return { summary, reasoning };
    }
}
