/**
 * The props that every panel receives.
 *
 * To add a panel, write a Preact component that takes `PanelProps` in `panels/`, and register it in `panels/index.tsx`
 * as a tab or as a pane over time.
 *
 * - `data.page` (../page-data.ts) is available from the start. Its strings are bounded and printable.
 * - `data.operations` (../operations/operations.ts) is the whole history, undefined until the worker has decoded it.
 *   Its strings come straight from the tested system: pass them through `printableLine` or `formatValue` from
 *   ../text.ts.
 * - `view` (view-state.ts) holds the time window, the selection, the filter and the value of each control. Panning
 *   changes the window on every frame, so read it with `useSettledWindow`, or draw on a canvas.
 * - Larger data, such as logs, is an attachment; see `attachmentText` in data/attachments.ts.
 * - Render strings as JSX children inside `<bdi>`, never with `dangerouslySetInnerHTML`. Put styles in a .css file,
 *   because the Content-Security-Policy forbids style attributes.
 */
import type { ComponentType } from 'preact'
import type { Operations } from '../operations/operations.ts'
import type { PageData } from '../render/page-data.ts'
import type { Scene } from './timeline/scene.ts'
import type { View } from './view-state.ts'

export interface RunData {
  readonly page: PageData
  readonly operations: Operations | undefined
  readonly loading: LoadState
  /** The operations that match the view's filter, indexed for the timeline. Undefined until they are decoded. */
  readonly scene: Scene | undefined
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
  /** The element's id, for links and tests. */
  readonly id: string
  readonly Panel: ComponentType<PanelProps>
  /** Whether the panel has anything to show. If absent, the panel is always shown. */
  readonly shows?: (data: RunData) => boolean
}

export interface Tab extends Panel {
  readonly title: string
}
