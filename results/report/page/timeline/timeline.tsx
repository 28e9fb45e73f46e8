/**
 * The timeline: every operation of every process over time, with faults, nodes and leaders on the same axis. The
 * picture is a canvas; its content is also available as text and as a table.
 */
import './timeline.css'
import { Fragment } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { NONE } from '../../operations/operations.ts'
import { formatCount, formatSeconds } from '../../text.ts'
import { handleNavigationKey } from '../keys.ts'
import type { PanelProps } from '../run-data.ts'
import { findPlace } from '../selection.tsx'
import type { View } from '../view-state.ts'
import { Pane } from '../workspace/pane.tsx'
import { describeHit } from './describe.ts'
import { Minimap } from './minimap.tsx'
import { findAdjacentOperation, findFirstViolation, findNearestOperation, showViolation } from './navigate.ts'
import { TimelineCanvas } from './picture.ts'
import type { Scene } from './scene.ts'
import { Toolbar } from './toolbar.tsx'

export const Timeline = (props: PanelProps) => {
  const { scene, loading } = props.data
  const { view } = props
  const violation = useMemo(() => (scene ? findFirstViolation(scene.operations, scene.timeline) : []), [scene])
  const toViolation = () => showViolation(view, scene!.operations, violation)
  const tools = scene && (
    <Toolbar
      scene={scene}
      view={view}
      onViolation={violation.length === 0 ? undefined : toViolation}
      onStep={(by) => step(scene, view, by, 'all')}
    />
  )
  return (
    <Pane {...props} id="timeline" title="Timeline" tools={tools}>
      {loading.state === 'reading' ? (
        <p class="quiet reading" role="status">
          {`Reading the operations: ${Math.round((100 * loading.done) / loading.of)} %`}
        </p>
      ) : null}
      {loading.state === 'damaged' ? (
        <p class="damage" role="alert">
          {loading.missing}
        </p>
      ) : null}
      {scene === undefined ? null : (
        <>
          <Canvas scene={scene} view={view} onViolation={toViolation} />
          <Minimap scene={scene} view={view} />
          <Keys hasViolation={violation.length > 0} />
        </>
      )}
    </Pane>
  )
}

/** Selects the next or the previous operation. Without a selected one, it takes the nearest. */
const step = (scene: Scene, view: View, by: 1 | -1, among: 'all' | 'lane'): void => {
  const selected = findPlace(scene.operations, view.state.selection)
  const place = selected === NONE ? findNearest(scene, view) : findAdjacentOperation(scene, selected, by, among)
  if (place !== NONE) view.show({ op: scene.operations.columns.index[place]! }, selected === NONE)
}

const findNearest = (scene: Scene, { state: { span, window } }: View): number => {
  const isInWindow = span !== undefined && window.from <= span.from && span.from <= window.to
  return findNearestOperation(scene, isInWindow ? span.from : (window.from + window.to) / 2)
}

const Keys = ({ hasViolation }: { readonly hasViolation: boolean }) => (
  <p class="keys">
    {[
      ['← →', 'move'],
      ['+ −', 'or Ctrl + wheel: zoom'],
      ['0', 'all'],
      ['n p', 'next, previous'],
      ...(hasViolation ? [['v', 'violation']] : []),
      ['Esc', 'deselect'],
    ].map(([keys, meaning]) => (
      <Fragment key={keys}>
        <span>
          <kbd>{keys}</kbd> {meaning}
        </span>{' '}
      </Fragment>
    ))}
  </p>
)

interface CanvasProps {
  readonly scene: Scene
  readonly view: View
  readonly onViolation: () => void
}

const KEYS =
  'Arrow keys move and scroll, + and − zoom, 0 shows the whole run, n and p go to the next and previous operation ' +
  '(N and P: of the same process), Enter selects, v goes to the first violation, Escape clears the selection.'

/** A key in one of these elements is not meant for the timeline. */
const CONTROLS = 'input, select'

const Canvas = ({ scene, view, onViolation }: CanvasProps) => {
  const frame = useRef<HTMLDivElement>(null)
  const spacer = useRef<HTMLDivElement>(null)
  const canvas = useRef<HTMLCanvasElement>(null)
  const picture = useRef<TimelineCanvas>(undefined)
  const [tip, setTip] = useState<Tip>()
  const current = useRef(scene)
  current.current = scene
  // Layout effects run before the browser paints, so the timeline is drawn before the charts.
  useLayoutEffect(() => {
    frame.current!.tabIndex = 0
    const made = new TimelineCanvas({
      frame: frame.current!,
      spacer: spacer.current!,
      canvas: canvas.current!,
      view,
      onPoint: (hit, x, y) => setTip(hit && { texts: describeHit(current.current, hit), x, y }),
    })
    picture.current = made
    return () => made.destroy()
  }, [view])
  useLayoutEffect(() => picture.current!.show(scene), [scene])
  const keys = {
    n: () => step(scene, view, 1, 'all'),
    p: () => step(scene, view, -1, 'all'),
    N: () => step(scene, view, 1, 'lane'),
    P: () => step(scene, view, -1, 'lane'),
    v: onViolation,
    Escape: () => view.select({}),
  }
  const ownKeys = {
    ...keys,
    ArrowUp: () => picture.current!.scroll(-60),
    ArrowDown: () => picture.current!.scroll(60),
    Enter: () => {
      const place = findNearest(scene, view)
      if (place !== NONE) view.select({ op: scene.operations.columns.index[place]! })
    },
  }
  // After a click on the story, + has to zoom too. Elsewhere, the arrows, Home and End keep scrolling.
  useLayoutEffect(() => {
    const handle = (event: KeyboardEvent) => {
      const isTaken = event.defaultPrevented || (event.target as Element).closest(CONTROLS) !== null
      if (!isTaken && !/^(Arrow|Home|End)/.test(event.key)) handleNavigationKey(event, view, keys)
    }
    addEventListener('keydown', handle)
    return () => removeEventListener('keydown', handle)
  }, [scene, view])
  const { operations, rows, timeline } = scene
  const duration = timeline.isTimed ? ` in ${formatSeconds(timeline.endNs, 1)} s` : ''
  return (
    <div class="timeline-picture">
      <div
        class="timeline-frame"
        ref={frame}
        role="application"
        aria-label={
          `Timeline of ${formatCount(operations.length)} operations of ${formatCount(rows.length)} threads` +
          `${duration}, with ${formatCount(timeline.faults.length)} faults. ${KEYS}`
        }
        onKeyDown={(event) => handleNavigationKey(event, view, ownKeys)}
      >
        <canvas ref={canvas} />
        <div ref={spacer} class="timeline-spacer" />
      </div>
      {tip === undefined ? null : <TipBox {...tip} />}
    </div>
  )
}

interface Tip {
  readonly texts: readonly string[]
  /** Where the pointer is. */
  readonly x: number
  readonly y: number
}

const TIP_DISTANCE = 14

/** A tooltip next to the pointer, on whichever side has room. */
const TipBox = ({ texts, x, y }: Tip) => {
  const box = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    const { style, offsetWidth, offsetParent } = box.current!
    const isRight = x + TIP_DISTANCE + offsetWidth <= (offsetParent?.clientWidth ?? 0)
    const left = isRight ? x + TIP_DISTANCE : Math.max(0, x - TIP_DISTANCE - offsetWidth)
    style.setProperty('left', `${left}px`)
    style.setProperty('top', `${y + TIP_DISTANCE}px`)
  })
  return (
    <div class="tip" role="tooltip" ref={box}>
      {texts.map((text) => (
        <div key={text}>
          <bdi>{text}</bdi>
        </div>
      ))}
    </div>
  )
}
