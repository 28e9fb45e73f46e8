/**
 * `npm run bench -- leaders [CHECKOUT]`: compares the leaders that schism infers from the traffic with the logs of two
 * servers, on etcd's and on HashiCorp's Raft. It needs what the benchmark of hunts needs.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { random } from '../harness/base/random.ts'
import { pathInPackage } from '../harness/base/version.ts'
import { roundSeconds } from '../harness/run/schedule/times.ts'
import { files, listRuns } from '../results/store.ts'
import type { Command } from './hunting/bug.ts'
import { raftBugs } from './hunting/raft.ts'
import { Workbench } from './hunting/workbench.ts'

/** The inference was tuned on the first three seeds. */
const SEEDS = [4, 5, 6]
const ROUNDS = 10
const FAULTS = [
  { fault: 'partition', plan: { shape: 'isolate', targets: 'leader' } },
  { fault: 'partition', plan: { shape: 'isolate', targets: { role: 'followers', pick: 'one' } } },
  { fault: 'pause', plan: { targets: 'leader' } },
  { fault: 'kill', plan: { targets: 'leader' } },
]

const workbench = new Workbench(process.argv[3] ?? pathInPackage('.'), new AbortController().signal)
const write = (name: string, text: string): string => {
  writeFileSync(join(workbench.folder, name), text)
  return join(workbench.folder, name)
}

const SILENT_CONSUL = `import { consul } from 'schism/systems'
const { primaries, ...system } = (await consul()).system
export default system`

/** `victory` matches what a node logs when it has won, and captures the term. */
const servers: Record<string, Command & { readonly victory: RegExp }> = {
  "etcd's Raft": { ...raftBugs[0]!.control, victory: /became leader at term (\d+)/g },
  Consul: {
    argv: [write('consul.mjs', SILENT_CONSUL), '--workload', 'register'],
    victory: /entering candidate state.*term=(\d+)(?:(?!entering candidate)[\s\S])*?entering leader state/g,
  },
}

/** Like the rounds of a hunt. Some faults end before the failover, so that candidates lose. */
const planRounds = (seed: number) => {
  const chance = random(seed)
  let endS = 4
  const rounds = Array.from({ length: ROUNDS }, () => {
    const episode = { at: endS, for: roundSeconds(1 + 3 * chance.float()), ...chance.pick(FAULTS) }
    endS = roundSeconds(endS + episode.for + 0.1 + 2 * chance.float())
    return episode
  })
  const latency = {
    at: 0,
    for: endS,
    fault: 'slow',
    plan: { links: { of: 'all' }, ms: 10 * (1 + (seed % 3)), jitterMs: 5 },
  }
  return { endS, schedule: { load: 'bursts', episodes: [latency, ...rounds] } }
}

const readLeaders = (folder: string, victory: RegExp) => {
  const read = (name: string) => readFileSync(join(folder, name), 'utf8')
  const nodes: string[] = JSON.parse(read(files.run)).members.map(({ name }: { name: string }) => name)
  const logged = nodes
    .flatMap((node) =>
      [...read(`logs/${node}.log`).matchAll(victory)].map(([, term]) => ({ node, term: Number(term) })),
    )
    .toSorted((a, b) => a.term - b.term)
    .map(({ node }) => node)
    .filter((node, nth, all) => node !== all[nth - 1])
  const inferred = [...read(files.history).matchAll(/"primaries":\["(\w+)"/g)].map(([, node]) => node)
  return { logged, inferred }
}

try {
  for (const [name, server] of Object.entries(servers)) {
    const changes = { logged: 0, inferred: 0 }
    for (const seed of SEEDS) {
      const { endS, schedule } = planRounds(seed)
      const plan = write('plan.json', JSON.stringify(schedule))
      const words = `--nodes 3 --concurrency 12 --rate 30 --operation-timeout 2s --time-limit ${endS + 3} --seed ${seed}`
      const argv = ['test', ...server.argv, '--backend', 'virtual-time', '--plan', plan, ...words.split(' ')]
      const { store, outcome } = await workbench.execute({ ...server, argv })
      const { logged, inferred } = readLeaders(listRuns(store)[0]!.folder, server.victory)
      console.error(
        `${name}, seed ${seed}, ${outcome}\n  logged   ${logged.join(' ')}\n  inferred ${inferred.join(' ')}`,
      )
      changes.logged += logged.length - 1
      changes.inferred += inferred.length - 1
    }
    console.log(`${name}: ${changes.inferred} inferred changes of leader, ${changes.logged} in the logs`)
  }
} finally {
  workbench.remove()
}
