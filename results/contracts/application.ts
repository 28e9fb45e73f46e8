/** An application's test has no choice of workloads, and its team is spared the terms of distributed databases. */

/** The name of a test's workload. The file's name would differ between copies of one test. */
export const TEST_WORKLOAD = 'actions'

export const testsApplication = (run: { readonly workload: string } | undefined): boolean =>
  run?.workload === TEST_WORKLOAD
