import { setTimeout as wait } from 'node:timers/promises'
import { expect, it } from 'vitest'
import type { Logs, PrintedLine } from '../../plugin/capabilities/logs.ts'
import { toySystem, withCluster } from './testing/toy-cluster.ts'

const ticking =
  '$| = 1; print "start $$\\n"; while (1) { print "tick ", ++$n, "\\n"; select(undef, undef, undef, 0.02) }'

/** Waits until both nodes have printed their start line, which a later listener must not receive. */
async function untilBothTick(logs: Logs): Promise<void> {
  const nodes = new Set<string>()
  const stop = await logs.follow(({ node, text }) => {
    if (text.startsWith('tick')) nodes.add(node)
  })
  await expect.poll(() => nodes.size, { timeout: 30_000 }).toBe(2)
  stop()
}

it('each new line that a node prints is delivered exactly once, also across a restart', () =>
  withCluster(
    {
      nodes: 2,
      system: toySystem({
        spec: () => ({ argv: ['perl', '-e', ticking], dataFolder: '/data' }),
        ready: async () => {},
      }),
    },
    async (cluster) => {
      await untilBothTick(cluster.logs!)
      const heard: PrintedLine[] = []
      const stop = await cluster.logs!.follow((line) => heard.push(line))
      const ticks = (node: string, lines = heard) =>
        lines
          .filter((line) => line.node === node && line.text.startsWith('tick'))
          .map(({ text }) => Number(text.split(' ')[1]))
      await expect.poll(() => ticks('n1').length, { timeout: 30_000 }).toBeGreaterThan(20)
      await expect.poll(() => ticks('n2').length, { timeout: 30_000 }).toBeGreaterThan(0)
      const first = ticks('n1')
      // No line is missing or out of order, starting from the first one received.
      expect(first).toEqual(first.map((_, at) => first[0]! + at))

      await cluster.processes!.kill(['n1'])
      await wait(150)
      expect(heard.filter(({ text }) => text.startsWith('start'))).toEqual([])
      await cluster.processes!.start(['n1'])
      // The last lines of the killed process may arrive after the kill has returned.
      const findStart = () => heard.findIndex(({ text }) => text.startsWith('start'))
      await expect.poll(findStart, { timeout: 30_000 }).not.toBe(-1)
      const [before, after] = [ticks('n1', heard.slice(0, findStart())), () => ticks('n1', heard.slice(findStart()))]
      await expect.poll(() => after().length, { timeout: 30_000 }).toBeGreaterThan(10)
      const started = heard.filter(({ text }) => text.startsWith('start'))
      expect(started).toEqual([{ node: 'n1', text: expect.stringMatching(/^start \d+$/) }])
      expect(before).toEqual(before.map((_, at) => first[0]! + at))
      expect(after()).toEqual(after().map((_, at) => 1 + at))

      stop()
      const last = heard.length
      await wait(150)
      expect(heard).toHaveLength(last)
    },
  ))
