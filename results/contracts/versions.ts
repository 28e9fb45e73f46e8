/** The version of each stored format. Every change of a format raises it, and adds a step to `migrations.ts`. */
export const storedVersions = {
  run: 3,
  verdict: 3,
  executed: 1,
  branches: 1,
  finding: 3,
  huntRecord: 1,
  containers: 1,
  plan: 1,
  ci: 3,
  huntPage: 3,
  huntOrder: 1,
} as const

export type Format = keyof typeof storedVersions
