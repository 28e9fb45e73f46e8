/** `gone`: the library has no record of the job. Some libraries delete a job when it succeeds. */
export const jobStates = ['pending', 'completed', 'failed', 'cancelled', 'gone'];
