/**
 * Tests real systems in configurations whose outcome is known, and reports how many seeds give that outcome. Some rows
 * must show a violation; their controls must stay valid under the same faults. Transactional rows name an isolation
 * level that the history must satisfy, one that it must violate, or both.
 *
 *   node scripts/measure/known-answers.mjs [--seeds 10] [--first-seed 1] [--jobs 2] [--time-limit 60] [row …]
 *
 * A run without a verdict, or a valid run with too few operations, is not counted and should be repeated.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../setup.mjs'
import { runSchismAsJson } from './schism.mjs'

/** Isolates the leader for 20 s, which is longer than Patroni's leader lease plus the time to promote a standby. */
const longIsolation = '--template isolate-leader-then-heal:for=20,times=1'
/** Clients cancel a commit that waits more than 500 ms for a standby. */
const cancelled = '--option replication=synchronous --option cancel-after-ms=500'
/** Kills all nodes twice. The 12 s in between let three Galera nodes choose a bootstrap node and serve again. */
const killAll = '--template kill-all-quickly:up=12,times=2'

/**
 * Many clients read several keys in one snapshot while others commit. The long lease prevents failovers on a busy
 * machine.
 */
const longFork =
  '--workload long-fork --rate 4000 --option replication=synchronous --option isolation=repeatable-read --option lease-s=30'
const allWait = `${longFork} --concurrency 30 --option group-size=8`
const someWait = `${longFork} --concurrency 20 --option group-size=4 --option waits=some --faults slow`
/** Keeps each list in use long enough that it is still read after a partition heals. */
const longLists = '--rate 60 --option writes-per-key=2000'

/** Partitions etcd under the watch workload. The low snapshot count makes a lagging member catch up from a snapshot. */
const watches = '--workload watch --faults partition --option snapshot-count=100'

/** Columns: the name, the expected outcome, and the arguments of `schism test`. An indented line continues its row. */
const table = `
redis-partition | violation | redis-sentinel --workload set --faults partition
redis-quiet | valid | redis-sentinel --workload set
etcd-faults | valid | etcd --workload register --faults partition,kill,pause
etcd-serializable | violation | etcd --workload register --faults partition --option reads=serializable --promise linearizable
etcd-serializable-promised | valid | etcd --workload register --faults partition --option reads=serializable
redlock-clocks | violation | redlock --workload lock --faults clock-jump
redlock-stall | violation | redlock --workload lock --option stall-ms=3000 --option lease=ignored
redlock-stall-obeyed | valid | redlock --workload lock --option stall-ms=3000
redlock-pause | valid | redlock --workload lock --faults pause
etcd-lock | violation | etcd --workload set --faults pause --nodes 3 --option set=locked --operation-timeout 15
etcd-lock-fenced | valid | etcd --workload set --faults pause --nodes 3 --option set=fenced --operation-timeout 15
nats-cas | violation | nats --workload register
nats-faults | valid | nats --workload set --faults partition,kill,pause
zookeeper-plain | violation | zookeeper --workload register --faults partition --option reads=plain --promise linearizable
zookeeper-plain-promised | valid | zookeeper --workload register --faults partition --option reads=plain
zookeeper-faults | valid | zookeeper --workload register --faults partition,kill,pause
postgres-power-fsync-off | violation | postgres --workload set --faults lose-unsynced --option fsync=off
postgres-power | valid | postgres --workload set --faults lose-unsynced
nats-power | violation | nats --workload set --faults lose-unsynced
postgres-read-committed | keeps read-committed, breaks snapshot-isolation | postgres --workload list-append --faults kill,pause
postgres-repeatable-read | keeps snapshot-isolation, breaks repeatable-read |
  postgres --workload list-append --faults kill,pause --option isolation=repeatable-read
postgres-serializable | keeps serializable | postgres --workload list-append --faults kill,pause --option isolation=serializable
postgres-serializable-rows | keeps serializable |
  postgres --workload list-append --faults kill,pause --option isolation=serializable --option lists=rows
postgres-write-skew | violation | postgres --workload write-skew --option isolation=repeatable-read --promise serializable
postgres-write-skew-serializable | valid | postgres --workload write-skew --option isolation=serializable
postgres-predicate | violation | postgres --workload predicate --option isolation=repeatable-read --promise serializable
postgres-predicate-serializable | valid | postgres --workload predicate --option isolation=serializable
postgres-bank | violation | postgres --workload bank --promise snapshot-isolation
postgres-bank-snapshots | valid | postgres --workload bank --option isolation=repeatable-read
mariadb-bank | violation | mariadb --workload bank
patroni-isolated | violation | postgres-replicated --workload set ${longIsolation}
patroni-isolated-synchronous | valid | postgres-replicated --workload set ${longIsolation} --option replication=synchronous
patroni-cancelled | violation | postgres-replicated --workload set ${longIsolation} ${cancelled} --option warnings=ignored
patroni-cancelled-heeded | valid | postgres-replicated --workload set ${longIsolation} ${cancelled}
patroni-standby-reads | violation | postgres-replicated --workload register --option reads=standby --promise linearizable
patroni-primary-reads | valid | postgres-replicated --workload register --promise linearizable
patroni-long-fork | violation | postgres-replicated ${allWait} --option reads=own --promise snapshot-isolation
patroni-long-fork-primary | valid | postgres-replicated ${allWait} --promise snapshot-isolation
patroni-long-fork-some-wait | violation | postgres-replicated ${someWait} --option reads=own --promise snapshot-isolation
patroni-long-fork-some-wait-primary | valid | postgres-replicated ${someWait} --promise snapshot-isolation
mariadb-repeatable-read | keeps read-committed, breaks repeatable-read | mariadb --workload list-append --faults kill,pause
mariadb-snapshots | keeps snapshot-isolation, breaks repeatable-read |
  mariadb --workload list-append --faults kill,pause --option snapshot-isolation=on
mariadb-serializable | keeps serializable | mariadb --workload list-append --faults kill,pause --option isolation=serializable
mariadb-replica-reads | keeps read-committed, breaks strong-session-serializable |
  mariadb --workload list-append --nodes 2 --option isolation=serializable --option reads=replica
galera | keeps read-committed, breaks snapshot-isolation | galera --workload list-append
galera-stale | violation | galera --workload register
galera-sync-wait | valid | galera --workload register --option sync-wait=15
galera-kill-all-flush-0 | violation | galera --workload set ${killAll} --option flush=0
galera-kill-all | valid | galera --workload set ${killAll}
galera-power-flush-2 | violation | galera --workload set --faults lose-unsynced --option flush=2
galera-power | valid | galera --workload set --faults lose-unsynced
etcd-lists | keeps strict-serializable | etcd --workload list-append --faults partition,kill,pause
etcd-lists-serializable | keeps serializable, breaks strict-serializable |
  etcd --workload list-append --faults partition --option reads=serializable
redis-lists | keeps strict-serializable | redis-sentinel --workload list-append --option transactions=lua --promise strict-serializable
redis-lists-replica | keeps serializable, breaks strict-serializable |
  redis-sentinel --workload list-append --option transactions=lua --option reads=replica --promise serializable
redis-lists-partition | breaks read-committed |
  redis-sentinel --workload list-append --faults partition ${longLists} --promise read-committed
redis-lists-quiet | keeps strict-serializable | redis-sentinel --workload list-append ${longLists} --promise strict-serializable
etcd-power | valid | etcd --workload set --faults lose-unsynced
etcd-watch | violation | etcd ${watches} --version 3.4.23 --nodes 3
etcd-watch-repaired | valid | etcd ${watches} --version 3.5.30 --nodes 3
etcd-watch-compacted | violation | etcd --workload watch --option compact=20 --version 3.4.23
etcd-watch-compacted-repaired | valid | etcd --workload watch --option compact=20 --version 3.5.30
nats-watch | violation | nats --workload watch --faults partition --version 2.9.10
nats-watch-repaired | valid | nats --workload watch --faults partition --version 2.10.27
zookeeper-watch | violation | zookeeper --workload watch --option watches=mixed --version 3.8.0
zookeeper-watch-repaired | valid | zookeeper --workload watch --option watches=mixed --version 3.9.6
redis-watch | valid | redis-sentinel --workload watch --faults partition,kill
`
const rows = Object.fromEntries(
  table
    .trim()
    .replaceAll(/\n +/g, ' ')
    .split('\n')
    .map((line) => line.split(' | '))
    .map(([name, wanted, args]) => [name, { wanted, args }]),
)

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string', default: '10' },
    'first-seed': { type: 'string', default: '1' },
    jobs: { type: 'string', default: '2' },
    'time-limit': { type: 'string', default: '60' },
    store: { type: 'string', default: join(root, 'results', 'runs') },
  },
})

/** Checks the history at the isolation levels that a row names, and describes the result in the row's format. */
const checkLevels = async (folder, wanted) => {
  const [, keeps] = /keeps ([\w-]+)/.exec(wanted) ?? []
  const [, breaks] = /breaks ([\w-]+)/.exec(wanted) ?? []
  const at = async (level) => {
    const options = ['--model', 'list-append', '--promise', level]
    return (await runSchismAsJson('check', join(folder, 'history.jsonl'), ...options)).results[0]
  }
  const [kept, broken] = [keeps && (await at(keeps)), breaks && (await at(breaks))]
  const says = [
    kept && `${kept.outcome === 'valid' ? 'keeps' : 'does not keep'} ${keeps}`,
    broken && `${broken.outcome === 'violation' ? 'breaks' : 'does not break'} ${breaks}`,
  ]
  return { outcome: says.filter(Boolean).join(', '), proof: (broken ?? kept).anomalies[0] }
}

/** A valid run needs at least this many acknowledged operations to count. */
const MIN_OK_OPERATIONS = 50
const isConclusive = ({ outcome }, ok) => outcome === 'violation' || (outcome === 'valid' && ok >= MIN_OK_OPERATIONS)

const test = async ({ wanted, args }, seed) => {
  const command = `test ${args} --time-limit ${values['time-limit']} --seed ${seed}`
  const document = await runSchismAsJson(...command.split(' '), '--store', values.store)
  const [verdict] = document.results
  const all = readFileSync(join(document.folder, 'history.jsonl'), 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line))
  const events = all.filter(({ process }) => process === 'nemesis')
  const ok = all.filter(({ process, type }) => process !== 'nemesis' && type === 'ok').length
  const judged = isConclusive(verdict, ok)
  const leaders = events
    .flatMap(({ value }) => (value.kind === 'primaries' ? [value.primaries] : []))
    .filter((primaries) => primaries.length === 1)
    .map(([primary]) => primary)
  const changes = leaders.filter((leader, at) => at > 0 && leader !== leaders[at - 1]).length
  const faults = events.filter(({ type, value }) => type === 'ok' && value.phase === 'injected')
  const { outcome, proof } =
    judged && /keeps|breaks/.test(wanted)
      ? await checkLevels(document.folder, wanted)
      : { outcome: verdict.outcome, proof: verdict.anomalies[0] }
  const facts = [`${ok} ok`, `${faults.length} faults`, `${changes} leader changes`]
  if (proof !== undefined) facts.push(`${proof.type} proven by ${proof.ops.length} operations`)
  return {
    outcome,
    judged,
    says: proof?.summary ?? verdict.reasons.map(({ message }) => message).join('; '),
    line: facts.join(', '),
  }
}

const names = positionals.length > 0 ? positionals : Object.keys(rows)
const first = Number(values['first-seed'])
const queue = names.flatMap((name) =>
  Array.from({ length: Number(values.seeds) }, (_, at) => ({ name, seed: first + at })),
)
const counts = new Map(names.map((name) => [name, { found: 0, judged: 0 }]))
const worker = async () => {
  for (let job = queue.shift(); job !== undefined; job = queue.shift()) {
    const { name, seed } = job
    const { outcome, judged, line, says } = await test(rows[name], seed).catch((error) => ({
      outcome: 'no verdict',
      judged: false,
      line: String(error),
    }))
    const count = counts.get(name)
    if (judged) count.judged++
    if (judged && outcome === rows[name].wanted) count.found++
    console.log(`${name} seed ${seed}: ${judged ? '' : 'not counted: '}${outcome} (${line}) ${says ?? ''}`)
  }
}
await Promise.all(Array.from({ length: Number(values.jobs) }, worker))
console.log('\n| row | wanted | k of n |\n| --- | --- | --- |')
for (const [name, { found, judged }] of counts)
  console.log(`| ${name} | ${rows[name].wanted} | ${found} of ${judged} |`)
