/** Plans the minimized run of a finding for the system as it is now. */
import type { CampaignFinding } from '../../results/campaign.ts'
import { defined } from '../../results/defined.ts'
import { findingSpec } from '../../results/finding.ts'
import type { RunRecord } from '../../results/run.ts'
import type { Catalog } from '../catalog.ts'
import { clusterOf, type HuntTarget, wordsOf } from '../hunt/trial.ts'
import { planRun } from '../run/plan.ts'
import { selectKnownOptions } from '../run/request.ts'

/**
 * The version, the image and the options of the command line are the present ones: one of them may be the fix.
 * @throws UsageError if the run is no longer possible
 */
export const planRepeat = (
  { plan, givenOptions }: Pick<CampaignFinding, 'plan' | 'givenOptions'>,
  seed: number,
  target: HuntTarget,
  catalog: Catalog,
): RunRecord => {
  const { systemVersion: _, image: __, ...spec } = findingSpec.parse(plan)
  const drawn = Object.entries(selectKnownOptions(plan, catalog)).filter(
    ([name]) => !givenOptions.includes(name),
  )
  const { system, systemVersion, image } = target
  const abilities = plan.machine?.abilities
  return planRun(
    {
      ...{ ...spec, system, seed, schedule: plan.schedule, ...wordsOf(target) },
      ...defined({
        systemVersion,
        image,
        cluster: clusterOf(target),
        machine: abilities && { abilities },
      }),
      options: { ...Object.fromEntries(drawn), ...target.options },
    },
    catalog,
  )
}
