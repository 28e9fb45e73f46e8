/**
 * Executes the steps of action.yml as a runner of GitHub does. actions/cache, actions/upload-artifact, `sudo` and
 * `sysctl` are stand-ins, so a job changes nothing outside the runner's folder and its workspace.
 */

import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { runInNewContext } from 'node:vm'
import { execa } from 'execa'
import { parse } from 'yaml'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import { computeDigest } from '../base/digest.ts'

type Values = Readonly<Record<string, string>>

interface Step {
  readonly name: string
  readonly id?: string
  readonly if?: string
  readonly uses?: string
  readonly with?: Values
  readonly run?: string
  readonly env?: Values
  readonly 'working-directory'?: string
}

export interface ActionJob {
  /** The folder with the action's files. */
  readonly action: string
  readonly workspace: string
  /** A folder for the runner. Its subfolder `storage` has the caches and artifacts, which later jobs may share. */
  readonly runner: string
  readonly inputs?: Values
  /** Default: `github-hosted`. */
  readonly environment?: string
  readonly env?: Values
  /** Default: all steps. */
  isPlayed?(step: Step): boolean
  /** Executes a command with these variables. Default: on this machine, as this user. */
  exec?(argv: readonly string[], folder: string, env: Values): Promise<Executed>
  /** The flags with which tar compresses a cache. */
  readonly compression?: readonly string[]
}

export interface Executed {
  readonly exitCode?: number | undefined
  readonly all: string
}

export interface PlayedJob {
  /** That of the first step that has failed. */
  readonly exitCode: number
  readonly log: string
  /** The names of the steps that ran. */
  readonly steps: readonly string[]
  readonly outputs: Values
  readonly summary: string
  readonly allowsUserNamespaces: boolean
}

const execHere: NonNullable<ActionJob['exec']> = ([file, ...argv], cwd, env) =>
  execa(file!, argv, { cwd, env, all: true, reject: false })

/** The runner starts as Ubuntu does, with restricted user namespaces. Only `sudo` may change that. */
const STAND_INS = {
  sudo: 'shift; AS_ROOT=1 exec "$@"',
  sysctl: `setting=kernel.apparmor_restrict_unprivileged_userns
case "$1 $2 $AS_ROOT" in
  "-n $setting "*) cat "$RUNNER_TEMP/restricted" ;;
  "-w $setting=0 1") echo 0 > "$RUNNER_TEMP/restricted" ;;
  *) exit 1 ;;
esac`,
}

const listLines = (text = ''): readonly string[] => text.split('\n').filter(Boolean)

const createExpressions = (contexts: object) => {
  /** The expressions of the action are JavaScript too, once each name is replaced by its value. */
  const evaluate = (expression: string): unknown => {
    const lookUp = (name: string) =>
      name.split('.').reduce<unknown>((value, key) => fieldsOf(value)[key], contexts) ?? ''
    const code = expression.replaceAll(/\b(inputs|github|runner|steps)\.[\w.-]+/g, (name) =>
      JSON.stringify(lookUp(name)),
    )
    return runInNewContext(code, { always: () => true })
  }
  const expand = (text: string): string => text.replaceAll(/\$\{\{ (.*?) \}\}/g, (_, one) => String(evaluate(one)))
  const expandAll = (values: Values = {}): Values =>
    Object.fromEntries(Object.entries(values).map(([name, text]) => [name, expand(text)]))
  return { evaluate, expand, expandAll }
}

/** The stand-in for GitHub's caches and artifacts. */
const createStorage = (
  { workspace, compression = [] }: ActionJob,
  storage: string,
  run: (argv: readonly string[]) => Promise<void>,
) => {
  // As on GitHub, a cache belongs to its paths, never changes, and is found by its key or the newest with a prefix.
  const nameCache = ({ path, key }: Values): string => `${computeDigest(path!)}-${encodeURIComponent(key!)}`
  const pack = async (name: string, paths: readonly string[]): Promise<void> => {
    const excluded = paths.flatMap((path) => (path.startsWith('!') ? `--exclude=${path.slice(1)}` : []))
    const found = paths.filter((path) => existsSync(resolve(workspace, path)))
    const file = join(storage, name)
    if (found.length > 0 && !existsSync(file)) await run(['tar', ...compression, '-cPf', file, ...excluded, ...found])
  }
  const restore = async (given: Values): Promise<Values> => {
    const savedMs = (name: string): number => statSync(join(storage, name)).mtimeMs
    const saved = readdirSync(storage).toSorted((a, b) => savedMs(b) - savedMs(a))
    const [found] = [given.key!, ...listLines(given['restore-keys'])].flatMap((key) =>
      saved.filter((name) => name.startsWith(nameCache({ ...given, key }))),
    )
    if (found === undefined) return {}
    await run(['tar', '-xPf', join(storage, found)])
    return { 'cache-hit': `${found === nameCache(given)}` }
  }
  return { nameCache, pack, restore }
}

let lastRunId = 0

export const playAction = async (job: ActionJob): Promise<PlayedJob> => {
  const { workspace, runner, isPlayed = () => true, exec = execHere } = job
  const action = parse(readFileSync(join(job.action, 'action.yml'), 'utf8'))
  const [temp, storage] = [join(runner, 'temp'), join(runner, 'storage')]
  const [output, summary, restricted] = ['output', 'summary', 'restricted'].map((name) => join(temp, name))
  const runId = `${++lastRunId}`
  const defaults = Object.entries<{ default: string }>(action.inputs).map(([name, one]) => [name, one.default])
  const steps: Record<string, { outputs: Values }> = {}
  const contexts = {
    inputs: { ...Object.fromEntries(defaults), ...job.inputs },
    github: { action_path: job.action, job: 'test', run_id: runId, run_attempt: '1' },
    runner: { os: 'Linux', environment: job.environment ?? 'github-hosted', temp },
    steps,
  }
  const env = {
    CI: 'true',
    GITHUB_ACTIONS: 'true',
    GITHUB_RUN_ID: runId,
    GITHUB_WORKSPACE: workspace,
    GITHUB_OUTPUT: output!,
    GITHUB_STEP_SUMMARY: summary!,
    RUNNER_OS: 'Linux',
    RUNNER_TEMP: temp,
    ...job.env,
    PATH: [temp, job.env?.PATH ?? process.env.PATH].join(delimiter),
  }
  let [exitCode, log] = [0, '']
  const run = async (argv: readonly string[], folder = workspace, more: Values = {}): Promise<void> => {
    const ended = await exec(argv, folder, { ...env, ...more })
    log += `${ended.all}\n`
    exitCode ||= ended.exitCode ?? 255
  }

  const { evaluate, expand, expandAll } = createExpressions(contexts)
  const { nameCache, pack, restore } = createStorage(job, storage, run)
  const playStep = async (step: Step): Promise<Values> => {
    const given = expandAll(step.with)
    const uses = step.uses?.split('@')[0]
    writeFileSync(output!, '')
    if (uses === 'actions/cache/restore') return restore(given)
    if (uses === 'actions/cache/save') await pack(nameCache(given), listLines(given.path))
    else if (uses === 'actions/upload-artifact') await pack(`artifact-${given.name}-${runId}`, listLines(given.path))
    else if (uses !== undefined) throw new Error(`${uses} has no stand-in`)
    else {
      const folder = expand(step['working-directory'] ?? workspace)
      await run(['bash', '-eo', 'pipefail', '-c', step.run!], folder, expandAll(step.env))
    }
    return Object.fromEntries(listLines(readFileSync(output!, 'utf8')).map((line) => line.split(/=(.*)/)))
  }

  // The job's user makes these, so that it may write to them.
  await run(['mkdir', '-p', temp, storage])
  await run(['touch', output!, summary!, restricted!])
  writeFileSync(summary!, '')
  writeFileSync(restricted!, '1\n')
  for (const [name, text] of Object.entries(STAND_INS))
    writeFileSync(join(temp, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  const played: string[] = []
  for (const step of (action.runs.steps as readonly Step[]).filter(isPlayed)) {
    const condition = step.if ?? 'true'
    if ((exitCode !== 0 && !condition.includes('always()')) || !evaluate(condition)) continue
    played.push(step.name)
    log += `## ${step.name}\n`
    steps[step.id ?? ''] = { outputs: await playStep(step) }
  }
  const outputs = Object.entries<{ value: string }>(action.outputs).map(([name, { value }]) => [name, expand(value)])
  return {
    exitCode,
    log,
    steps: played,
    outputs: Object.fromEntries(outputs),
    summary: readFileSync(summary!, 'utf8'),
    allowsUserNamespaces: readFileSync(restricted!, 'utf8') === '0\n',
  }
}
