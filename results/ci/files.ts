/** The names of the files in a job's folder. Separate from the schemas, which are slow to load. */
export const ciFiles = {
  record: 'ci.json',
  junit: 'junit.xml',
  summary: 'summary.md',
  page: 'index.html',
  /** The subfolder in which the runs are stored. */
  runs: 'runs',
  /** The subfolder that gets the findings of hunts. */
  findings: 'new-findings',
} as const
