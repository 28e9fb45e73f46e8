/** The box beside the pointer, with a chart's values at that time and the faults that were active then. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { TimelineData } from '../../render/page-data.ts'
import { describeLeaderChange } from '../../run-events.ts'
import { keepFirstLines } from '../../text.ts'

/** What a chart says about one place. */
export interface Reading {
  /** The time or the bin that the values belong to. */
  readonly heading: string
  readonly values: readonly { readonly sign: ComponentChildren; readonly name: string; readonly text: string }[]
}

export interface Pointer {
  /** The position in the browser's window, in px. */
  readonly x: number
  readonly y: number
  readonly ns: number
  /** The time that one pixel spans. */
  readonly nsPerPixel: number
}

interface ReadoutProps {
  readonly reading: Reading
  readonly pointer: Pointer
  readonly timeline: TimelineData
}

/** The distance in px from the pointer, and how near it must come to a line or a narrow band. */
const OFFSET = 14
const REACH = 3
const EVENTS_MAX = 4

export const Readout = ({ reading, pointer, timeline }: ReadoutProps) => {
  const box = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    const { offsetWidth, offsetHeight, style } = box.current!
    const { clientWidth, clientHeight } = document.documentElement
    const place = (at: number, size: number, room: number): string =>
      `${Math.max(0, at + OFFSET + size <= room ? at + OFFSET : at - OFFSET - size)}px`
    style.left = place(pointer.x, offsetWidth, clientWidth)
    style.top = place(pointer.y, offsetHeight, clientHeight)
  })
  return (
    <div class="readout" role="tooltip" ref={box}>
      <strong>{reading.heading}</strong>
      {reading.values.map(({ sign, name, text }, at) => (
        <div class="readout-value" key={at}>
          <span>
            {sign}
            <bdi>{name}</bdi>
          </span>
          <span>{text}</span>
        </div>
      ))}
      {listEventsAt(timeline, pointer).map((text) => (
        <bdi class="readout-event" key={text}>
          {text}
        </bdi>
      ))}
    </div>
  )
}

const listEventsAt = ({ faults, leaderChanges }: TimelineData, { ns, nsPerPixel }: Pointer): readonly string[] => {
  const isNear = (fromNs: number, toNs: number): boolean =>
    toNs - fromNs > 2 * REACH * nsPerPixel
      ? fromNs <= ns && ns <= toNs
      : Math.abs((fromNs + toNs) / 2 - ns) <= REACH * nsPerPixel
  const active = faults.filter(({ fromNs, toNs }) => isNear(fromNs, toNs))
  const changes = leaderChanges.filter(({ timeNs }) => isNear(timeNs, timeNs))
  return [
    ...keepFirstLines(
      active.map(({ name, targets }) => `${name} on ${targets}`),
      EVENTS_MAX,
      'fault',
    ),
    ...keepFirstLines(
      changes.map((change) => describeLeaderChange({ ...change, during: undefined })),
      EVENTS_MAX,
      'leader change',
    ),
  ]
}
