/** Random numbers derived from the seed of a run. */
export {};
