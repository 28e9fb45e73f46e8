/** The timeline's toolbar: search, filters, zoom, and a button that jumps to the first violation. */
import { useMemo } from 'preact/hooks'
import { formatCount } from '../../text.ts'
import { OUTCOMES, SearchField, Select } from '../elements.tsx'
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
  const keys = useMemo(() => listDistinctKeys(operations, KEYS_MAX), [operations])
  const change = (name: keyof Filter, value: string | number) => {
    const { [name]: _, ...others } = filter
    view.setFilter(value === '' ? others : { ...others, [name]: value })
  }
  const choices = { f: operations.fs, node: operations.nodes, outcome: OUTCOMES }
  const total = `${formatCount(operations.length)} operations`
  const buttons: readonly (readonly [name: string, sign: string, action: () => void])[] = [
    ['Previous operation', '‹', () => onStep(-1)],
    ['Next operation', '›', () => onStep(1)],
    ['Zoom out', '−', () => view.zoom(2)],
    ['Zoom in', '+', () => view.zoom(1 / 2)],
    ['Show the whole run', '↔', () => view.setWindow(view.whole)],
  ]
  return (
    <div class="timeline-tools" role="toolbar" aria-label="Timeline">
      <SearchField
        class="search"
        placeholder="value, key, error, #index"
        aria-label="Search operations by value, key, error or #index"
        value={filter.query ?? ''}
        onChange={(query) => change('query', query)}
      />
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
      <span class="quiet" role="status">
        {matches === undefined ? total : `${formatCount(index.places.length)} of ${total}`}
      </span>
      {matches === undefined ? null : (
        <button type="button" onClick={() => view.setFilter({})}>
          Show all
        </button>
      )}
      <span class="spring" />
      {onViolation === undefined ? null : (
        <button type="button" class="to-violation" onClick={onViolation}>
          First violation
        </button>
      )}
      <span class="group">
        {buttons.map(([name, sign, action]) => (
          <button key={name} type="button" aria-label={name} title={name} onClick={action}>
            {sign}
          </button>
        ))}
      </span>
    </div>
  )
}
