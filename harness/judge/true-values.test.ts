import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { split } from 'shlex'
import { expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { History } from '../../checkers/core/history/history.ts'
import { createTestFolder, writerIn } from '../../results/testing/folders.ts'
import { loadCatalog } from '../base/catalog.ts'
import { MemoryLog } from '../run/pipeline/memory-log.ts'
import { commandIn } from '../testing/command.ts'
import { DEFAULT_CHECK_LIMITS } from './limits.ts'
import { withUserPlugIns } from './own-plug-ins.ts'
import { withTrueValues } from './true-values.ts'

const cwd = createTestFolder()
const schism = (line) => commandIn({ cwd })(...split(line))
const write = writerIn(cwd)
const readLatest = (name) => readFileSync(join(cwd, 'results/runs/latest', name), 'utf8')

const PREFIX = 'fence-0a1b2c3d4e5f6a7b-'
const CHECK = `(history) => {
  const answers = [...history.operations()].filter(({ outcome }) => outcome === 'ok')
  const tokens = answers.map(({ completion }) => completion.value)
  const at = tokens.findIndex((token, nth) => nth > 0 && token <= tokens[nth - 1])
  const summary = tokens[at] + ' after ' + tokens[at - 1]
  return at < 0 ? { valid: true } : { valid: false, anomalies: [{ type: 'fell', summary, ops: [answers[at].invoke.index] }] }
}`
const RISING = {
  checker: `export const rising = defineChecker({ summary: 'tokens rise', check: ${CHECK} })`,
  workload: `export const rising = defineWorkload({
    summary: 'tokens', client: 'id', safe: [], options: {},
    plan: () => ({ generator: repeat({ f: 'generate', value: null }), checkers: { rising: ${CHECK} } }),
  })`,
}

const runServer = (name, kind, step, calls) => {
  write(
    `${name}.ts`,
    `import { defineChecker, defineSimulation, defineWorkload, repeat } from 'schism'
    ${RISING[kind]}
    export default defineSimulation({
      summary: 'tokens', sizes: { default: 1, allowed: [1] },
      claims: () => ({ id: { model: 'linearizable', says: 'tokens only rise' } }),
      program: (world) => {
        let count = 500
        return { receive: ({ src, body }) => world.send(src, {
          type: 'generate_ok', in_reply_to: body.msg_id, value: 'token=${PREFIX}' + (count += ${step}),
        }) }
      },
    })`,
  )
  const workload = kind === 'workload' ? '--workload rising' : ''
  return schism(`test ./${name}.ts ${workload} --seed 1 --time-limit 1 --concurrency 1 --rate ${calls} --faults none`)
}

// The masks are numbered: as texts, they rise up to the ninth, and then fall.
test.each(['checker', 'workload'])('an own %s passes rising tokens, although their masks fall', async (kind) => {
  const { exitCode, stdout, stderr } = await runServer(`rising-${kind}`, kind, 1, 40)
  expect(exitCode, stdout + stderr).toBe(0)
  expect(readLatest('history.jsonl')).toContain('***10***')
})

test('a later check of the masks neither contradicts that verdict nor replaces it', async () => {
  const { exitCode, stdout } = await schism('check results/runs/latest --plug-in ./rising-workload.ts --json')
  expect([exitCode, JSON.parse(stdout).results[0].reasons[0].code]).toEqual([2, 'masked-values'])
  expect(JSON.parse(readLatest('verdict.json')).outcome).toBe('valid')
  expect((await schism('check results/runs/latest --model ./rising-checker.ts')).exitCode).toBe(2)
})

test('a later pass of the masks does not count, because the checker may have changed', async () => {
  await runServer('few', 'checker', 1, 5)
  expect((await schism('check results/runs/latest --plug-in ./few.ts')).exitCode).toBe(2)
})

test('falling tokens are a violation although their masks rise, and no file or output has a token', async () => {
  const { exitCode, stdout, stderr } = await runServer('falling', 'checker', -1, 5)
  expect(exitCode, stdout).toBe(1)
  expect(stdout).toContain('token=***2*** after token=***1***')
  expect(stdout + stderr).not.toContain(PREFIX)
  expect((await execa('grep', ['-rl', PREFIX, 'results'], { cwd, reject: false })).stdout).toBe('')
  expect((await schism('check results/runs/latest --plug-in ./falling.ts')).exitCode).toBe(2)
})

test.each([
  { step: 1, calls: 40, code: 0 },
  { step: -1, calls: 5, code: 1 },
])('a checker of logs sees their true tokens, which change by $step', async ({ step, calls, code }) => {
  const store = `logged${code}`
  write(
    `${store}.ts`,
    `import { defineChecker, defineSimulation } from 'schism'
    export const rising = defineChecker({ summary: 'tokens rise', logs: /granted/, check: (_, __, lines) => {
      const fell = lines.find(({ text }, nth) => nth > 0 && text <= lines[nth - 1].text)
      return fell ? { valid: false, anomalies: [{ type: 'fell', summary: fell.text, ops: [] }] } : { valid: true }
    } })
    export default defineSimulation({
      summary: 'tokens', sizes: { default: 1, allowed: [1] },
      claims: () => ({ id: { model: 'linearizable', says: 'tokens only rise' } }),
      program: (world) => {
        let value = 500
        return { receive: ({ src, body }) => {
          world.log('granted token=${PREFIX}' + (value += ${step}))
          world.send(src, { type: 'generate_ok', in_reply_to: body.msg_id, value })
        } }
      },
    })`,
  )
  const options = `--store ${store} --backend sim --seed 1 --time-limit 1 --rate ${calls} --faults none`
  const { exitCode, stdout } = await schism(`test ./${store}.ts ${options}`)
  expect(exitCode, stdout).toBe(code)
  expect(stdout).not.toContain(PREFIX)
  expect((await execa('grep', ['-rl', PREFIX, store], { cwd, reject: false })).stdout).toBe('')
  expect((await schism(`check ${store}/latest --plug-in ./${store}.ts`)).exitCode).toBe(2)
})

test('no finding and no page of a simulated hunt has a token', async () => {
  const { exitCode, stdout } = await schism('hunt ./falling.ts --jobs 1 --faults kill --store hunted --keep kept')
  expect(exitCode, stdout).toBe(1)
  expect((await execa('grep', ['-rl', PREFIX, 'hunted', 'kept'], { cwd, reject: false })).exitCode).toBe(1)
})

test('a run that is judged in memory, as a branch of a hunt is, gives its checkers the true values too', async () => {
  const catalog = await withUserPlugIns(await loadCatalog(), { plugIns: [join(cwd, 'falling.ts')] })
  const log = new MemoryLog({ catalog, limits: DEFAULT_CHECK_LIMITS })
  const { append } = log.open(JSON.parse(readLatest('run.json')))
  for (const [index, count] of [null, 499, null, 498].entries()) {
    const [type, value] = count ? ['ok', `token=${PREFIX}${count}`] : ['invoke', null]
    append({ index, time: index, process: 0, f: 'generate', type, value })
  }
  const { anomalies } = (await log.judge([])).verdict
  expect(anomalies).toMatchObject([{ summary: 'token=***2*** after token=***1***' }])
})

test('a later check counts if it repeats the proof of the stored violation', async () => {
  expect((await runServer('stuck', 'checker', 0, 5)).exitCode).toBe(1)
  const { stdout } = await schism('check results/runs/latest --plug-in ./stuck.ts --json')
  expect(JSON.parse(stdout).results[0].checkers.rising.valid).toBe(false)
})

test('a shortened secret in a proof, and one in an error, are masked too', () => {
  const secret = 'k3Jd92Lq0xT5q8Zr2LmX0pW4'
  const unmask = withTrueValues({ events: new Map([[0, '{}']]), masks: new Map([[secret, '***1***']]) })
  const judge = (check) => unmask(check, 'own')(History.from([]), unlimited)
  const reason = `got ${secret.slice(0, 10)}…${secret.slice(-8)} twice`
  expect(judge(() => ({ valid: 'unknown', reason })).reason).toBe('got ***1***… twice')
  expect(() => judge(() => BigInt(secret))).toThrow('Cannot convert ***1*** to')
})
