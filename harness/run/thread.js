/**
 * Creates an event for a call. Lists each field, because copying with a spread costs more than the rest of recording,
 * and each operation has two events.
 */
export const createEvent = ({ process, node }, { f, key }, type, value, time) => (key === undefined
    ? { index: 0, time, type, process, f, value, node }
    : { index: 0, time, type, process, f, key, value, node });
