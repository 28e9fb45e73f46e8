/**
 * Follows docs/tutorials/your-system.md as a newcomer would, in a fresh folder with only the schism package installed.
 * Writes every file and runs every command that the guide shows, and checks that each command ends as documented.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { files, listRuns } from '../../results/store.ts'
import { readGuide, runGuideStep } from '../testing/guide.ts'

const root = join(import.meta.dirname, '../..')
const folder = mkdtempSync(join(tmpdir(), 'schism-guide-'))
const sections = readGuide('tutorials/your-system.md')

/** npm's output from installing the packed package. */
let installed = ''

beforeAll(async () => {
  const pack = ['pack', '--ignore-scripts', '--json', '--pack-destination', folder]
  const { stdout } = await execa('npm', pack, { cwd: root })
  const [{ filename }] = JSON.parse(stdout)
  const install = ['install', '--prefer-offline', '--no-audit', '--no-fund', `./${filename}`]
  installed = (await execa('npm', install, { cwd: folder, all: true })).all
  await runGuideStep(sections[0]!.steps[0]!, folder)
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const followSection = async ({ title, steps }: (typeof sections)[number]): Promise<void> => {
  let at = folder
  for (const step of title === sections[0]!.title ? steps.slice(1) : steps) at = await runGuideStep(step, at)
}

describe('the guide to testing your own system', () => {
  test('uses a package that installs without scripts and has no dangling source maps', () => {
    expect(installed).toContain('added')
    expect(installed).not.toMatch(/warn/i)
    const own = join(folder, 'node_modules', 'schism')
    const names = readdirSync(own, { recursive: true, encoding: 'utf8' })
    expect(names).toContain(join('dist', 'packed', 'harness', 'main.js'))
    expect(names).not.toContain(join('dist', 'node_modules'))
    const maps = names.filter((name) => name.endsWith('.map') && !name.startsWith('node_modules'))
    expect(maps).toEqual([])
  })

  test('has six sections with the expected numbers of steps', () => {
    expect(sections.map(({ steps }) => steps.length)).toEqual([3, 1, 2, 1, 2, 6])
  })

  // The check of a finding starts about ten clusters, one after the other.
  for (const section of sections)
    test(`the commands of the section '${section.title}' end as documented`, () => followSection(section), 1_200_000)

  test.each(['extending', 'any-language'].flatMap((page) => readGuide(`guides/${page}.md`)))(
    'the commands of the section $title in another guide end as documented',
    followSection,
  )

  test('sets up replication: only the primary accepts adds, and every node’s final read has them all', () => {
    const isReplicated = ({ folder: run }: { folder: string }) =>
      JSON.parse(readFileSync(join(run, files.run), 'utf8')).nodes === 3
    // Runs are listed newest first, so this finds the earliest.
    const run = listRuns(join(folder, 'results', 'runs')).findLast(isReplicated)
    const events = readFileSync(join(run!.folder, files.history), 'utf8').trim().split('\n')
    const done = events
      .map((line) => JSON.parse(line) as { type: string; f: string; node?: string; value: unknown })
      .filter(({ type }) => type === 'ok')
    const added = done.filter(({ f }) => f === 'add').map(({ node, value }) => [node, value])
    expect(new Set(added.map(([node]) => node))).toEqual(new Set(['primary']))
    for (const node of ['primary', 'replica-1', 'replica-2']) {
      const last = done.findLast((event) => event.f === 'read' && event.node === node)
      expect(new Set(last?.value as number[])).toEqual(new Set(added.map(([, value]) => value)))
    }
  })

  test('the command that repeats a run sets the variables that its compose file used', async () => {
    const words = '--compose docker-compose.yml --service redis --client redis -w set --faults kill --time-limit 6'
    await runGuideStep({ text: `APPENDONLY=yes npx schism test ${words}` }, folder)
    const isLogged = ({ folder: run }: { folder: string }) =>
      'APPENDONLY' in (JSON.parse(readFileSync(join(run, files.run), 'utf8')).variables ?? {})
    const [run] = listRuns(join(folder, 'results', 'runs')).filter(isLogged)
    const { command } = JSON.parse(readFileSync(join(run!.folder, files.run), 'utf8'))
    expect(command).toMatch(/^APPENDONLY=yes npx schism test /)
    // Without the variable, the kill would lose acknowledged writes.
    const { PATH, HOME } = process.env
    const again = await execa('bash', ['-c', command], {
      cwd: folder,
      reject: false,
      extendEnv: false,
      env: { PATH, HOME, NO_COLOR: '1' },
    })
    expect(again.stdout, again.stderr).toMatch(/^VALID /)
  })

  test('a client program that prints garbage in the middle of a run aborts the run', async () => {
    const compose = join(root, 'examples', 'stdio', 'docker-compose.yml')
    const client = `read -r init; echo '{"type":"init_ok"}'; read -r request; echo out of cheese`
    const words = [
      'test',
      '--compose',
      compose,
      '--service',
      'redis',
      '--client',
      `stdio:${client}`,
      '--workload',
      'register',
      '--time-limit',
      '30',
    ]
    const argv = [join(root, 'bin', 'schism.mjs'), ...words, '--name', 'garbage']
    const result = await execa('node', argv, { cwd: folder, reject: false, env: { NO_COLOR: '1' } })
    expect(result.exitCode, result.stderr).toBe(253)
    expect(result.stdout.replaceAll(/\s+/g, ' ')).toContain('printed "out of cheese": expected one JSON object a line')
  })
})
