import { expect, test } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import { generateHuntSchedule } from './schedules.ts'

const { faults } = await loadCatalog()
const members = ['n1', 'n2', 'n3'].map((name) => ({ name, role: 'server', serves: true }))

const draw = (kind: 'strikes' | 'relays', names: readonly string[], seed: number) => {
  const { episodes } = generateHuntSchedule({
    kind,
    faults: new Map(names.map((name) => [name, faults.get(name)!])),
    topology: { members, hasPrimaries: false },
    timeLimitS: 10,
    areFaultsEven: true,
    random: random(seed),
  })
  for (const { at = 0, for: length } of episodes) expect(at + length).toBeLessThanOrEqual(10)
  return episodes
}

test('"strikes" schedules often kill a node while its links lose packets', () => {
  let strikes = 0
  for (let seed = 1; seed <= 50; seed++) {
    const episodes = draw('strikes', ['loss', 'kill'], seed)
    const losses = episodes.filter(({ fault }) => fault === 'loss')
    const kills = episodes.filter(({ fault }) => fault === 'kill')
    for (const loss of losses) {
      const { links } = loss.plan as { links: { of: readonly string[] } }
      const hits = kills.filter(
        (kill) =>
          kill.at! >= loss.at! &&
          kill.at! < loss.at! + loss.for &&
          JSON.stringify(kill.plan) === JSON.stringify({ targets: links.of }),
      )
      if (hits.length > 0) strikes++
    }
  }
  expect(strikes).toBeGreaterThan(50)
})

test('"relays" schedules often stop a node that is in both quorums just as the quorum changes', () => {
  let crossings = 0
  for (let seed = 1; seed <= 50; seed++) {
    const episodes = draw('relays', ['partition', 'lose-unsynced'], seed)
    const away = episodes.filter(({ fault }) => fault === 'partition')
    const losses = episodes.filter(({ fault }) => fault === 'lose-unsynced')
    const targetsOf = ({ plan }: (typeof episodes)[number]) => (plan as { targets?: readonly string[] }).targets ?? []
    for (const [nth, next] of away.entries()) {
      const last = away[nth - 1]
      if (last === undefined) continue
      const absent = new Set([...targetsOf(last), ...targetsOf(next)])
      const isCrossing = (loss: (typeof episodes)[number]): boolean =>
        Math.abs(loss.at! - last.at! - last.for) < 0.4 && !absent.has(targetsOf(loss)[0]!)
      if (absent.size === 2 && losses.some(isCrossing)) crossings++
    }
  }
  expect(crossings).toBeGreaterThan(50)
})
