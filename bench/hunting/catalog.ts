/** The known bugs of `corpus/known-bugs/` that a workload can show, and that have a control. */
import { pathInPackage } from '../../harness/base/version.ts'
import { readKnownBugs } from '../../results/contracts/known-bug.ts'
import { type Bug, countSeeds, type Finding, type Subject } from './bug.ts'

const known = readKnownBugs(pathInPackage('corpus/known-bugs'))

/** What tells a bug from the others of its version. All that is given must hold. */
interface Signature {
  /** Matches `type: summary` of an anomaly. */
  readonly anomaly: RegExp
  /** Each matches a `name=value` among the options of the run. Without them, the faulty code does not execute. */
  readonly options?: readonly RegExp[]
  /** An option with which another bug of the version has the same anomaly. */
  readonly without?: string
  /** Matches one of the faults that took effect. */
  readonly fault?: RegExp
  /** Matches none of them. */
  readonly withoutFault?: RegExp
  readonly nodes?: number
}

const hasSignature = (finding: Finding, signature: Signature): boolean => {
  const { anomaly, options = [], without, fault, withoutFault, nodes } = signature
  const given = Object.entries(finding.options).map(([name, value]) => `${name}=${value}`)
  return (
    finding.anomalies.some(({ type, summary }) => anomaly.test(`${type}: ${summary}`)) &&
    options.every((pattern) => given.some((option) => pattern.test(option))) &&
    given.every((option) => option !== without) &&
    (fault === undefined || finding.faults.some((name) => fault.test(name))) &&
    !finding.faults.some((name) => withoutFault?.test(name)) &&
    (nodes === undefined || finding.nodes === nodes)
  )
}

/** @param words the system, its version, and further arguments */
const specify = (words: string): Subject => {
  const [system, version, ...more] = words.split(' ')
  const name = [system, version, ...more.filter((word) => !word.startsWith('--'))].join('-')
  return { name, argv: [system!, '--version', version!, ...more] }
}

const defineBug = (name: string, area: Bug['area'], subject: string, control: string, signature: Signature): Bug => {
  const { virtualTime } = known.get(name)!
  const replay = ['replay', name, ...(virtualTime ? ['--backend', 'virtual-time'] : [])]
  return {
    name,
    isReal: true,
    area,
    subject: specify(subject),
    control: specify(control),
    prove: (isControl) => ({ argv: isControl ? [...replay, '--control'] : replay }),
    seeds: virtualTime?.seed === undefined ? countSeeds(3) : [virtualTime.seed],
    explains: (finding) => hasSignature(finding, signature),
  }
}

const ETCD = 'etcd 3.5.30'
// These controls have other bugs, or promise less by default. Their further arguments avoid that.
const GALERA = 'galera 26.4.23 --option sync-wait=15 --workload register'
// InnoDB shows a commit to readers before it has synced it (`trx_t::commit_state`). These faults make that time long.
const MARIADB = 'mariadb 11.8 --option snapshot-isolation=on --without-faults syscall:hold,disk-slow,disk-stall'
const NATS = 'nats 2.15.1 --option sync=always'
const POSTGRES = 'postgres 15.18 --option sql-without=by-tid-range'
// No registry has a later version, and this one survives neither restarts nor pauses (`corpus/benchmark/README.md`).
const TARANTOOL = 'tarantool 2.6.0 --option reads=confirmed --faults partition,slow'
const ZOOKEEPER = 'zookeeper 3.9.6'

const LOST_UPDATE = /^(wrong-total|lost-update|G-single):/
const MISSING_DELETE = /^missing: .*without \S+=null of/
const CRASH = /kill|crash|lose-unsynced|restart/

export const catalogBugs: readonly Bug[] = [
  defineBug('etcd-progress-notice-too-early', 'replicated', 'etcd 3.4.23', ETCD, { anomaly: /^after-progress:/ }),
  defineBug('etcd-stale-read', 'replicated', 'etcd 3.4.23', ETCD, { anomaly: /^stale-read:/, fault: /pause|hold/ }),
  defineBug('etcd-watch-goes-back', 'replicated', 'etcd 3.4.23', ETCD, {
    anomaly: /^out-of-order:/,
    without: 'progress=yes',
    fault: /./,
  }),
  defineBug('etcd-watch-misses-delete', 'replicated', 'etcd 3.4.23', ETCD, {
    anomaly: MISSING_DELETE,
    options: [/^compact=[1-9]/],
    without: 'progress=yes',
  }),
  defineBug('etcd-future-watch-gets-old-changes', 'replicated', 'etcd 3.5.16', ETCD, { anomaly: /^before-start:/ }),
  defineBug('etcd-compaction-crash-loses-delete', 'storage', 'etcd 3.5.16', ETCD, {
    anomaly: MISSING_DELETE,
    fault: CRASH,
  }),
  defineBug('etcd-single-node-loses-writes', 'storage', 'etcd 3.3.25', ETCD, {
    anomaly: /^(lost|stale-read|nonlinearizable):/,
    fault: CRASH,
    nodes: 1,
  }),
  defineBug('galera-stale-read', 'replicated', 'galera 26.4.23', GALERA, {
    anomaly: /^stale-read:/,
    // A write that a power failure has lost looks the same.
    withoutFault: /crash|lose-unsynced/,
  }),
  defineBug(
    'graphile-worker-crash-on-completion',
    'application',
    'graphile-worker 0.18.0',
    'graphile-worker 0.18.0 --option rejections=logged',
    { anomaly: /^crash: .*(ECONN|Connection terminated|terminating connection)/ },
  ),
  defineBug('mariadb-lost-update', 'storage', 'mariadb 10.11 --option snapshot-isolation=stock', MARIADB, {
    anomaly: LOST_UPDATE,
  }),
  defineBug('nats-two-compare-and-sets', 'replicated', 'nats 2.9.10', NATS, {
    anomaly: /^nonlinearizable: .*did compare-and-set (\S+) to .*did compare-and-set \1 to /,
  }),
  defineBug('postgres-merge-lost-update', 'storage', 'postgres 15.17', POSTGRES, {
    // If the other transaction has deleted the row, the MERGE inserts a second one beside that of its snapshot.
    anomaly: new RegExp(`${LOST_UPDATE.source}|^malformed-answer: .*at most one row for a key`),
    options: [/^(writes=merge|sql=generated)$/, /^isolation=(repeatable-read|serializable)$/],
  }),
  defineBug('tarantool-dirty-read', 'replicated', 'tarantool 2.6.0', TARANTOOL, {
    anomaly: /^(dirty-read|G1a):/,
  }),
  defineBug('zookeeper-stale-server', 'replicated', 'zookeeper 3.9.3', ZOOKEEPER, { anomaly: /^divergence:/ }),
  defineBug('zookeeper-watch-misses-changes', 'replicated', 'zookeeper 3.8.0', ZOOKEEPER, {
    anomaly: /^(undelivered|missing):/,
    options: [/^watches=mixed$/],
  }),
]
