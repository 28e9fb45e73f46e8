/** Lists the parts of `npm run acceptance`. Systems come from the catalog, so a new one needs a record. */
import { findPlugInFile, loadPlugIns } from '../../harness/base/catalog.ts'
import { arm64 } from './arm64/part.ts'
import { deployments } from './deployments.ts'
import { discoveryPages, listDiscoveryChecks } from './discoveries.ts'
import { listKnownBugChecks } from './known-bugs.ts'
import { KNOWN_FAILURES } from './known-failures.ts'
import { defineOtherProjects } from './other-projects.ts'
import { otherSuites } from './other-suites.ts'
import type { Part } from './part.ts'
import { plantedBugs } from './planted-bugs.ts'
import { shop } from './shop.ts'
import { listSystemSources } from './sources.ts'
import { listTestChecks } from './tests.ts'

const listSystemParts = async (): Promise<readonly Part[]> =>
  [...(await loadPlugIns('systems'))]
    .filter(([, { program }]) => program === undefined)
    .map(([name, system]) => {
      const sources = listSystemSources(findPlugInFile('systems', name)!)
      const checks = [
        ...listTestChecks(name, system, sources),
        ...listKnownBugChecks(name, sources),
        ...listDiscoveryChecks(name, sources),
      ]
      return { name, checks }
    })

export const listParts = async (): Promise<readonly Part[]> =>
  [
    ...(await listSystemParts()),
    deployments,
    defineOtherProjects(discoveryPages),
    otherSuites,
    arm64,
    shop,
    plantedBugs('planted-bugs'),
    plantedBugs('blind-bugs'),
  ].map((part) => ({
    ...part,
    checks: part.checks.map((check) => ({
      ...check,
      knownFailure: KNOWN_FAILURES[part.name]?.[check.name],
    })),
  }))
