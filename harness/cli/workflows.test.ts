/**
 * Tests the examples in docs/guides/ci.md: the workflows parse and use only existing inputs and options, the
 * configuration is valid, and the action's script passes its inputs to the command.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { describe, expect, test, vi } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { createTestFolder } from '../../results/testing/folders.ts'
import { loadConfig } from '../commands/ci/file.ts'
import { WITHOUT_ISOLATION } from '../testing/built.ts'
import { type ActionJob, playAction } from '../testing/github-action.ts'
import { ciCommand } from './ci.ts'

/** The timeouts are long because these tests run whole matrices, possibly on a busy machine. */
vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 })

const root = join(import.meta.dirname, '..', '..')
const folder = createTestFolder()

const textOf = (path: string): string => readFileSync(join(root, path), 'utf8')
const page = textOf('docs/guides/ci.md')
const blocksOf = (language: string): readonly string[] =>
  [...page.matchAll(new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\``, 'gm'))].map(([, text]) => text!)

interface Step {
  readonly id?: string
  readonly uses?: string
  readonly run?: string
  readonly env?: Readonly<Record<string, string>>
  readonly with?: Readonly<Record<string, unknown>>
}

interface Job {
  readonly 'runs-on': string
  readonly steps: readonly Step[]
}

const action: {
  readonly inputs: Readonly<Record<string, { readonly default: string }>>
  readonly runs: { readonly using: string; readonly steps: readonly Step[] }
} = parse(textOf('action.yml'))

const workflows: readonly Record<string, unknown>[] = blocksOf('yaml').map((text) => {
  const [document, ...more] = parseAllDocuments(text)
  expect([document!.errors, document!.warnings, more]).toEqual([[], [], []])
  return document!.toJS()
})

const gitHub = workflows.filter((workflow) => 'jobs' in workflow)
const gitLab = workflows.filter((workflow) => !('jobs' in workflow))

describe('the example GitHub workflows', () => {
  const steps = gitHub.flatMap(({ jobs }) => Object.values(jobs as Record<string, Job>).flatMap((job) => job.steps))

  test('are named schism and nightly, and have read-only access to the repository', () => {
    expect(gitHub.map(({ name }) => name)).toEqual(['schism', 'nightly'])
    for (const { permissions } of gitHub) expect(permissions).toEqual({ contents: 'read' })
  })

  test('use only inputs that the action has', () => {
    const uses = steps.filter(({ uses }) => uses?.startsWith('OWNER/schism@'))
    expect(uses).toHaveLength(3)
    for (const { with: given = {} } of uses)
      for (const name of Object.keys(given)) expect(Object.keys(action.inputs)).toContain(name)
  })

  test('pin the versions of their actions', () => {
    for (const { uses } of [...steps, ...action.runs.steps])
      if (uses !== undefined) expect(uses).toMatch(/^[\w-]+\/[\w/-]+@(v\d+|main)$/)
  })
})

describe('the GitHub action', () => {
  const step = action.runs.steps.find(({ id }) => id === 'run')!

  const play = (ids: readonly string[], job: Partial<ActionJob>) =>
    playAction({
      action: root,
      workspace: folder,
      runner: createTestFolder(),
      isPlayed: ({ id = '' }) => ids.includes(id),
      ...job,
    })
  const run = (inputs: Readonly<Record<string, string>>) =>
    play(['run'], { inputs, env: { ...WITHOUT_ISOLATION, GITHUB_ACTIONS: '' } })

  test('is composite, and every input reaches its script or a step', () => {
    expect(action.runs.using).toBe('composite')
    const text = JSON.stringify(action.runs)
    for (const name of Object.keys(action.inputs)) expect(text).toContain(`inputs.${name}`)
    // Interpolating an input into a script would allow script injection.
    for (const one of action.runs.steps) expect(one.run ?? '').not.toContain('${{')
    const options = [...step.run!.matchAll(/--(\w+)/g)].map(([, name]) => name!)
    for (const name of options) expect(Object.keys(ciCommand.options!)).toContain(name)
  })

  test('exits with the exit code of schism, and also sets it as an output', async () => {
    const run1 = { system: 'raft', workload: 'register', timeLimit: 2, rate: 50, seeds: 2 }
    const config = 'my config; exit 7.json'
    writeFileSync(join(folder, config), JSON.stringify({ runs: [run1] }))
    const good = await run({
      config,
      backend: 'sim',
      shard: '1/2',
      seed: '5',
      budget: '5m',
      output: 'out 1',
    })
    expect(good).toMatchObject({ exitCode: 0, outputs: { code: '0' } })
    expect(good.log).toMatch(/shard 1 of 2: 1 passed/)
    const half = await run({ merge: 'out 1', output: 'whole' })
    expect(half).toMatchObject({ exitCode: 253, outputs: { code: '253' } })
  })

  test.each([
    ['github-hosted', true],
    ['self-hosted', false],
  ])('on a %s runner, allows user namespaces: %s', async (environment, allowsUserNamespaces) => {
    expect(await play(['namespaces'], { environment })).toMatchObject({ exitCode: 0, allowsUserNamespaces })
  })

  test.each([
    ['uses one image', 'touch -d tomorrow a.image', false, ['a.image']],
    ['builds an image', 'touch -d tomorrow c.image c.image.123', true, ['c.image']],
    ['replaces a damaged image', 'touch -d tomorrow new && mv new a.image', true, ['a.image']],
    ['is killed while it saves an image', 'touch -d tomorrow c.image.123', false, []],
  ])(
    'a job that %s keeps only the used images, and saves them only if one is new',
    async (_, script, isSaved, kept) => {
      const runner = createTestFolder()
      const images = join(runner, 'temp/schism-images')
      mkdirSync(images, { recursive: true })
      for (const name of ['a.image', 'b.image']) writeFileSync(join(images, name), '')
      const { steps } = await play([], {
        runner,
        isPlayed: ({ id, name }) => id === 'run' || name.includes('images'),
        exec: ([file, ...argv], cwd, env) =>
          'SCHISM' in env
            ? execa('sh', ['-c', script], { cwd: env.SCHISM_IMAGE_CACHE!, all: true })
            : execa(file!, argv, { cwd, env, all: true }),
      })
      expect([steps.includes('Save the built images'), readdirSync(images)]).toEqual([isSaved, kept])
    },
  )
})

describe('the GitLab template', () => {
  const jobs = parse(textOf('examples/gitlab-ci.yml'))

  test('defines the job that the example extends, with reports and artifacts', () => {
    const [example] = gitLab
    const extended = Object.values(example!).flatMap((job) => (job as { extends?: string }).extends ?? [])
    expect(extended).toEqual(['.schism', '.schism-shard', '.schism-merge'])
    for (const name of extended) {
      expect(jobs[name].script.every((line: unknown) => typeof line === 'string')).toBe(true)
      expect(jobs[name].artifacts.when).toBe('always')
    }
    expect(jobs['.schism'].artifacts.reports.junit).toBe('results/runs/ci/junit.xml')
  })

  test('uses only options that schism has', () => {
    const options = [...`${textOf('examples/gitlab-ci.yml')}${blocksOf('yaml').at(-1)}`.matchAll(/ (--\w+)/g)]
      .map(([, name]) => name!.slice(2))
      .filter((name) => !['depth', 'branch', 'ignore', 'no'].includes(name))
    for (const name of options) expect(Object.keys(ciCommand.options!)).toContain(name)
  })
})

test('the example configuration is valid', async () => {
  const path = join(folder, 'schism.config.ts')
  writeFileSync(path, blocksOf('ts')[0]!)
  const { config } = await loadConfig(path)
  expect(config).toMatchObject({ budget: 600_000, retries: 2, again: 3 })
  expect(config.runs).toHaveLength(5)
})

test('schism’s own configuration is valid', async () => {
  const { config } = await loadConfig(join(root, 'schism.config.ts'))
  expect(config.runs.length).toBeGreaterThan(0)
})
