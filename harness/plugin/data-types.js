/**
 * The calls of each data type. A workload generates these calls, and a system registers a client for each data type
 * that it supports. To add a data type, add a line to `DataTypes`, or use a module declaration outside of schism
 * (docs/guides/extending.md).
 */
export {};
