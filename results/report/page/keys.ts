/** Keyboard shortcuts that pan and zoom the page's time window, for the timeline and every chart. */
import type { View } from './view-state.ts'

/** Handles a key press. @param others additional or overriding actions, by key name */
export const handleNavigationKey = (
  event: KeyboardEvent,
  view: View,
  others: Readonly<Record<string, () => void>> = {},
): void => {
  if (event.ctrlKey || event.metaKey || event.altKey) return
  const part = event.shiftKey ? 7 / 8 : 1 / 8
  const actions: Readonly<Record<string, () => void>> = {
    ArrowLeft: () => view.pan(-part),
    ArrowRight: () => view.pan(part),
    Home: () => view.pan(-view.whole.to),
    End: () => view.pan(view.whole.to),
    '+': () => view.zoom(1 / 2),
    '=': () => view.zoom(1 / 2),
    '-': () => view.zoom(2),
    '0': () => view.setWindow(view.whole),
    ...others,
  }
  const action = actions[event.key]
  if (action === undefined) return
  event.preventDefault()
  action()
}
