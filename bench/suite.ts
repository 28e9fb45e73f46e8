/**
 * `npm run bench -- suite CHECKOUT…`: the processor time of `npm test` in each checkout, side by side. Each needs its
 * dependencies. It gets an empty cache, as on a new machine, and the time includes the build. It needs root.
 */
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { ProcessorTime } from './hunting/processor-time.ts'
import { formatTable } from './measure.ts'

// The benchmarks fix the date, and the tests must not depend on that.
const { SCHISM_START_DATE: _, ...inherited } = process.env

const measure = async (checkout: string) => {
  using cache = mkdtempDisposableSync(join(tmpdir(), 'schism-bench-'))
  const time = new ProcessorTime()
  try {
    const [file, ...words] = time.wrap(['npm', 'test'])
    const env = { ...inherited, XDG_CACHE_HOME: cache.path, SCHISM_EVERY_TEST: 'true' }
    const { failed, all } = await execa(file!, words, {
      cwd: checkout,
      env,
      extendEnv: false,
      reject: false,
      all: true,
    })
    if (failed) {
      console.error(`The tests of ${checkout} have failed:\n${all}`)
      process.exitCode = 1
    }
    return { checkout, tests: all.match(/^ *Tests +(.*)$/m)?.[1] ?? 'none', seconds: time.seconds }
  } finally {
    await time.remove()
  }
}

const results = await Promise.all(process.argv.slice(3).map(measure))
console.log(
  formatTable(
    ['checkout', 'tests', 'processor s', 'ratio'],
    results.map(({ checkout, tests, seconds }) => [checkout, tests, seconds, seconds / results[0]!.seconds]),
  ),
)
