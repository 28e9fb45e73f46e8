/** Faults at a chosen system call. Only `--cluster lockstep` has them, because its supervisor sees each call before it runs. */
export {};
