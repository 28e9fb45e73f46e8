/** Keeps the browser's address and its history in step with the view, so that a reload and Back restore the view. */
import type { View } from './view-state.ts'

/** Browsers limit how often a page may change its address, and a drag moves the window on every frame. */
const SETTLED_MS = 250

export const mirrorInAddress = (view: View): void => {
  const write = (how: 'pushState' | 'replaceState', address: string): void => {
    if (address !== location.hash.slice(1)) history[how](null, '', `#${address}`)
  }
  let known = { address: view.address, steps: view.state.steps }
  view.subscribe(() => {
    const before = known
    known = { address: view.address, steps: view.state.steps }
    if (known.steps === before.steps) return
    // The window may have moved a moment ago, and Back must return to it.
    write('replaceState', before.address)
    write('pushState', known.address)
  })
  view.subscribeSettled(() => write('replaceState', view.address), SETTLED_MS)
  addEventListener('popstate', () => view.follow(location.hash))
}
