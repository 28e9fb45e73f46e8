/** Reads the records of hunts for `schism serve`. */
import { type HuntPage, listHuntIds, readHuntPage } from '../../../results/contracts/hunt-page.ts'
import { KILLED } from '../../../results/report/render/hunt.ts'
import { collectErrorMessages } from '../../base/errors.ts'
import { isAtWork } from '../../base/heartbeat.ts'
import { findPageStart, PAGE_SIZE, type Paging } from './paging.ts'

export interface HuntsResponse extends Paging {
  /** Newest first. */
  readonly hunts: readonly (Pick<HuntPage, 'system' | 'updatedAt' | 'outcome' | 'headline'> & { readonly id: string })[]
  /** Errors for records that could not be read. */
  readonly problems: readonly string[]
}

/** A running hunt whose process is gone was killed. @throws StoreError if the record is damaged */
export const readHunt = (store: string, id: string): HuntPage => {
  const first = readHuntPage(store, id)
  const { outcome, controller = '', updatedAt, aliveAt = updatedAt } = first
  if (outcome !== 'running' || isAtWork(controller, Date.parse(aliveAt))) return first
  // The hunt may have written its last page and ended in the meantime.
  const page = readHuntPage(store, id)
  if (page.outcome !== 'running') return page
  return { ...page, outcome: 'interrupted', remarks: [KILLED], workers: undefined }
}

export const listHunts = (store: string, query: URLSearchParams): HuntsResponse => {
  const ids = listHuntIds(store)
  const from = findPageStart(query, ids.length)
  const hunts: HuntsResponse['hunts'][0][] = []
  const problems = ids.slice(from, from + PAGE_SIZE).flatMap((id) =>
    collectErrorMessages(() => {
      const { system, updatedAt, outcome, headline } = readHunt(store, id)
      hunts.push({ id, system, updatedAt, outcome, headline })
    }),
  )
  return { hunts, problems, from, matched: ids.length }
}
