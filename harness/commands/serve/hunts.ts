/** Reads the records of hunts for `schism serve`. */
import { type HuntPage, listHuntIds, REFRESH_MS, readHuntPage } from '../../../results/hunt-page.ts'
import { wallTime } from '../../base/clock.ts'
import { collectErrorMessages } from '../../base/errors.ts'

export interface HuntsResponse {
  /** Newest first. */
  readonly hunts: readonly (Pick<HuntPage, 'system' | 'updatedAt' | 'outcome' | 'headline'> & { readonly id: string })[]
  /** Errors for records that could not be read. */
  readonly problems: readonly string[]
}

const MAX_LISTED = 50

/** A hunt that has stopped writing its page was killed. @throws StoreError if the record is damaged */
export const readHunt = (store: string, id: string): HuntPage => {
  const page = readHuntPage(store, id)
  const isSilent = wallTime().getTime() - Date.parse(page.updatedAt) > 2 * REFRESH_MS.longest
  return page.outcome === 'running' && isSilent ? { ...page, outcome: 'interrupted', workers: undefined } : page
}

export const listHunts = (store: string): HuntsResponse => {
  const hunts: HuntsResponse['hunts'][0][] = []
  const problems = listHuntIds(store)
    .slice(0, MAX_LISTED)
    .flatMap((id) =>
      collectErrorMessages(() => {
        const { system, updatedAt, outcome, headline } = readHunt(store, id)
        hunts.push({ id, system, updatedAt, outcome, headline })
      }),
    )
  return { hunts, problems }
}
