/** The shop of `examples/shop`, for the tests and for the acceptance run. */
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'

const root = join(import.meta.dirname, '../..')

export const SHOP_EXAMPLE = join(root, 'examples/shop')

/** The command that the shop's tests in Python and Go start. */
export const SCHISM = `${process.execPath} ${join(root, 'bin/schism.mjs')}`

/** Each mistake, with the fault that provokes it and the invariant that it breaks. */
export const SHOP_SEEDED_BUGS = [
  { bug: 'no-lock', fault: 'slow:api-db:30ms', invariant: 'the balances add up to 300' },
  {
    bug: 'cache-aside',
    fault: 'slow:db-to-api:40ms:jitterMs=40',
    invariant: 'a product shows its latest price',
  },
  { bug: 'early-publish', fault: 'slow:api-db:100ms', invariant: 'each order is charged once' },
  {
    bug: 'no-payment-key',
    fault: 'partition:payments-to-worker',
    invariant: 'each order is charged once',
  },
] as const

/** Copies the shop into a folder, and installs its packages there. */
export const installShop = async (folder: string): Promise<void> => {
  cpSync(SHOP_EXAMPLE, folder, { recursive: true })
  const flags = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund']
  await execa('npm', ['install', '--prefix', 'src', ...flags], { cwd: folder })
}

/** The commands of the shop's own suites, which know nothing of schism. */
export const SHOP_SUITES = {
  node: 'node --test',
  pytest: 'pytest -q tests',
  browser: 'CHROMIUM=/usr/bin/chromium node tests/browser.mjs',
} as const

/** Records a shell command with `schism init`, at a free port, because other tests may need that of the shop. */
export const recordShop = (folder: string, command: string) => {
  const compose = join(folder, 'compose.yaml')
  writeFileSync(compose, readFileSync(compose, 'utf8').replace('3000:3000', '3000'))
  mkdirSync(join(folder, 'tests/node_modules'))
  symlinkSync(join(root, 'node_modules/playwright-core'), join(folder, 'tests/node_modules/playwright-core'))
  return runInShop(folder, 'none', [...`${SCHISM} init --url-variable SHOP_URL -- sh -c`.split(' '), command])
}

export const runInShop = (folder: string, bug: string, [file, ...argv]: readonly string[]) =>
  execa(file!, argv, {
    cwd: folder,
    env: { BUGS: bug, SCHISM, NO_COLOR: '1' },
    reject: false,
    all: true,
  })
