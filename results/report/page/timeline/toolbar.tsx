/** The timeline's toolbar: search, zoom, a button that jumps to the first violation, and the filters and the legend. */
import { useMemo } from 'preact/hooks'
import { formatCount, pluralize } from '../../text.ts'
import { Legend, OUTCOMES, OutcomeIcon, SearchField, Select } from '../elements.tsx'
import { type Filter, useView, type View } from '../view-state.ts'
import { listDistinctKeys } from './filter.ts'
import type { Scene } from './scene.ts'

const KEYS_MAX = 200

interface ToolbarProps {
  readonly scene: Scene
  readonly view: View
  /** Undefined if there is no violation. */
  readonly onViolation: (() => void) | undefined
  readonly onStep: (step: 1 | -1) => void
}

export const Toolbar = ({ scene, view, onViolation, onStep }: ToolbarProps) => {
  const filter = useView(view, (state) => state.filter)
  const { operations, index, matches } = scene
  const total = pluralize(operations.length, 'operation')
  const { query, ...fields } = filter
  const count = Object.keys(fields).length
  const buttons: readonly (readonly [name: string, sign: string, action: () => void])[] = [
    ['Previous operation', '‹', () => onStep(-1)],
    ['Next operation', '›', () => onStep(1)],
    ['Zoom out', '−', () => view.zoom(2)],
    ['Zoom in', '+', () => view.zoom(1 / 2)],
    ['Show the whole run', '↔', () => view.setWindow(view.whole)],
  ]
  return (
    <div class="timeline-tools">
      <SearchField
        class="search"
        placeholder="value or #index"
        aria-label="Search operations by value, key, error or #index"
        value={query ?? ''}
        onChange={(text) => changeFilter(view, 'query', text)}
      />
      <button type="button" popovertarget="timeline-filters">
        {count === 0 ? 'Filter' : `Filter (${count})`}
      </button>
      <Filters scene={scene} view={view} />
      <button type="button" popovertarget="timeline-legend">
        Legend
      </button>
      <TimelineLegend scene={scene} />
      <span class="spring" />
      {onViolation === undefined ? null : (
        <button type="button" class="to-violation" title="Show the first violation" onClick={onViolation}>
          Violation
        </button>
      )}
      <span class="group">
        {buttons.map(([name, sign, action]) => (
          <button key={name} type="button" aria-label={name} title={name} onClick={action}>
            {sign}
          </button>
        ))}
      </span>
      <span class={matches === undefined ? 'unseen' : 'matches'}>
        <span class="quiet" role="status">
          {matches === undefined ? total : `${formatCount(index.places.length)} of ${total}`}
        </span>{' '}
        {matches === undefined ? null : (
          <button type="button" onClick={() => view.setFilter({})}>
            Clear the filter
          </button>
        )}
      </span>
    </div>
  )
}

const changeFilter = (view: View, name: keyof Filter, value: string | number): void => {
  const { [name]: _, ...others } = view.state.filter
  view.setFilter(value === '' ? others : { ...others, [name]: value }, name !== 'query')
}

const Filters = ({ scene: { operations }, view }: Pick<ToolbarProps, 'scene' | 'view'>) => {
  const filter = useView(view, (state) => state.filter)
  const keys = useMemo(() => listDistinctKeys(operations, KEYS_MAX), [operations])
  const change = (name: keyof Filter, value: string | number) => changeFilter(view, name, value)
  const choices = { f: operations.fs, node: operations.nodes, outcome: OUTCOMES }
  return (
    <div id="timeline-filters" popover="auto">
      {keys.length < 2 && filter.key === undefined ? null : (
        <label>
          key{' '}
          <input
            class="short"
            list="timeline-keys"
            value={filter.key ?? ''}
            onChange={({ currentTarget }) => change('key', currentTarget.value)}
          />
          <datalist id="timeline-keys">
            {keys.map((key) => (
              <option key={key} value={key} />
            ))}
          </datalist>
        </label>
      )}
      <label>
        process{' '}
        <input
          class="short"
          inputMode="numeric"
          value={filter.process ?? ''}
          onChange={({ currentTarget: { value } }) =>
            change('process', /^\s*-?\d+\s*$/.test(value) ? Number(value) : '')
          }
        />
      </label>
      {(['f', 'node', 'outcome'] as const)
        .filter((name) => choices[name].length > 1 || filter[name] !== undefined)
        .map((name) => (
          <Select
            key={name}
            label={name}
            all="all"
            values={choices[name]}
            value={filter[name] ?? ''}
            onChange={(value) => change(name, value)}
          />
        ))}
    </div>
  )
}

const TimelineLegend = ({ scene }: Pick<ToolbarProps, 'scene'>) => {
  const swatch = (name: string, text: string, isShown: boolean) =>
    isShown ? [[<span class={`swatch ${name}`} />, text] as const] : []
  const hasLeader = scene.nodes.some(({ led }) => led.length > 0)
  return (
    <div id="timeline-legend" popover="auto">
      <Legend
        entries={[
          [<OutcomeIcon outcome="ok" />, 'ok: full bar'],
          [<OutcomeIcon outcome="fail" />, 'fail: hollow bar, or a mark above a dense lane'],
          [<OutcomeIcon outcome="info" />, 'info: dashed bar with an open end, or a mark below a dense lane'],
          ...swatch('hatched', 'fault', scene.timeline.faults.length > 0),
          ...swatch('led', 'leader', hasLeader),
          ...swatch('proof', 'proves the violation', scene.violations.size > 0),
          ['', 'Click an operation, the name of a fault, or any moment. Drag to move, and double-click to zoom in.'],
          ['', 'N and P go to the next and the previous operation of the same process.'],
        ]}
      />
    </div>
  )
}
