/** Restores the scroll position after Back or a reload. The browser tries it before the data is there. */

let wantedY: number | undefined

const readWanted = (): void => {
  wantedY = history.state?.scrollY ?? 0
}

export const trackScrolling = (): void => {
  history.scrollRestoration = 'manual'
  readWanted()
  addEventListener('hashchange', readWanted)
  const remember = (): void => history.replaceState({ scrollY }, '')
  for (const type of ['click', 'beforeunload']) addEventListener(type, remember, { capture: true })
}

/** Call it when a view has its data. It scrolls only once for each navigation. */
export const restoreScrolling = (): void => {
  if (wantedY !== undefined) scrollTo(0, wantedY)
  wantedY = undefined
}
