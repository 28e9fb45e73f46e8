/** Counts how often each value occurs, in order of first occurrence. */
export const tally = (values) => {
    const counts = new Map();
    for (const value of values)
        counts.set(value, (counts.get(value) ?? 0) + 1);
    return counts;
};
