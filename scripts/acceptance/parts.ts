/** Lists the parts of `npm run acceptance`. Systems come from the catalog, so a new one gets its checks. */
import { loadPlugIns } from '../../harness/base/catalog.ts'
import { arm64 } from './arm64/part.ts'
import { cgroupV2 } from './cgroup-v2/part.ts'
import { deployments } from './deployments.ts'
import { discoveryPages, listDiscoveryChecks } from './discoveries.ts'
import { hostedRunner } from './hosted-runner/part.ts'
import { listKnownBugChecks } from './known-bugs.ts'
import { defineOtherProjects } from './other-projects.ts'
import { otherSuites } from './other-suites.ts'
import type { Part } from './part.ts'
import { plantedBugs } from './planted-bugs.ts'
import { realApplications } from './real-applications.ts'
import { runtimes } from './runtimes.ts'
import { shop } from './shop.ts'
import { defineTestCheck, listTestChecks } from './tests.ts'

const listSystemParts = async (): Promise<readonly Part[]> =>
  [...(await loadPlugIns('systems'))]
    .filter(([, { program }]) => program === undefined)
    .map(([name, system]) => {
      const checks = [...listTestChecks(name, system), ...listKnownBugChecks(name), ...listDiscoveryChecks(name)]
      return { name, checks }
    })

const HUNTS = 'harness/library/test/hunts.acceptance.test.ts'

const longTests: Part = {
  name: 'long-tests',
  checks: [
    { name: 'hunts of the shop', file: HUNTS, title: 'a hunt finds' },
    { name: 'recipes', file: HUNTS, title: 'each recipe' },
    { name: 'measurements', file: 'scripts/measure/measurements.acceptance.test.ts' },
  ].map((tests) => defineTestCheck(tests)),
}

export const listParts = async (): Promise<readonly Part[]> => [
  ...(await listSystemParts()),
  deployments,
  hostedRunner,
  defineOtherProjects(discoveryPages),
  otherSuites,
  arm64,
  cgroupV2,
  shop,
  longTests,
  realApplications,
  runtimes,
  plantedBugs('planted-bugs'),
  plantedBugs('blind-bugs'),
]
