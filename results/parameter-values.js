/** The schema of a run's parameters in files. Separate from the parameter table, so that the CLI starts without loading zod. */
import { z } from 'zod';
import { describeValidValues, } from '../checkers/core/options.ts';
import { clusterNames, runParameters, } from './run-parameters.ts';
const makeSchema = (declaration) => {
    const error = `expected ${describeValidValues(declaration)}`;
    if (declaration.type === 'choice')
        return z.enum(declaration.choices, { error });
    if (declaration.type === 'text')
        return z.string({ error }).min(1, { error });
    if (declaration.type === 'flag')
        return z.boolean();
    const number = declaration.type === 'integer' ? z.int({ error }) : z.number({ error });
    return number.min(declaration.min, { error }).max(declaration.max, { error });
};
const declaredShape = Object.fromEntries(Object.entries(runParameters).map(([name, declaration]) => {
    const schema = makeSchema(declaration);
    const { default: usual } = declaration;
    return [name, usual === undefined ? schema.exactOptional() : schema.default(usual)];
}));
/** The parameters as they are stored in files. Parsing fills in the defaults. */
export const parameterValues = z.object({
    ...declaredShape,
    faults: z.array(z.string()).readonly().default([]),
    cluster: z.enum(clusterNames).exactOptional(),
    /** The types of the expected anomalies, separated by commas; empty for any. */
    expect: z.string().exactOptional(),
    seed: declaredShape.seed.unwrap(),
});
