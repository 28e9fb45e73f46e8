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

const rebuild = async (cwd: string): Promise<void> => {
  const env = { GOPATH: join(cwd, GO_PATH), GO111MODULE: 'off', CGO_ENABLED: '0' }
  await execa('go', ['build', '-trimpath', '-o', 'server', 'node.go', 'storage.go'], { cwd, env })
}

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

export const raftBugs = Object.entries(proofs).map(([bug, words]): Bug => {
  const systems = { subject: specify(bug), control: specify('correct') }
  return {
    name: systems.subject.name,
    isReal: false,
    area: 'replicated',
    ...systems,
    prove: proveByTest(systems, words),
    seeds: countSeeds(6),
    explains: explainAny,
  }
})
