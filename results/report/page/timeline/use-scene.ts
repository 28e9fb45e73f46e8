/** Keeps the scene of the timeline, which the details and the table of operations share, in step with the filter. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import type { Operations } from '../../operations/operations.ts'
import type { PageData } from '../../render/page-data.ts'
import { useView, type View } from '../view-state.ts'
import { matchOperations } from './filter.ts'
import { assignLanes } from './lanes.ts'
import { buildScene, type Scene } from './scene.ts'

/** Returns a mask of the strings of the operations that contain the query, ignoring case. */
export type SearchTexts = (query: string) => Promise<Uint8Array>

export const useScene = (
  { timeline, clocks }: PageData,
  operations: Operations | undefined,
  view: View,
  search: SearchTexts,
): Scene | undefined => {
  const { threads, endNs } = timeline
  const lanes = useMemo(() => operations && assignLanes(operations, threads, endNs), [operations, timeline])
  const matches = useMatches(operations, view, search)
  const build = (some: Uint8Array | undefined) =>
    operations && lanes && buildScene({ operations, lanes, matches: some, timeline, clocks })
  const whole = useMemo(() => build(undefined), [lanes])
  return useMemo(() => (matches === undefined ? whole : build(matches)), [whole, matches])
}

/**
 * Returns a mask of the operations that match the filter, or undefined without a filter. It updates asynchronously,
 * because the worker searches the strings.
 */
const useMatches = (operations: Operations | undefined, view: View, search: SearchTexts): Uint8Array | undefined => {
  // Back and Forward create a new filter object, mostly with the same content.
  const filter = useView(view, (state) => JSON.stringify(state.filter))
  const [matches, setMatches] = useState<Uint8Array>()
  useEffect(() => {
    let isCurrent = true
    const wanted = view.state.filter
    if (operations === undefined || Object.keys(wanted).length === 0) setMatches(undefined)
    else
      void search(wanted.query ?? '').then((texts) => {
        if (isCurrent) setMatches(matchOperations(operations, wanted, texts))
      })
    return () => {
      isCurrent = false
    }
  }, [operations, filter])
  return matches
}
