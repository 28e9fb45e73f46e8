/** The live output of nodes. */
export {};
