/**
 * The props that every panel receives.
 *
 * To add a panel, write a Preact component that takes `PanelProps` in `panels/`, and register it in `panels/index.tsx`.
 *
 * - `data.page` (../page-data.ts) is available from the start. Its strings are bounded and printable.
 * - `data.operations` (../operations/operations.ts) is the whole history, undefined until the worker has decoded it.
 *   Its strings come straight from the tested system: pass them through `printableLine` or `formatValue` from
 *   ../text.ts.
 * - `view` (view-state.ts) holds the shared time window, selected operation and filter. Panning changes the window on
 *   every frame, so read it with `useSettledWindow`, or draw on a canvas.
 * - Larger data, such as logs, is an attachment; see `attachmentText` in data/attachments.ts.
 * - Render strings as JSX children inside `<bdi>`, never with `dangerouslySetInnerHTML`. Put styles in a .css file,
 *   because the Content-Security-Policy forbids style attributes.
 */
import type { ComponentType } from 'preact'
import type { Operations } from '../operations/operations.ts'
import type { PageData } from '../render/page-data.ts'
import type { View } from './view-state.ts'

export interface RunData {
  readonly page: PageData
  readonly operations: Operations | undefined
  readonly loading: LoadState
  /** Returns a mask of the strings in `operations` that contain the query, ignoring case. */
  search(query: string): Promise<Uint8Array>
}

export type LoadState =
  | { readonly state: 'reading'; readonly done: number; readonly of: number }
  | { readonly state: 'whole' }
  /** Some operations cannot be read; `missing` says how many and why. */
  | { readonly state: 'damaged'; readonly missing: string }

export interface PanelProps {
  readonly data: RunData
  readonly view: View
}

export interface Panel {
  /** The section's id, for links and tests. */
  readonly id: string
  /** Absent if the panel has a heading of its own. */
  readonly title?: string
  readonly Panel: ComponentType<PanelProps>
  /** Whether the panel has anything to show. If absent, the panel is always shown. */
  shows?(data: RunData): boolean
}
