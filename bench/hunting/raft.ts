/** Bugs that are planted in a small server on etcd's raft library, and in a copy of that library. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { type Bug, countSeeds, explainAny, type Project, proveByTest, type Subject } from './bug.ts'

const PACKAGES = ['etcd-server', 'github-gogo-protobuf', 'github-golang-protobuf-1-3'].map(
  (name) => `golang-${name}-dev`,
)

/** Each adds its last text to the library, after the first occurrence of the text before it. */
const INSERTIONS = [
  ['raft.go', 'const None uint64 = 0', '\nvar Bug string'],
  [
    'raft.go',
    'func (r *raft) handleHeartbeat(m pb.Message) {',
    'if Bug == "heartbeat-commit" { m.Commit = min(m.Commit, r.raftLog.lastIndex()) }',
  ],
  [
    'raft.go',
    'commit := min(r.prs.Progress[to].Match, r.raftLog.committed)',
    '\nif Bug == "heartbeat-commit" { commit = r.raftLog.committed }',
  ],
  ['log.go', 'isUpToDate(lasti, term uint64) bool {', 'if Bug == "vote-by-length" { term = l.lastTerm() }'],
] as const

const GO_PATH = 'debian/usr/share/gocode'

const build = async (cwd: string, program: string, ...files: readonly string[]): Promise<void> => {
  const env = { GOPATH: join(cwd, GO_PATH), GO111MODULE: 'off', CGO_ENABLED: '0' }
  await execa('go', ['build', '-trimpath', '-o', program, 'node.go', 'storage.go', ...files], { cwd, env })
}

const rebuild = (cwd: string): Promise<void> => build(cwd, 'server', 'stdio.go')

const project: Project = {
  name: 'raft',
  source: 'corpus/benchmark/raft',
  rebuild,
  async install(folder) {
    const cwd = join(folder, 'debian')
    mkdirSync(cwd)
    await execa('apt-get', ['download', ...PACKAGES], { cwd })
    for (const file of readdirSync(cwd)) await execa('dpkg', ['--extract', file, '.'], { cwd })
    for (const [name, anchor, added] of INSERTIONS) {
      const file = join(folder, GO_PATH, 'src/go.etcd.io/etcd/raft', name)
      const text = readFileSync(file, 'utf8')
      if (!text.includes(anchor)) throw new Error(`${name} lacks "${anchor}"; expected etcd 3.4.23 of Debian 12`)
      writeFileSync(file, text.replace(anchor, `${anchor}${added}`))
    }
    await rebuild(folder)
    await build(folder, 'member', 'member.go', 'network.go', 'discovery.go', 'lease.go', 'compaction.go')
    for (const plan of Object.values(memberPlans)) {
      const { episodes } = JSON.parse(readFileSync(join(folder, plan), 'utf8'))
      for (const nth of [0, 1])
        writeFileSync(join(folder, `${nth}-${plan}`), JSON.stringify({ episodes: [episodes[nth]] }))
    }
  },
}

const specify = (bug: string): Subject => ({
  name: `raft-${bug}`,
  project,
  argv: ['--program', `./server ${bug}`, '--workload', 'lin-kv'],
})

const LOAD = '--nodes 3 --concurrency 9 --rate 40'
/** Many clients that give up soon, so that some reach the new leader, and others the old one. */
const EAGER_READERS = [
  '--concurrency 24 --rate 100 --operation-timeout 500ms',
  '--option threads-per-key=24 --option reads-per-write=6 --option latency=40 --option latency-dist=exponential',
].join(' ')

/** The options that show each bug. `node.go`, `storage.go` and `INSERTIONS` have the mistakes. */
const proofs = {
  'heartbeat-commit': `--plan rotate.json ${LOAD} --time-limit 42 --option latency=20`,
  'vote-by-length': '--plan two-leaders-cut.json --nodes 3 --time-limit 13 --concurrency 20 --placement together',
  'repeated-proposal': `--plan rotate.json ${LOAD} --time-limit 42 --option latency=20`,
  'lease-read': `--plan paused-leader.json --nodes 3 --time-limit 10 ${EAGER_READERS}`,
  'send-before-sync': `--plan crash-again.json ${LOAD} --time-limit 13`,
  'torn-tail': `--plan crash-again.json ${LOAD} --time-limit 13`,
}

const specifyMember = (bug: string): Subject => ({
  name: `raft-${bug === 'correct' ? 'member' : bug}`,
  project,
  argv: ['./system.ts'],
  env: { BUG: bug },
})

/** Each of these bugs of `member.go` needs both episodes of its plan. */
const memberPlans = {
  'wall-clock-lease': 'late-clock.json',
  'lone-bootstrap': 'lonely-joiner.json',
  'replaced-log': 'compact-and-kill.json',
}

const plant = (systems: Pick<Bug, 'subject' | 'control'>, words: string): Bug => ({
  name: systems.subject.name,
  isReal: false,
  area: 'replicated',
  ...systems,
  prove: proveByTest(systems, words),
  seeds: countSeeds(6),
  explains: explainAny,
})

export const raftBugs: readonly Bug[] = [
  ...Object.entries(proofs).map(([bug, words]) => plant({ subject: specify(bug), control: specify('correct') }, words)),
  ...Object.entries(memberPlans).map(([bug, plan]): Bug => {
    const systems = { subject: specifyMember(bug), control: specifyMember('correct') }
    const withPlan = (file: string) =>
      plant(systems, `--workload register --plan ${file} --concurrency 15 --time-limit 12`)
    return { ...withPlan(plan), halves: [0, 1].map((nth) => withPlan(`${nth}-${plan}`).prove(false)) }
  }),
]
