/**
 * Translates Maelstrom's options to schism's, so that a Maelstrom command line runs unchanged. A test with `--bin` also
 * gets Maelstrom's defaults (jepsen-io/maelstrom, src/maelstrom/core.clj).
 */

import { existsSync, readFileSync } from 'node:fs'
import { isolationLevels, listImpliedLevels, resolveIsolationLevel } from '../../checkers/shared/isolation-lattice.ts'
import { consistencyModels } from '../../checkers/shared/promises.ts'
import { quote } from '../../results/command-line.ts'
import { decodeText } from '../../results/utf8.ts'
import { messageOf, UsageError } from '../base/errors.ts'
import { formatDidYouMean } from '../base/suggestion.ts'

type Replacement = (value: string) => readonly string[]

const option = (name: string) => (value: string) => [`--option=${name}=${value}`]
const renamed = (name: string) => (value: string) => [`--${name}=${value}`]
const ignored: Replacement = () => []

/**
 * Picks the strongest promise that one of the models implies. Models that the promise does not cover are checked in
 * addition.
 */
const replaceModels: Replacement = (value) => {
  const levels = value.split(/\s*,\s*/).map((name) => {
    const level = resolveIsolationLevel(name)
    if (level !== undefined) return level
    const hint = formatDidYouMean(name, isolationLevels)
    throw new UsageError(`--consistency-models: unknown model ${JSON.stringify(name)}${hint}`)
  })
  const promise = consistencyModels.find((one) => levels.some((at) => listImpliedLevels(at).has(one)))!
  const others = levels.filter((level) => !listImpliedLevels(promise).has(level))
  return [`--promise=${promise}`, ...(others.length > 0 ? option('also')(others.join()) : [])]
}

/** For each Maelstrom option, a function from its value to the equivalent schism arguments. */
const replacements: Readonly<Record<string, Replacement>> = {
  bin: renamed('program'),
  'node-count': renamed('nodes'),
  nemesis: renamed('faults'),
  'nemesis-interval': renamed('fault-interval'),
  'consistency-models': replaceModels,
  'test-count': renamed('runs'),
  availability: (value) => renamed('expect-availability')(value === 'total' ? '1' : value),
  latency: option('latency'),
  'latency-dist': option('latency-dist'),
  topology: option('topology'),
  'key-count': option('keys'),
  'max-txn-length': option('txn-length'),
  'max-writes-per-key': option('writes-per-key'),
  // Maelstrom inherits these from Jepsen, and does not use them.
  username: ignored,
  password: ignored,
  'ssh-private-key': ignored,
}

export const maelstromOptions = Object.keys(replacements)

const TRANSACTIONS = ['txn-list-append', 'txn-rw-register']

/**
 * The workloads that use each option. Maelstrom ignores it in the others, and scripts pass the same options to all
 * workloads.
 */
const usedBy: Readonly<Record<string, readonly string[]>> = {
  topology: ['broadcast'],
  'consistency-models': TRANSACTIONS,
  'max-txn-length': TRANSACTIONS,
  'key-count': [...TRANSACTIONS, 'kafka'],
  'max-writes-per-key': [...TRANSACTIONS, 'kafka'],
}

/**
 * Maelstrom flags that schism accepts and ignores. schism always keeps logs, and the other flags do nothing in
 * Maelstrom either.
 */
const IGNORED_FLAGS = [
  '--log-stderr',
  '--log-net-send',
  '--log-net-recv',
  '--logging-json',
  '--no-ssh',
  '--strict-host-key-checking',
  '--leave-db-running',
]

/**
 * Options that both tools have, and options that name nodes. This file reads them because Maelstrom's defaults depend
 * on them.
 */
const SHARED = ['program', 'workload', 'concurrency', 'nodes', 'node', 'nodes-file']
const SHORT: Readonly<Record<string, string>> = { '-w': '--workload', '-n': '--node' }
const DEFAULT_NODE_NAMES = ['n1', 'n2', 'n3', 'n4', 'n5']

interface SplitArguments {
  /** The values of the options that this file knows, by name. */
  readonly given: Map<string, string[]>
  readonly others: string[]
  readonly programArguments: string[]
}

const splitWords = (words: readonly string[]): SplitArguments => {
  const found: SplitArguments = { given: new Map(), others: [], programArguments: [] }
  const hasBareArguments = words[0] === 'test' && words.includes('--bin')
  let mayBeValue = true
  for (let at = 0; at < words.length; at++) {
    const word = words[at]!
    if (word === '--') {
      found.programArguments.push(...words.slice(at + 1))
      break
    }
    const name = /^--(.*)/s.exec(Object.hasOwn(SHORT, word) ? SHORT[word]! : word)?.[1] ?? ''
    const isKnown = Object.hasOwn(replacements, name) || SHARED.includes(name)
    const isOption = word.startsWith('-')
    if (isKnown) {
      const value = words[++at]
      if (value === undefined || value.startsWith('--')) throw new UsageError(`${word}: expected a value`)
      found.given.set(name, [...(found.given.get(name) ?? []), value])
    } else if (hasBareArguments && !isOption && !mayBeValue) found.programArguments.push(word)
    else if (!IGNORED_FLAGS.includes(word)) found.others.push(word)
    mayBeValue = isOption && !isKnown && !IGNORED_FLAGS.includes(word)
  }
  return found
}

const readNodesFile = (file: string): string => {
  try {
    return decodeText(readFileSync(file))
  } catch (error) {
    throw new UsageError(`--nodes-file ${file}: ${messageOf(error)}`)
  }
}

/**
 * Finds the node count and the node names. `--nodes` takes names in Maelstrom and a number in schism; a number takes
 * precedence.
 */
const findNodes = ({ given }: SplitArguments): { count: string | undefined; names: readonly string[] } => {
  const nodes = given.get('nodes') ?? []
  const isNumber = (text: string): boolean => /^[-\d.]*$/.test(text)
  const count = given.get('node-count')?.at(-1) ?? nodes.findLast(isNumber)
  if (count !== undefined) return { count, names: [] }
  const files = (given.get('nodes-file') ?? []).map(readNodesFile)
  const lists = [...files, ...nodes, ...(given.get('node') ?? [])]
  return { count, names: lists.flatMap((list) => list.split(/[,\s]+/)).filter(Boolean) }
}

const hasOption = ({ others }: SplitArguments, ...names: readonly string[]): boolean =>
  others.some((word) => names.includes(word.split('=')[0]!))

/** Maelstrom's defaults for the options that were not given, where they differ from schism's. */
const listDefaults = (words: SplitArguments, workload: string): readonly string[] => {
  const { given, others } = words
  const latencyMs = Number(given.get('latency')?.at(-1)) || 0
  const timeoutS = workload === 'lin-kv' ? Math.max(1, latencyMs / 100) : 5
  const hasFaults = given.has('nemesis') || hasOption(words, '--faults', '-f')
  const hasInterval = given.has('nemesis-interval') || hasOption(words, '--fault-interval')
  const needsWrites =
    TRANSACTIONS.includes(workload) &&
    !given.has('max-writes-per-key') &&
    !others.some((word) => word.includes('writes-per-key='))
  const usual = { '--rate': 5, '--time-limit': 60, '--operation-timeout': timeoutS }
  return [
    ...Object.entries(usual).flatMap(([name, value]) => (hasOption(words, name) ? [] : [`${name}=${value}`])),
    ...(hasFaults && !hasInterval ? ['--fault-interval=10'] : []),
    ...(needsWrites ? option('writes-per-key')('16') : []),
  ]
}

const addArguments = (program: string, words: readonly string[]): string =>
  words.length === 0 ? program : [existsSync(program) ? quote(program) : program, ...words.map(quote)].join(' ')

/** Translates a command line; one without `--bin` or `--program` is returned unchanged. @throws UsageError */
export const replaceMaelstromOptions = (argv: readonly string[]): readonly string[] => {
  const plain = argv.flatMap((word, at) =>
    argv.lastIndexOf('--', at) >= 0 ? word : (/^(--[\w-]+)=([^-].*)$/s.exec(word)?.slice(1) ?? word),
  )
  if (!plain.includes('--bin') && !plain.includes('--program')) return argv
  const words = splitWords(plain)
  const { given, others, programArguments } = words
  // Apply Maelstrom's defaults only to a plain test. A plan may have its own parameters, and a hunt chooses them at
  // random.
  const hasDefaults = given.has('bin') && others[0] === 'test' && !hasOption(words, '--plan')
  const isNewRun = ['test', 'hunt'].includes(others[0] ?? '')
  const workload = given.get('workload')?.at(-1) ?? (given.has('bin') && isNewRun ? 'lin-kv' : undefined)
  const { count, names: listed } = findNodes(words)
  const names = hasDefaults && count === undefined && listed.length === 0 ? DEFAULT_NODE_NAMES : listed
  const nodes = Number(count ?? (names.length || DEFAULT_NODE_NAMES.length))
  const concurrency = (given.get('concurrency')?.at(-1) ?? (hasDefaults ? '1n' : undefined))
    // An invalid node count is reported elsewhere.
    ?.replace(/^(\d+)n$/, (_, times) => String(Number(times) * Math.max(nodes || 1, 1)))
  const programs = [...(given.get('bin') ?? []), ...(given.get('program') ?? [])]
  const translated = [...given].flatMap(([name, values]) => {
    if (['bin', 'node-count', ...SHARED].includes(name)) return []
    const isUnused = workload !== undefined && usedBy[name]?.includes(workload) === false
    return isUnused ? [] : replacements[name]!(values.at(-1)!)
  })
  return [
    ...others,
    ...programs.map((program) => `--program=${addArguments(program, programArguments)}`),
    ...Object.entries({ workload, nodes: count, concurrency }).flatMap(([name, value]) =>
      value === undefined ? [] : renamed(name)(value),
    ),
    ...(names.length > 0 ? renamed('node-names')(names.join()) : []),
    ...translated,
    ...(hasDefaults ? listDefaults(words, workload!) : []),
  ]
}
