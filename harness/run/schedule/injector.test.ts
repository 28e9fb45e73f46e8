import { describe, expect, test } from 'vitest'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { seconds, sleep } from '../../base/clock.ts'
import { episode, runSchedule } from '../../testing/schedules.ts'

describe('timed episodes', () => {
  test('are injected and healed at their times', async () => {
    const { testRun, message } = await runSchedule([episode('kill', { at: 3 })])
    expect(testRun).toEqual(['3 inject kill#0', '3 injected kill#0', '5 heal kill#0', '5 healed kill#0'])
    expect(message).toBeUndefined()
  })

  test('of different faults do not wait for each other', async () => {
    const { testRun } = await runSchedule([episode('slow', { at: 1, for: 8 }), episode('kill', { at: 2, for: 3 })], {
      faults: { slow: { injectS: 6 } },
    })
    expect(testRun).toEqual([
      '1 inject slow#0',
      '2 inject kill#1',
      '2 injected kill#1',
      '5 heal kill#1',
      '5 healed kill#1',
      '7 injected slow#0',
      '15 heal slow#0',
      '15 healed slow#0',
    ])
  })

  test('of the same fault wait until the previous episode is healed', async () => {
    const { testRun } = await runSchedule([episode('kill', { at: 1 }), episode('kill', { at: 3 })], {
      faults: { kill: { healS: 2 } },
    })
    expect(testRun.filter((line) => /inject |healed/.test(line))).toEqual([
      '1 inject kill#0',
      '5 healed kill#0',
      '5 inject kill#1',
      '9 healed kill#1',
    ])
  })

  test('that do not overlap in the plan never overlap in the run', async () => {
    const { testRun } = await runSchedule(
      [episode('slow', { at: 1 }), episode('kill', { at: 4 }), episode('cut', { at: 2, for: 1 })],
      { faults: { slow: { injectS: 6 } } },
    )
    expect(testRun.filter((line) => /inject |healed/.test(line))).toEqual([
      '1 inject slow#0',
      '2 inject cut#2',
      '3 healed cut#2',
      '9 healed slow#0',
      '9 inject kill#1',
      '11 healed kill#1',
    ])
  })

  test('wait for the repair of a system that needs an operator, which begins when all faults are healed', async () => {
    const repairedAt: number[] = []
    const { testRun, warnings } = await runSchedule(
      [episode('kill', { at: 1 }), episode('slow', { at: 2 }), episode('cut', { at: 5 })],
      {
        repair: async (clock) => {
          repairedAt.push(clock.now() / 1e9)
          await sleep(clock, seconds(10))
          throw new Error('y2 is offline')
        },
      },
    )
    expect(repairedAt).toEqual([4])
    expect(testRun).toContain('14 inject cut#2')
    expect(warnings).toEqual(['y2 is offline'])
  })

  test('that cannot start in time cause a warning', async () => {
    const { warnings } = await runSchedule([episode('slow', { at: 1 }), episode('kill', { at: 4 })], {
      faults: { slow: { injectS: 6 } },
      limitS: 5,
    })
    expect(warnings).toEqual(['fault kill #2 was not injected: the main phase ended first'])
  })

  test('are healed when the main phase ends first', async () => {
    const { testRun, message } = await runSchedule([episode('kill', { at: 3, for: 9 })], {
      limitS: 5,
    })
    expect(testRun).toContain('5 healed kill#0')
    expect(message).toBeUndefined()
  })

  test('choose targets that depend only on the seed and the episode index', async () => {
    const targetsOf = async () => {
      const { executed } = await runSchedule(
        [1, 4, 7, 10].map((at) => episode('kill', { at, plan: { targets: 'one' } })),
      )
      return executed.map((one) => ('targets' in one ? one.targets.join() : ''))
    }
    const first = await targetsOf()
    expect(await targetsOf()).toEqual(first)
    expect(new Set(first).size).toBeGreaterThan(1)
  })

  test('choose the same targets regardless of the random choices of earlier episodes', async () => {
    const second = async (before: PlannedEpisode): Promise<unknown> => {
      const one = episode('cut', { at: 4, plan: { targets: 'one' } })
      return (await runSchedule([before, one])).executed.map((each) => 'targets' in each && each.targets)[1]
    }
    const alone = await Promise.all([1, 1.5, 2].map((at) => second(episode('kill', { at }))))
    const drawn = await second(episode('kill', { at: 1, plan: { targets: 'minority' } }))
    expect(new Set([...alone, drawn].map(String)).size).toBe(1)
  })
})

describe('quiet windows', () => {
  test('end active episodes and delay triggered ones', async () => {
    const { testRun } = await runSchedule(
      {
        quiet: [{ at: 4, for: 3 }],
        episodes: [
          episode('cut', { when: { after: { ok: 1 } }, for: 9 }),
          episode('kill', { when: { on: 'healed', episode: 0 } }),
        ],
      },
      {
        beside: async ({ clock, recorder }) => {
          await sleep(clock, seconds(1))
          recorder.ok()
        },
      },
    )
    expect(testRun.filter((line) => /(inject|heal) /.test(line))).toEqual([
      '1 inject cut#0',
      '4 heal cut#0',
      '7 inject kill#1',
      '9 heal kill#1',
    ])
  })
})

describe('episodes that replace each other', () => {
  const chain = [
    episode('cut', { at: 1, for: 2 }),
    episode('cut', { at: 3, for: 2, plan: { targets: ['n2'] } }),
    episode('cut', { when: { on: 'healed', episode: 1 } }),
  ]

  test('are not healed in between', async () => {
    const { testRun, executed } = await runSchedule(chain, {
      faults: { cut: { replaces: true, healS: 1 } },
    })
    expect(testRun.filter((line) => /(inject|healed) /.test(line))).toEqual([
      '1 inject cut#0',
      '3 inject cut#1',
      '3 healed cut#0',
      '5 inject cut#2',
      '5 healed cut#1',
      '8 healed cut#2',
    ])
    expect(executed.map((one) => 'healEvidence' in one && one.healEvidence.summary)).toEqual([
      'replaced by #2: shown',
      'replaced by #3: shown',
      'gone',
    ])
  })

  test('are healed in between if the fault cannot be replaced', async () => {
    const { testRun } = await runSchedule(chain, { faults: { cut: { healS: 1 } } })
    expect(testRun).toContain('4 healed cut#0')
    expect(testRun).toContain('4 inject cut#1')
  })
})

describe('a fault that fails', () => {
  test('ends the run with its name, and everything else is healed', async () => {
    const { testRun, message } = await runSchedule(
      [
        episode('cut', { at: 1, for: 20 }),
        episode('kill', { when: { on: 'installed', episode: 0, plus: 3 }, name: 'second' }),
      ],
      { faults: { kill: { holds: () => false } } },
    )
    expect(message).toBe('fault kill #2 (second) had no effect: not shown')
    expect(testRun).toContain('9.05 injected kill#1 failed')
    expect(testRun).toContain('9.05 healed kill#1')
    expect(testRun).toContain('9.05 healed cut#0')
  })

  test('is only a warning with lenientFaults, and the run continues', async () => {
    const { warnings, message, executed } = await runSchedule(
      [episode('kill', { at: 1 }), episode('kill', { at: 20 })],
      { faults: { kill: { holds: (nth) => nth > 0 } }, lenientFaults: true },
    )
    expect(message).toBeUndefined()
    expect(warnings).toEqual(['fault kill #1 had no effect: not shown'])
    expect(executed.map((one) => 'evidence' in one && one.evidence.held)).toEqual([false, true])
  })

  test('to find a target needs no heal, and the warning gives the reason', async () => {
    const { warnings, message } = await runSchedule([episode('kill', { at: 1 })], {
      faults: { kill: { refuses: 'nobody leads' } },
      lenientFaults: true,
    })
    expect([message, warnings]).toEqual([undefined, ['fault kill #1 had no effect: nobody leads']])
  })

  // Found by a hunt: a disk error crashed a node just after healing another fault had restarted it.
  test('to heal is given more time while another active fault may be blocking the heal', async () => {
    const killWhileCut = (heals: (nowS: number) => boolean) =>
      runSchedule([episode('cut', { at: 1, for: 20 }), episode('kill', { at: 2 })], {
        faults: { kill: { heals } },
      })
    expect((await killWhileCut((nowS) => nowS > 22)).message).toBeUndefined()
    expect((await killWhileCut((nowS) => nowS > 30)).message).toBe('fault kill #2 did not heal: still there')
  })

  test('to inject in time cannot hit a node after the heal', async () => {
    let hits = 0
    const { message } = await runSchedule([episode('kill', { at: 1 })], {
      faults: { kill: { injectS: 130, onHit: () => hits++ } },
      limitS: 200,
    })
    expect([message, hits]).toEqual([expect.stringMatching(/injection timed out/), 0])
  })

  test('to return from inject or heal times out', async () => {
    const inject = await runSchedule([episode('kill', { at: 1 })], {
      faults: { kill: { injectS: 'hang' } },
    })
    expect(inject.message).toBe('fault kill #1 had no effect: its injection timed out after 120 s')
    const heal = await runSchedule([episode('kill', { at: 1 })], {
      faults: { kill: { healS: 'hang' } },
    })
    expect(heal.message).toBe('fault kill #1 did not heal: its heal timed out after 60 s')
  })
})

describe('a fault that misses beside another one', () => {
  const plan = [episode('kill', { at: 1, for: 9 }), episode('pause', { at: 2 }), episode('cut', { at: 11 })]
  const faults = { pause: { holds: (nth: number) => nth > 0 } }

  test('is injected again after that one, for its whole length, and delays the next', async () => {
    const { testRun, message, warnings, executed } = await runSchedule(plan, { faults })
    expect(message).toBeUndefined()
    expect(testRun.filter((line) => /injected|healed/.test(line)).slice(1, 5)).toEqual([
      '10 healed kill#0',
      '10 injected pause#1',
      '12 healed pause#1',
      '12 injected cut#2',
    ])
    expect(executed[1]).toMatchObject({ at: 10, for: 2 })
    expect(warnings).toEqual(['fault pause #2 waits for the end of another fault: not shown'])
  })

  test('ends the run if it misses again', async () => {
    const { message } = await runSchedule(plan, { faults: { pause: { holds: () => false } } })
    expect(message).toBe('fault pause #2 had no effect: not shown')
  })

  test('is not repeated in a hunt', async () => {
    const { testRun } = await runSchedule(plan, { faults, lenientFaults: true })
    expect(testRun.filter((line) => line.includes('injected pause'))).toEqual([expect.stringMatching(/failed$/)])
  })

  test('does not wait for ever if that one misses too', async () => {
    const { message, executed } = await runSchedule(plan, { faults: { ...faults, kill: faults.pause } })
    expect([message, executed.map((one) => 'evidence' in one && one.evidence.held)]).toEqual([
      undefined,
      [true, true, true],
    ])
  })
})

test('a heal that fails beside another fault is repeated after that one', async () => {
  const { testRun, message } = await runSchedule([episode('flag', { at: 1 }), episode('kill', { at: 2, for: 4 })], {
    faults: { flag: { canHeal: (nowS) => nowS >= 6 } },
  })
  expect([message, testRun.at(-1)]).toEqual([undefined, '6 healed flag#0'])
})
