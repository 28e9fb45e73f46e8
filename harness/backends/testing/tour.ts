/**
 * A fault that injects and heals other faults one after another, and records what the witness of `probe.pl` sees of
 * each. Each step waits for the one before it, which a schedule with fixed times cannot do.
 */
import { z } from 'zod'
import { type Cluster, defineFault, type Fault, type FaultFamily } from '../../index.ts'

const sights = z.record(z.string(), z.string())
const stop = z.object({ fault: z.string(), plan: z.json(), during: sights, after: sights })
export type Stop = z.infer<typeof stop>
type Faults = Readonly<Record<string, Fault | FaultFamily>>

const CONNECTIONS = ['idle', 'farewell', 'unread', 'send', 'keepalive', 'patient', 'impatient']
const POLL_MS = 50

const command = (cluster: Cluster, words: readonly string[]) => cluster.exec('witness', ['perl', '/probe.pl', ...words])

const look = async (cluster: Cluster, expected: Stop['during']): Promise<Stop['during']> => {
  const pairs = Object.entries(expected)
  const seen = (await command(cluster, ['look', ...pairs.map((pair) => pair.join('='))])).split('\n')
  return Object.fromEntries(pairs.map(([sense], nth) => [sense, seen[nth] ?? '']))
}

const visit = async (cluster: Cluster, faults: Faults, { fault: name, plan, during, after }: Stop): Promise<Stop> => {
  const [family = '', kind = ''] = name.split(':')
  const found = faults[family]!
  const fault = 'kinds' in found ? found.kinds[kind]! : found
  await command(cluster, ['open', ...CONNECTIONS.filter((one) => one in during || one in after)])
  const injection = await fault.inject(cluster, fault.schema.parse(plan))
  while (!(await fault.observe(cluster, injection)).held) await cluster.sleep(POLL_MS)
  const seen = await look(cluster, during)
  await fault.heal(cluster)
  return { fault: name, plan, during: seen, after: await look(cluster, after) }
}

const nothing = async () => ({ held: true, summary: 'each fault was checked and healed in its turn' })

export const createTour = (faults: Faults) =>
  defineFault({
    summary: 'injects each fault in turn',
    schema: z.object({ stops: z.array(stop) }),
    needs: ['partition', 'processes', 'volume', 'disk-rate', 'clock', 'membership', 'spare'],
    evidence: 'that of each fault',
    unknownNodes: () => [],
    plan: () => ({ stops: [] }),
    deadlineMs: () => 900_000,
    async inject(cluster, { stops }) {
      const seen: Stop[] = []
      for (const one of stops) seen.push(await visit(cluster, faults, one))
      return { targets: [], done: { seen } }
    },
    observe: nothing,
    heal: async () => {},
    healed: nothing,
  })
