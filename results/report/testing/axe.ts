/** Checks the accessibility of a page with axe-core. */
import axe, { type AxeResults } from 'axe-core'
import type { Page } from 'playwright-core'

/** Only the rules about colours can give another result in the dark scheme. */
const SCHEMES = { light: {}, dark: { runOnly: ['color-contrast', 'link-in-text-block'] } } as const

/** The later rows of a long list look like its first ones, and would take most of the time. */
const LATER_ROWS = 'tr:nth-child(n + 9), .log-window > :nth-child(n + 17)'

/**
 * Returns a line for each serious or critical violation in what the page shows now, in the light and the dark scheme.
 * @param part a selector, if the rest of the page has been checked
 */
export const listSeriousViolations = async (page: Page, part = 'html'): Promise<string[]> => {
  // The Content-Security-Policy would block a script element.
  if (await page.evaluate('globalThis.axe === undefined')) await page.evaluate(axe.source)
  const lines: string[] = []
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    const options = { ...SCHEMES[colorScheme], resultTypes: ['violations'] }
    const violations = await page.evaluate<AxeResults['violations']>(
      `axe.run(${JSON.stringify({ include: part, exclude: LATER_ROWS })}, ${JSON.stringify(options)}).then(({ violations }) => violations)`,
    )
    for (const { id, nodes } of violations)
      for (const { impact, target, failureSummary } of nodes)
        if (impact === 'serious' || impact === 'critical')
          lines.push(`${colorScheme}: ${id} at ${target.join(' ')}: ${failureSummary?.replaceAll(/\s+/g, ' ')}`)
  }
  return lines
}
