/** Nodes of a cluster, before and during a run. */
export {};
