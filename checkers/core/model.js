export { canonical, isComposite, primitive, show, tag } from './primitive.ts';
/**
 * Applies the user's settings to a model. `initials` has the initial states of single keys; all other keys start as
 * `initial`.
 * @throws NotInModel if the model does not support the settings
 */
export const configureModel = (model, { initials, ...settings }) => {
    if (model.configure === undefined)
        throw new NotInModel(`the model ${model.name} has nothing to choose`);
    const others = model.configure(settings);
    if (initials === undefined)
        return others;
    const own = new Map();
    for (const [key, initial] of Object.entries(initials))
        own.set(key, model.configure({ ...settings, initial }));
    const ofKey = (key) => own.get(String(key)) ?? others;
    const { registers } = others;
    const initialOf = (key) => ofKey(key).registers.initial;
    return { ...others, ofKey, ...(registers && { registers: { ...registers, initialOf } }) };
};
/** Returns the model with the initial state that was configured for this key. */
export const getObjectModel = (model, key) => model.ofKey?.(key) ?? model;
/** Thrown when a model cannot parse an operation: its `f` is unknown, or its value has the wrong shape. */
export class NotInModel extends Error {
    name = 'NotInModel';
}
