/**
 * The timeline: every operation of every process over time, with faults, nodes and leaders on the same axis. The
 * picture is a canvas; its content is also available as text and as a table.
 */
import './timeline.css'
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { NONE, type Operations } from '../../operations/operations.ts'
import type { FaultView } from '../../run-events.ts'
import { formatCount, formatSeconds } from '../../text.ts'
import { Legend, OutcomeIcon } from '../elements.tsx'
import { handleNavigationKey } from '../keys.ts'
import type { PanelProps, RunData } from '../run-data.ts'
import { type Filter, useView, type View } from '../view-state.ts'
import { describeHit, describeOperation } from './describe.ts'
import { FaultDetails, OperationDetails } from './details.tsx'
import { matchOperations } from './filter.ts'
import { assignLanes } from './lanes.ts'
import { Minimap } from './minimap.tsx'
import {
  findAdjacentOperation,
  findFirstViolation,
  findNearestOperation,
  jumpToOperation,
  showViolation,
} from './navigate.ts'
import { TimelineCanvas } from './picture.ts'
import { buildScene, type Scene } from './scene.ts'
import { Toolbar } from './toolbar.tsx'
import { VisibleTable } from './visible-table.tsx'

export const Timeline = ({ data, view }: PanelProps) => {
  const { operations, loading } = data
  return (
    <>
      {loading.state === 'reading' ? (
        <p class="quiet" role="status">
          {`Reading the operations: ${Math.round((100 * loading.done) / loading.of)} %`}
        </p>
      ) : null}
      {loading.state === 'damaged' ? (
        <p class="damage" role="alert">
          {loading.missing}
        </p>
      ) : null}
      {operations === undefined ? null : <Explorer data={data} operations={operations} view={view} />}
    </>
  )
}

interface ExplorerProps {
  readonly data: RunData
  readonly operations: Operations
  readonly view: View
}

const Explorer = ({ data, operations, view }: ExplorerProps) => {
  const { timeline, clocks } = data.page
  const filter = useView(view, (state) => state.filter)
  const op = useView(view, (state) => state.op)
  const [fault, setFault] = useState<FaultView>()
  const { threads, endNs } = timeline
  const lanes = useMemo(() => assignLanes(operations, threads, endNs), [operations, timeline])
  const matches = useMatches(data, operations, filter)
  const scene = useMemo(
    () => buildScene({ operations, lanes, matches, timeline, clocks }),
    [operations, lanes, matches, timeline, clocks],
  )
  const selected = op === undefined ? NONE : operations.findRow(op)
  const violation = useMemo(() => findFirstViolation(operations, timeline), [operations, timeline])
  const step = (by: 1 | -1, among: 'all' | 'lane') => {
    const { from, to } = view.state.window
    const place =
      selected === NONE
        ? findNearestOperation(scene, (from + to) / 2)
        : findAdjacentOperation(scene, selected, by, among)
    if (place === NONE) return
    setFault(undefined)
    jumpToOperation(view, operations, place)
  }
  const toViolation = () => {
    setFault(undefined)
    showViolation(view, operations, violation)
  }
  const pick = (place: number, picked?: FaultView) => {
    setFault(picked)
    view.select(place === NONE ? undefined : operations.columns.index[place])
  }
  useEffect(() => {
    // If the URL selects an operation but no time window, zoom to that operation.
    if (selected !== NONE && view.showsAll) jumpToOperation(view, operations, selected)
  }, [view, operations])
  return (
    <div class="timeline">
      <Toolbar
        scene={scene}
        view={view}
        onViolation={violation.length === 0 ? undefined : toViolation}
        onStep={(by) => step(by, 'all')}
      />
      <TimelineLegend scene={scene} />
      <Canvas scene={scene} view={view} selected={selected} onStep={step} onViolation={toViolation} onPick={pick} />
      <Minimap scene={scene} view={view} />
      <p class="unseen" aria-live="polite">
        {selected === NONE ? '' : describeOperation(scene, selected).join('. ')}
      </p>
      {selected !== NONE ? (
        <OperationDetails scene={scene} place={selected} onFault={(one) => pick(NONE, one)} />
      ) : fault !== undefined ? (
        <FaultDetails fault={fault} />
      ) : null}
      {op !== undefined && selected === NONE ? (
        <p class="damage" role="alert">{`There is no operation #${op} in this report.`}</p>
      ) : null}
      <VisibleTable scene={scene} view={view} />
    </div>
  )
}

/**
 * Returns a mask of the operations that match the filter, or undefined without a filter. It updates asynchronously,
 * because the worker searches the strings.
 */
const useMatches = (data: RunData, operations: Operations, filter: Filter): Uint8Array | undefined => {
  const [matches, setMatches] = useState<Uint8Array>()
  useEffect(() => {
    let isCurrent = true
    const find = async () => {
      const texts = await data.search(filter.query ?? '')
      if (isCurrent) setMatches(matchOperations(operations, filter, texts))
    }
    if (Object.keys(filter).length === 0) setMatches(undefined)
    else void find()
    return () => {
      isCurrent = false
    }
  }, [data.search, operations, filter])
  return matches
}

const TimelineLegend = ({ scene }: { readonly scene: Scene }) => {
  const swatch = (name: string, text: string, isShown: boolean) =>
    isShown ? [[<span class={`swatch ${name}`} />, text] as const] : []
  return (
    <Legend
      entries={[
        [<OutcomeIcon outcome="ok" />, 'ok: full bar'],
        [<OutcomeIcon outcome="fail" />, 'fail: hollow bar, or a mark above a dense lane'],
        [<OutcomeIcon outcome="info" />, 'info: dashed bar with an open end, or a mark below a dense lane'],
        ...swatch('hatched', 'fault', scene.timeline.faults.length > 0),
        ...swatch(
          'led',
          'leader',
          scene.nodes.some(({ led }) => led.length > 0),
        ),
        ...swatch('proof', 'proves the violation', scene.violations.size > 0),
        ['', 'Drag to move. Ctrl + wheel to zoom (after a click, the wheel alone). Double-click to zoom in.'],
      ]}
    />
  )
}

interface CanvasProps {
  readonly scene: Scene
  readonly view: View
  readonly selected: number
  readonly onStep: (step: 1 | -1, among: 'all' | 'lane') => void
  readonly onViolation: () => void
  readonly onPick: (place: number, fault?: FaultView) => void
}

const KEYS =
  'Arrow keys move and scroll, + and − zoom, 0 shows the whole run, n and p go to the next and previous operation ' +
  '(N and P: of the same process), Enter selects, v goes to the first violation, Escape clears the selection.'

const Canvas = ({ scene, view, selected, onStep, onViolation, onPick }: CanvasProps) => {
  const frame = useRef<HTMLDivElement>(null)
  const spacer = useRef<HTMLDivElement>(null)
  const canvas = useRef<HTMLCanvasElement>(null)
  const picture = useRef<TimelineCanvas>(undefined)
  const [tip, setTip] = useState<Tip>()
  const current = useRef({ scene, onPick })
  current.current = { scene, onPick }
  // Layout effects run before the browser paints, so the timeline is drawn before the charts.
  useLayoutEffect(() => {
    frame.current!.tabIndex = 0
    const made = new TimelineCanvas({
      frame: frame.current!,
      spacer: spacer.current!,
      canvas: canvas.current!,
      view,
      onPoint: (hit, x, y) => setTip(hit && { texts: describeHit(current.current.scene, hit), x, y }),
      onPick: (hit) =>
        current.current.onPick(
          hit?.kind === 'operation' ? hit.place : NONE,
          hit?.kind === 'fault' ? hit.fault : undefined,
        ),
    })
    picture.current = made
    return () => made.destroy()
  }, [view])
  useLayoutEffect(() => picture.current!.show(scene), [scene])
  useLayoutEffect(() => picture.current!.select(selected), [scene, selected])
  const keys = {
    ArrowUp: () => picture.current!.scroll(-60),
    ArrowDown: () => picture.current!.scroll(60),
    n: () => onStep(1, 'all'),
    p: () => onStep(-1, 'all'),
    N: () => onStep(1, 'lane'),
    P: () => onStep(-1, 'lane'),
    Enter: () => onPick(findNearestOperation(scene, (view.state.window.from + view.state.window.to) / 2)),
    v: onViolation,
    Escape: () => view.select(undefined),
  }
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
        onKeyDown={(event) => handleNavigationKey(event, view, keys)}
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
