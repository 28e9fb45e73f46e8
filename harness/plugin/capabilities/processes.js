/** Process faults: kills, stops, freezes and restarts nodes, with or without their data. */
export {};
