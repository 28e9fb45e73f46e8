import { getObjectModel } from '../../core/model.ts';
import { checkLimits } from '../../shared/limits.ts';
import { classifyOperations, restrictPart } from '../../shared/part.ts';
import { OperationDependencies } from './effects.ts';
import { InternedModel } from './machine.ts';
import { RegisterValues } from './register-values.ts';
import { LinearizationSearch } from './search.ts';
import { planSearch } from './search-plan.ts';
export const createProblem = (part, model) => createClassifiedProblem({ part, classes: classifyOperations(part, model) }, model);
export const createClassifiedProblem = ({ part, classes }, baseModel) => {
    const model = getObjectModel(baseModel, part.key);
    return {
        part,
        model,
        classes,
        effects: new OperationDependencies(classes, model),
        machine: new InternedModel(model, classes.ops),
    };
};
/** Restricts the problem to the operations in `keep`, which must be ascending. */
export const restrictProblem = (problem, keep) => {
    const of = Int32Array.from(keep, (op) => problem.classes.of[op]);
    return { ...problem, part: restrictPart(problem.part, keep), classes: { ...problem.classes, of } };
};
export const createSearch = (of, rules) => {
    const { part, classes, effects, machine, model } = of;
    const reduced = model.reduced?.(part);
    if (reduced !== undefined && reduced.certain === undefined)
        return createSearch(createProblem(reduced.part, reduced.model), rules);
    const plan = planSearch(part, classes, effects);
    const isRegister = model.registers !== undefined;
    return new LinearizationSearch(plan, machine, rules, isRegister ? () => new RegisterValues(plan, classes, model) : undefined);
};
/** Returns the linearization that a search found, as operation numbers. */
export const getFoundOrder = ({ part, model }, search) => {
    const order = search.order();
    const reduced = model.reduced?.(part);
    return reduced === undefined || reduced.certain !== undefined ? order : reduced.legalOrder(order);
};
/** Runs the search until the outcome is known, or for about `maxConfigurations` configurations. @throws OutOfLimits */
export const runSearch = (search, limits, maxConfigurations = Number.POSITIVE_INFINITY) => {
    while (search.run(0) === 'undecided' && search.configurations < maxConfigurations) {
        checkLimits(limits, search.bytes);
        search.run(1024);
    }
    return search.run(0);
};
