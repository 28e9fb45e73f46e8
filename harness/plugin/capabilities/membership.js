/** Membership changes: adds nodes to the tested system and removes them. */
export {};
