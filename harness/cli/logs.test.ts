/** What a node logs decides the verdict of each command, and reaches each report. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder, writerIn } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

/** A correct server for IDs. At each restart, it logs the value of its option `says`, or a race. */
const system = (logs = '{}', second = 'undefined') => `
import { defineChecker, defineSimulation } from 'schism'
const race = (name) => \`WARNING: DATA RACE\\nWrite at 0x1 by goroutine 8:\\n  main.\${name}()\`
export default defineSimulation({
  summary: 'ids',
  options: { says: { type: 'text', summary: 'a line', default: 'race' } },
  logs: ${logs},
  claims: () => ({ id: { model: 'linearizable', says: 'no id is given twice' } }),
  program(world, { says }) {
    const started = world.now()
    let count = 0
    const names = world.storage.get('started') ? ['load', ${second}].filter(Boolean) : []
    for (const name of names) world.log(says === 'race' ? race(name) : says)
    world.storage.put('started', true)
    const next = () => [world.self, started, count++].join(' ')
    return {
      receive: ({ src, body }) => world.send(src, { type: 'generate_ok', in_reply_to: body.msg_id, value: next() }),
    }
  },
})
export const calm = defineChecker({
  summary: 'no node panics',
  logs: /^worried/,
  check: (history, limits, [line]) =>
    line ? { valid: false, anomalies: [{ type: 'worry', summary: \`\${line.node}: \${line.text}\`, ops: [] }] } : { valid: true },
})`

const createProject = (...settings: string[]) => {
  const cwd = createTestFolder()
  const write = writerIn(cwd)
  write('ids.mjs', system(...settings))
  const read = (path: string): string => readFileSync(join(cwd, path), 'utf8')
  const schism = (words: string, ...more: string[]) => commandIn({ cwd })(...words.split(' '), ...more)
  return { cwd, write, read, schism }
}

const RUN = './ids.mjs --backend sim -f kill --time-limit 5 --rate 20 --seed 1'
const CORRUPT = 'FATAL: data corruption detected'

test('an alarming line passes, and each report of a test, a hunt and ci quotes it', async () => {
  const { write, read, schism } = createProject()
  const tested = await schism(`test ${RUN} --junit test.xml -o`, `says=${CORRUPT}`)
  const hunted = await schism(`hunt ${RUN} --runs 4 --jobs 1 --junit hunt.xml -o`, `says=${CORRUPT}`)
  const entry = { system: './ids.mjs', backend: 'sim', faults: 'kill', timeLimit: 5, options: { says: CORRUPT } }
  write('schism.config.json', JSON.stringify({ runs: [entry] }))
  const job = await schism('ci --jobs 1')
  expect([tested, hunted, job].map(({ exitCode }) => exitCode)).toEqual([0, 0, 0])
  const ofCi = ['summary.md', 'junit.xml', 'ci.json', 'index.html'].map((name) => read(`results/runs/ci/${name}`))
  for (const text of [tested.stdout, hunted.stdout, job.stdout, read('test.xml'), read('hunt.xml'), ...ofCi])
    expect(text.replaceAll(/\s+/g, ' ')).toContain('data corruption detected')
})

test('the patterns of an option add to those of the system, and a later check needs no logs', async () => {
  const { cwd, schism } = createProject('{ failOn: [/lost/] }')
  expect((await schism(`test ${RUN} -o says=diverged --fail-on-log diverged`)).exitCode).toBe(1)
  expect((await schism(`test ${RUN} -o says=lost --fail-on-log diverged`)).exitCode).toBe(1)
  rmSync(join(cwd, 'results/runs/latest/logs'), { recursive: true })
  expect(await schism('check results/runs/latest')).toMatchObject({ exitCode: 1, stdout: /logged a bug/ })
  expect(await schism(`test ${RUN} --ignore-log (`)).toMatchObject({
    exitCode: 254,
    stderr: expect.stringContaining('--ignore-log: expected a regular expression'),
  })
})

test("a user's checker reads the logs of a run in memory", async () => {
  const { exitCode, stdout } = await createProject().schism(`hunt ${RUN} --runs 4 --jobs 1 -o says=worried --json`)
  expect([exitCode, stdout]).toEqual([1, expect.stringMatching(/n\d: worried/)])
})

test('a hunt minimizes a race, and its known finding does not hide another race', async () => {
  const { write, read, schism } = createProject()
  const hunt = `hunt ${RUN} --runs 4 --jobs 1 --shrink-runs 20`
  expect((await schism(`${hunt} --keep findings/ids/race.json`)).exitCode).toBe(1)
  const finding = JSON.parse(read('findings/ids/race.json'))
  expect(finding.violates).toMatchObject({ anomaly: 'data-race', cause: { place: 'main.load' } })
  expect((await schism('replay findings/ids/race.json')).exitCode).toBe(1)
  write('findings/ids/race.json', JSON.stringify({ ...finding, known: 'later' }))
  expect((await schism(hunt)).exitCode).toBe(0)
  const changed = createProject('{}', "'compact'")
  changed.write('findings/ids/race.json', read('findings/ids/race.json'))
  expect((await changed.schism(hunt)).exitCode).toBe(1)
})
