/**
 * Remembers the searches of findings that have ended clean, beside the memory of hunts. On virtual time, the same
 * search of the same build has the same result, so one small file for each finding replaces it.
 *
 * The exact plan still runs each time. It names the build, and its steps reveal most changes that no digest knows.
 */
import { join } from 'node:path'
import { tryOr } from '../../../checkers/core/try-or.ts'
import { type Absence, cleanSearch } from '../../../results/contracts/hunt-memory.ts'
import { runSpec } from '../../../results/contracts/run.ts'
import { readRegularFile } from '../../../results/regular-file.ts'
import { claimFolder, storeFolders, writeAtomically } from '../../../results/store.ts'
import { computeDigest } from '../../base/digest.ts'
import { collectErrorMessages } from '../../base/errors.ts'
import type { RunResult } from '../../executor/executor.ts'
import { identifyBuild } from '../../executor/queue/inputs.ts'
import type { PlannedFinding } from '../guard/plan.ts'

/** Covers all that a search reads of a finding. */
export const digestFinding = ({ run, rule, cause, others, episodes, hunted, measured }: PlannedFinding): string =>
  computeDigest(JSON.stringify([runSpec.parse(run), rule, cause, others, episodes, hunted, measured]))

export class FindingMemory {
  private readonly folder: string

  /** @param known the findings that may excuse a run of a search */
  constructor(
    store: string,
    private readonly known: readonly PlannedFinding[],
    private readonly warn: (line: string) => void,
  ) {
    this.folder = join(store, storeFolders.hunts)
  }

  /** A missing or damaged file only costs a search. @param exact the run of the finding's plan */
  read(finding: PlannedFinding, exact: RunResult): Absence | undefined {
    const path = join(this.folder, nameFile(finding))
    const stored = tryOr(undefined, () => cleanSearch.parse(JSON.parse(`${readRegularFile(path)}`)))
    return stored && stored.build === this.identify(finding, exact) ? stored.absence : undefined
  }

  write(finding: PlannedFinding, exact: RunResult, absence: Absence): void {
    const build = this.identify(finding, exact)
    if (build === undefined) return
    const [failure] = collectErrorMessages(() => {
      claimFolder(this.folder)
      writeAtomically(this.folder, nameFile(finding), JSON.stringify({ build, absence }))
    })
    if (failure !== undefined) this.warn(`the search of this finding is not remembered: ${failure}`)
  }

  private identify(finding: PlannedFinding, { build, digest = '' }: RunResult): string | undefined {
    return build && computeDigest(build, digest, identifyBuild(), ...[finding, ...this.known].map(digestFinding))
  }
}

const nameFile = (finding: PlannedFinding): string => `finding-${digestFinding(finding).slice(0, 16)}.json`
