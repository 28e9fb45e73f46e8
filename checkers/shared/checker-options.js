/** Checker options, set with `--option NAME=VALUE`. A checker declares them once; the command line lists and validates them. */
/** The initial value of the object in a history with at most one key. */
export const findInitialValue = ({ initial, initials = {} }, { keys }) => {
    const [key] = keys.map(String);
    return key !== undefined && Object.hasOwn(initials, key) ? initials[key] : initial;
};
/** Declares a checker's options, together with the function that builds the checker from their values. */
export const defineOptions = (options, make, acceptsInitialValues = false) => ({
    options,
    acceptsInitialValues,
    configure: (values, initial = {}) => make(values, initial),
});
