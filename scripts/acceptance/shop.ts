/**
 * Tests the shop of `examples/shop` in each way that a user can: with its test file, with a test template, from pytest,
 * from Go, and from its Helm chart. It needs pytest, Go and helm.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { installShop, runInShop, SCHISM, SHOP_SEEDED_BUGS } from '../../harness/testing/shop.ts'
import type { ViolationCount } from '../../results/sequential-test.ts'
import { runUntilShown } from './chance.ts'
import type { Check, Outcome, Part } from './part.ts'

const CORRECT_RUNS = 20
const BACKENDS = ['docker', 'virtual-time']
const TEMPLATE = '--compose compose.yaml compose.template.yaml --client antithesis'
/** The correct shop gets every fault that shows a mistake, and the usual ones. */
const ALL_FAULTS = [...SHOP_SEEDED_BUGS.map(({ fault }) => fault), 'partition', 'pause', 'kill'].join()

/** How often a mistake shows under its fault. */
const USUAL_RATE = { violations: 6, runs: 6 }
const LOWER_RATES: Readonly<Record<string, ViolationCount>> = { 'cache-aside on docker': { violations: 5, runs: 19 } }

const defineCheck = (name: string, run: (shop: string) => Promise<Outcome>): Check => ({
  name,
  run: async ({ folder }) => {
    await installShop(join(folder, 'shop'))
    return run(join(folder, 'shop'))
  },
})

const test = async (shop: string, bug: string, words: string) => {
  const { stdout, stderr } = await runInShop(shop, bug, `${SCHISM} test ${words} --json`.split(' '))
  const { results } = JSON.parse(stdout || '{}')
  if (results === undefined) throw new Error(stderr.trim().split('\n').at(-1))
  return results as readonly { outcome: string; anomalies: readonly { checker: string }[] }[]
}

const pass = async (shop: string, words: string, runs: number): Promise<Outcome> => {
  const results = await test(shop, 'none', `${words} --seed 1 --runs ${runs}`)
  const valid = results.filter(({ outcome }) => outcome === 'valid').length
  return { passed: valid === runs, note: `${valid} of ${runs} runs are valid` }
}

const catchMistake = (shop: string, bug: string, words: string, checker: string, rate: ViolationCount = USUAL_RATE) =>
  runUntilShown(rate, 1, async (seed) => {
    const { outcome, anomalies } = (await test(shop, bug, `${words} --seed ${seed}`))[0]!
    return { passed: anomalies.some((one) => one.checker.endsWith(checker)), note: outcome }
  })

/** The command must pass for the correct shop, and report a violation for the mistake. */
const runOtherTest = async (shop: string, bug: string, argv: readonly string[]): Promise<Outcome> => {
  const correct = await runInShop(shop, 'none', argv)
  const broken = await runInShop(shop, bug, argv)
  const passed = correct.exitCode === 0 && broken.failed && broken.all.includes('VIOLATION')
  return {
    passed,
    note: passed ? `passes, and catches ${bug}` : `${correct.all} ${broken.all}`.slice(-300),
  }
}

/** Puts the manifests in the place of the compose file, so that the same test file runs. */
const renderChart = async (shop: string, bug: string): Promise<void> => {
  writeFileSync(join(shop, 'Dockerfile.chart'), 'FROM schism-shop-base\nCOPY src /app/src\n')
  writeFileSync(join(shop, 'Dockerfile.chart.dockerignore'), '')
  const commands = [
    'docker build -t schism-shop-base .',
    'docker build -t schism-shop -f Dockerfile.chart .',
    `helm template shop chart --set image=schism-shop --set bugs=${bug} > compose.yaml`,
  ]
  const { failed, all } = await runInShop(shop, bug, ['sh', '-c', `rm -f .dockerignore && ${commands.join(' && ')}`])
  if (failed) throw new Error(all.split('\n').at(-1))
}

/** A hunt with default faults must find the mistake, and `ci` must then fail on the finding that it has kept. */
const huntAndKeep = async (shop: string, bug: string): Promise<Outcome> => {
  const schism = (words: string) => runInShop(shop, bug, `${SCHISM} ${words}`.split(' '))
  const hunt = await schism('hunt --backend virtual-time --seed 1 --runs 200 --shrink 90s --keep findings')
  const entry = {
    system: './shop.schism.js',
    backend: 'virtual-time',
    timeLimit: 2,
    faults: 'none',
  }
  writeFileSync(join(shop, 'schism.config.json'), JSON.stringify({ findings: 'findings', runs: [entry] }))
  const { stdout, stderr } = await schism('ci --json')
  const cases: readonly { name: string; outcome: string }[] = JSON.parse(stdout || '{}').cases ?? []
  const finding = cases.find(({ name }) => name.startsWith('finding'))
  const passed = hunt.exitCode === 1 && finding?.outcome === 'violation'
  return {
    passed,
    note: passed ? 'found, minimized and replayed' : `${hunt.exitCode}: ${stderr.slice(-200)}`,
  }
}

const [NO_LOCK] = SHOP_SEEDED_BUGS

export const shop: Part = {
  name: 'shop',
  checks: [
    ...BACKENDS.flatMap((backend) => {
      const words = `--backend ${backend} --time-limit 10`
      return [
        ...SHOP_SEEDED_BUGS.map(({ bug, fault, invariant }) =>
          defineCheck(`${bug} on ${backend}`, (shop) =>
            catchMistake(shop, bug, `${words} --faults ${fault}`, invariant, LOWER_RATES[`${bug} on ${backend}`]),
          ),
        ),
        defineCheck(`correct on ${backend}`, (shop) => pass(shop, `${words} --faults ${ALL_FAULTS}`, CORRECT_RUNS)),
        defineCheck(`template: correct on ${backend}`, (shop) => pass(shop, `${TEMPLATE} ${words}`, 2)),
        defineCheck(`template: no-lock on ${backend}`, (shop) =>
          catchMistake(shop, NO_LOCK.bug, `${TEMPLATE} ${words} --faults ${NO_LOCK.fault}`, 'antithesis'),
        ),
      ]
    }),
    defineCheck('hunt and ci', (shop) => huntAndKeep(shop, NO_LOCK.bug)),
    defineCheck('python: pytest', (shop) => runOtherTest(shop, 'no-payment-key', ['pytest', '-q', 'python'])),
    defineCheck('go: go test', (shop) => runOtherTest(shop, 'no-lock', ['sh', '-c', 'cd go && go test -count=1'])),
    defineCheck('chart: correct', (shop) => renderChart(shop, 'none').then(() => pass(shop, '--time-limit 10', 2))),
    defineCheck('chart: no-lock', async (shop) => {
      await renderChart(shop, NO_LOCK.bug)
      return catchMistake(shop, NO_LOCK.bug, `--time-limit 10 --faults ${NO_LOCK.fault}`, NO_LOCK.invariant)
    }),
  ],
}
