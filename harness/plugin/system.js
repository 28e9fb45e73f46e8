/**
 * Systems under test: how nodes start, when they are ready, how clients connect, and which guarantees the vendor
 * claims.
 */
export {};
