/** Network partitions. */
export {};
