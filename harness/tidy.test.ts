/**
 * Project rules that a test can check: where clocks, random numbers and process exits may be used, and how long files
 * may grow. An unused permission is an error too, so that these lists stay accurate.
 */
import { describe, expect, test } from 'vitest'
import { allSources, folders, product, sources, withoutComments } from './testing/sources.ts'

describe('access to the outside world', () => {
  const only = (what: RegExp, homes: readonly string[]): void => {
    const users = product
      .filter(({ folder }) => folders.includes(folder))
      .filter(({ text }) => what.test(withoutComments(text)))
      .map(({ path }) => path)
    expect(users.toSorted()).toEqual([...homes].toSorted())
  }

  test('only clock.ts, two parts of worker nodes and the page of a hunt read a clock', () => {
    const homes = ['harness/base/clock.ts', 'systems/workers/shared/journal.ts', 'systems/workers/shared/locks.ts']
    // The script in the page of a hunt reads the clock of the browser.
    only(/\bDate\.now|\bnew Date\(\)|\bperformance\.now|\bhrtime/, [...homes, 'results/report/render/hunt.ts'])
  })

  test('only the main programs of schism and of worker nodes call process.exit', () => {
    only(/\bprocess\.exit\b/, ['harness/main.ts', 'systems/workers/shared/runtime.ts'])
  })

  const platform = ['harness/base/platform.ts', 'results/platform.ts', 'results/command-line.ts']

  test('only the platform files, the run record and the Docker code check the operating system', () => {
    const users = product
      .filter(({ folder }) => folders.includes(folder))
      .filter(({ text }) => /\bprocess\.platform\b|\bisWindows\b/.test(withoutComments(text)))
      .map(({ path }) => path)
      .filter((path) => !/^harness\/backends\/(docker|shared\/engine)\//.test(path))
    // A run records the name of its platform.
    expect(users.toSorted()).toEqual([...platform, 'harness/run/plan.ts'].toSorted())
  })

  test('only platform.ts uses process groups and signals, which Windows lacks', () => {
    // The supervisor runs only on Linux.
    const homes = [
      'harness/base/platform.ts',
      'harness/backends/virtual-time/signals.ts',
      'harness/backends/virtual-time/supervisor-process.ts',
    ]
    only(/\bdetached: |\bprocess\.kill\((?!.*, 0\))|\bconstants\.signals/, homes)
  })

  test('only the listed files read /proc or start Linux tools', () => {
    const reads = /\bread(File|link)(Sync)?\(['`]\/proc\//
    const starts = /\b(execa|spawn|execFile)(Sync)?\(\s*'(\/bin\/)?(bash|sh|tar|ps|cp|rm|which|apt-get)'/
    const users = product
      .filter(({ folder }) => folders.includes(folder))
      .filter(({ text }) => reads.test(text) || starts.test(text))
      .map(({ path }) => path)
    expect(users.toSorted()).toEqual(
      [
        'harness/backends/shared/engine/base-image.ts',
        'harness/base/controller.ts',
        'harness/backends/virtual-time/host-pids.ts',
        'harness/backends/virtual-time/stop-folder.ts',
        'harness/backends/virtual-time/user-namespaces.ts',
        'harness/base/platform.ts',
        'harness/executor/queue/redis.ts',
      ].toSorted(),
    )
  })

  test('only the listed files create symbolic links or quote for a shell', () => {
    only(/\bsymlink(Sync)?\(/, [
      'results/platform.ts',
      'harness/backends/virtual-time/servers/cache.ts',
      'harness/backends/virtual-time/stop-folder.ts',
    ])
    only(/\bquote\b.* from 'shlex'/, ['results/command-line.ts'])
  })

  // It resolves `..` in the target of a link by its text, unlike the kernel. So a check and a copy could see different
  // folders.
  test('no product code calls the plain realpathSync', () => {
    only(/\brealpathSync\(/, [])
  })

  test('no product code calls Math.random', () => {
    only(/\bMath\.random\b/, [])
  })
})

// Unit tests share their modules. A mock would have no effect after another file had loaded the module, or affect the
// next file.
test('no test replaces a module', () => {
  const users = sources.filter(({ text }) => /\bvi\.(mock|doMock|resetModules)\(/.test(text))
  expect(users.map(({ path }) => path)).toEqual([])
})

describe('size', () => {
  test('no file is longer than 400 lines', () => {
    const long = allSources
      .map(({ path, text }) => ({ path, lines: text.split('\n').length }))
      .filter(({ lines }) => lines > 400)
    expect(long).toEqual([])
  })

  test('no line is longer than 140 columns, unless it is one regular expression', () => {
    const isLong = (line: string) => line.length > 140 && !/^\s*\/[^*/].*\/[a-z]*,?$/.test(line)
    const long = allSources.flatMap(({ path, text }) =>
      text.split('\n').flatMap((line, at) => (isLong(line) ? [`${path}:${at + 1}`] : [])),
    )
    expect(long).toEqual([])
  })

  test('no comment is wider than the code', () => {
    const isWide = (line: string) => line.length > 120 && /^\s*(\/\/|\/?\*+) /.test(line)
    const wide = sources.flatMap(({ path, text }) =>
      text.split('\n').flatMap((line, at) => (isWide(line) ? [`${path}:${at + 1}`] : [])),
    )
    expect(wide).toEqual([])
  })

  test('every source file starts with a comment that states its purpose', () => {
    const silent = product.filter(({ text }) => !/^(#!.*\n)?\s*\/\*\*/.test(text)).map(({ path }) => path)
    expect(silent).toEqual([])
  })

  test('no code contains a TODO', () => {
    const left = allSources.filter(
      ({ path, text }) => path !== 'harness/tidy.test.ts' && /\b(TODO|FIXME|XXX)\b/.test(text),
    )
    expect(left.map(({ path }) => path)).toEqual([])
  })
})
