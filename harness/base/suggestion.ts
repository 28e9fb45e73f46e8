/** Suggests a correction for a misspelled name. */
import { distance } from 'fastest-levenshtein'

/**
 * For each of schism's names, what other tools call the same thing. A word counts only where that name is among the
 * known ones.
 */
const SYNONYMS: Readonly<Record<string, string>> = {
  // Commands
  test: 'run start exec up',
  hunt: 'fuzz search explore find campaign',
  check: 'analyze analyse verify validate',
  replay: 'rerun repro reproduce repeat retry',
  shrink: 'minimize minimise reduce',
  show: 'report view open inspect log logs compare runs diff',
  list: 'ls',
  init: 'new create setup install',
  clean: 'down prune rm cleanup',
  serve: 'ui web dashboard',
  // Options
  'time-limit': 'duration time timeout seconds length',
  budget: 'duration time timeout time-limit',
  runs: 'history results seeds repeat times',
  concurrency: 'clients threads users vus workers',
  rate: 'rps qps throughput',
  backend: 'cluster',
  nodes: 'replicas node-count size n',
  faults: 'fault nemesis chaos inject failures',
  jobs: 'parallel parallelism j',
  store: 'out output dir out-dir output-dir',
  compose: 'file compose-file docker-compose',
  verbose: 'debug trace v',
  promise: 'consistency model isolation level guarantee',
  consistency: 'promise isolation level',
  // Faults
  kill: 'crash restart reboot sigkill die',
  slow: 'latency delay lag jitter slow-network',
  partition: 'network split netsplit split-brain isolate disconnect',
  pause: 'freeze hang suspend sigstop',
  loss: 'drop packet-loss flaky',
  'clock-jump': 'clock skew time',
  'lose-unsynced': 'power power-failure power-loss',
  // Clients, promises and backends
  postgres: 'pg psql postgresql',
  linearizable: 'strong atomic linear strict',
  'read-your-writes': 'ryw read-my-writes read-own-writes',
  pram: 'fifo',
  eventual: 'eventual-consistency eventually-consistent',
  causal: 'causal-consistency',
  sim: 'simulation simulator simulated',
  'virtual-time': 'virtual deterministic lockstep',
  docker: 'container containers podman compose',
}

/** Returns the known name that the user has probably meant, if any. */
export const findClosestName = (given: string, known: readonly string[]): string | undefined => {
  const word = given.toLowerCase()
  const [synonym] =
    Object.entries(SYNONYMS).find(([name, others]) => known.includes(name) && others.split(' ').includes(word)) ?? []
  const near = known
    .map((name) => ({
      name,
      off: name.startsWith(given) || name.endsWith(`:${given}`) ? 1 : distance(word, name.toLowerCase()),
    }))
    .toSorted((a, b) => a.off - b.off || a.name.length - b.name.length)[0]
  const isNear =
    near !== undefined &&
    near.off < Math.max(2, given.length) &&
    near.off <= Math.max(2, Math.ceil(near.name.length / 3))
  return synonym ?? (isNear ? near.name : undefined)
}

/**
 * Returns the end of an error message about an unknown name: "; did you mean …?" if a known name is similar, otherwise
 * "; known: …".
 */
export const formatDidYouMean = (given: string, known: readonly string[]): string => {
  const meant = findClosestName(given, known)
  if (meant !== undefined) return `; did you mean ${JSON.stringify(meant)}?`
  return known.length === 0 ? '; there are none' : `; known: ${known.join(', ')}`
}
