import { appendTo, internKey } from '../../core/maps.ts';
import { getObjectModel } from '../../core/model.ts';
import { classifyOperations, readOperations } from '../../shared/part.ts';
import { OperationDependencies } from '../linearizable/effects.ts';
import { InternedModel } from '../linearizable/machine.ts';
/** Parses a history with the model, and groups its operations by process. @throws NotInModel */
export const groupByProcess = (history, model) => {
    const { whole, group, keys } = readOperations(history, model);
    const { ops, start, end } = whole;
    const classes = classifyOperations(whole, model);
    const numbers = new Map();
    const chains = [];
    const chain = start.map((position, op) => {
        const number = internKey(numbers, history.columns.process[position]);
        if (number === chains.length)
            chains.push([]);
        chains[number].push(op);
        return number;
    });
    // All objects share one interned model, unless their initial states differ.
    const shared = new InternedModel(model, classes.ops);
    const machines = keys.map((key) => model.ofKey === undefined ? shared : new InternedModel(getObjectModel(model, key), classes.ops));
    return { model, ops, start, end, object: group, keys, classes, machines, chain, chains };
};
/** Finds the operations that may depend on dropped operations, so that minimization can drop them too. */
export class DependentOperations {
    program;
    effects;
    byClass = new Map();
    constructor(program) {
        this.program = program;
        this.effects = new OperationDependencies(program.classes, program.model);
        program.classes.of.forEach((cls, op) => {
            appendTo(this.byClass, cls, op);
        });
    }
    /**
     * Removes `dropped` from `kept`, along with all operations that may depend on them. An operation cannot depend on an
     * operation on another object, or on a later operation of its own process.
     */
    without(kept, dropped) {
        const { classes, object, chain } = this.program;
        const gone = new Set(dropped);
        const left = new Set(kept);
        for (const cause of gone)
            for (const cls of this.effects.of(classes.of[cause]))
                for (const effect of this.byClass.get(cls)) {
                    if (!left.has(effect) || object[effect] !== object[cause])
                        continue;
                    if (chain[effect] !== chain[cause] || effect > cause)
                        gone.add(effect);
                }
        return kept.filter((op) => !gone.has(op));
    }
}
