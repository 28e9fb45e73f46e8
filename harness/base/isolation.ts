/**
 * Commands execute runs in child processes and check them on threads, so that they can enforce limits and survive
 * crashes. Each process and thread loads and compiles schism again, which costs more than a short run. So schism's own
 * tests do without them.
 */

/**
 * Whether runs get processes of their own, and checks get threads. With `SCHISM_ISOLATION=off`, they all execute in
 * this thread, one at a time. Nothing can then be killed, so the limits of time and memory hold only where the code
 * asks for them itself.
 */
export const isIsolated = (): boolean => process.env.SCHISM_ISOLATION !== 'off'
