/** Plays jobs on hosted runners: the README's classic run, and the GitHub action. Each job gets a new machine. */
import { cpSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type PlayedJob, playAction } from '../../../harness/testing/github-action.ts'
import { root } from '../../setup.mjs'
import type { Context, Outcome, Part } from '../part.ts'
import { home, type Machine, withMachine } from './machine.ts'
import { createOutside } from './outside.ts'

const CLASSIC_RUN = /^npx (schism test etcd .*)$/m.exec(readFileSync(join(root, 'README.md'), 'utf8'))![1]!

/** The registry's base image is not the published one, so it has another digest than the one that a release pins. */
const UNPIN = `sed -i -z 's/"images": {[^}]*}/"images": {}/' node_modules/schism/dist/locks/downloads.json`

const [action, workspace] = [join(home, 'action'), join(home, 'project')]

/** Makes the files of a new runner: schism as GitHub downloads an action, and the project. @returns their folder */
const checkOut = async ({ exec, folder }: Context): Promise<string> => {
  const files = join(folder, 'home')
  mkdirSync(join(files, 'action'), { recursive: true })
  const copy = 'git ls-files -zco --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -xC "$0"'
  await exec(['bash', '-c', copy, join(files, 'action')])
  cpSync(join(import.meta.dirname, 'project'), join(files, 'project'), { recursive: true })
  return files
}

const lastLine = (log: string): string => log.trim().split('\n').at(-1)!

const playClassicRun = async (context: Context): Promise<Outcome> => {
  const [outside, files] = [await createOutside(), await checkOut(context)]
  const script = `npm install --no-audit --no-fund ../schism-*.tgz && ${UNPIN} && npx ${CLASSIC_RUN}`
  await context.exec(['npm', 'pack', '--ignore-scripts', '--silent', '--pack-destination', files])
  const { exitCode, all } = await withMachine(context, outside, files, ({ exec, env }) =>
    exec(['bash', '-ec', script], workspace, env),
  )
  return { passed: exitCode === 0, note: /^VALID.*/m.exec(all)?.[0] ?? `exit code ${exitCode}: ${lastLine(all)}` }
}

type TimedJob = PlayedJob & { readonly seconds: number }

const playJob = async ({ exec, env, measureTime }: Machine, inputs: Record<string, string>): Promise<TimedJob> => {
  const before = await measureTime()
  const job = await playAction({ action, workspace, runner: home, inputs, env, exec, compression: ['--zstd'] })
  return { ...job, seconds: Math.round((await measureTime()) - before) }
}

const listFaults = (job: PlayedJob, isFirst: boolean): readonly string[] =>
  Object.entries({
    [`exits with ${job.exitCode}`]: job.exitCode !== 0,
    'leaves user namespaces restricted': !job.allowsUserNamespaces,
    [`${isFirst ? 'does not build' : 'builds'} schism`]: job.steps.includes('Build schism') !== isFirst,
    [`${isFirst ? 'does not build' : 'builds'} the image`]: /image \S+: building/.test(job.log) !== isFirst,
    [`${isFirst ? 'does not save' : 'saves'} the image`]: job.steps.includes('Save the built images') !== isFirst,
  }).flatMap(([fault, holds]) => (holds ? fault : []))

/** The third job makes one short run, so all of its processor time is an upper bound for the time to a first run. */
const playJobs = async (context: Context): Promise<Outcome> => {
  const [outside, files] = [await createOutside(), await checkOut(context)]
  const jobs: TimedJob[] = []
  for (const inputs of [{}, { hunt: 'level-2' }, { config: 'one-run.json' }]) {
    const job = await withMachine(context, outside, files, async (machine) => {
      const played = await playJob(machine, inputs)
      // Only the caches and artifacts outlive a runner.
      rmSync(join(files, 'storage'), { recursive: true, force: true })
      cpSync(join(home, 'storage'), join(files, 'storage'), { recursive: true, preserveTimestamps: true })
      return played
    })
    const faults = listFaults(job, jobs.push(job) === 1)
    if (faults.length > 0) return { passed: false, note: `job ${jobs.length} ${faults.join(', ')}` }
  }
  const [, runs, earlier] = /: (\d+) runs? .* (\d+) more in earlier hunts of this build/.exec(jobs[1]!.log) ?? []
  const second = runs ? `adds ${runs} runs to the ${earlier} of job 1` : 'does not continue the hunt of job 1'
  const note = `job 2 ${second}; a job with one run and the cache takes ${jobs[2]!.seconds} processor seconds`
  return { passed: runs !== undefined, note }
}

export const hostedRunner: Part = {
  name: 'hosted-runner',
  // The processor time of a job is that of all commands that this process has started.
  runsAlone: true,
  checks: [
    { name: 'classic run', run: playClassicRun },
    { name: 'action', run: playJobs },
  ],
}
