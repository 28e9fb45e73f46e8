/** Bugs of applications: planted ones in small services and in the shop, and real ones in their packages. */
import { execa } from 'execa'
import { type Bug, countSeeds, explainAny, type Project, proveByTest, type Subject } from './bug.ts'

const install = async (cwd: string): Promise<void> => {
  await execa('npm', ['install', '--prefix', 'src', '--ignore-scripts', '--prefer-offline', '--no-audit'], { cwd })
}

const services: Project = { name: 'services', source: 'corpus/benchmark/services', install }
export const shop: Project = { name: 'shop', source: 'examples/shop', install }

const defineBug = (subject: Subject, control: Subject, words: string, traits: Partial<Bug> = {}): Bug => ({
  name: subject.name,
  isReal: false,
  area: 'application',
  subject,
  control,
  prove: proveByTest({ subject, control }, words),
  seeds: countSeeds(3),
  explains: explainAny,
  ...traits,
})

const defineService = (name: string, words: string, traits?: Partial<Bug>): Bug => {
  const subject = { name, project: services, argv: [`${name}/${name}.schism.js`] }
  const control = { ...subject, name: `${name}-fixed`, env: { FIXED: 'yes' } }
  return defineBug(subject, control, `--plan ${name}/plan.json --rate 20 ${words}`, traits)
}

const specifyShop = (bug: string): Subject => ({
  name: `shop-${bug}`,
  project: shop,
  argv: ['shop.schism.js'],
  env: { BUGS: bug },
})

const defineShopBug = (bug: string, fault: string): Bug =>
  defineBug(specifyShop(bug), specifyShop('correct'), `--faults ${fault} --time-limit 10`)

export const applicationBugs: readonly Bug[] = [
  defineService('coupon', '--time-limit 3 --concurrency 9'),
  defineService('midnight', '--time-limit 3'),
  defineService('open-transaction', '--time-limit 3'),
  defineService('pool', '--time-limit 4'),
  defineService('sigterm', '--time-limit 4'),
  defineService('stuck-lock', '--time-limit 3 --concurrency 2'),
  defineService('webhook', '--time-limit 5'),
  defineService('bullmq-parent', '--time-limit 3', { isReal: true }),
  defineService('ioredis-resend', '--time-limit 3', { isReal: true }),
  defineService('postgres-listeners', '--time-limit 3', { isReal: true }),
  defineService('write-file-atomic', '--time-limit 3', { isReal: true, area: 'storage' }),
  defineShopBug('cache-aside', 'slow:db-to-api:40ms:jitterMs=40'),
  defineShopBug('early-publish', 'slow:api-db:100ms'),
  defineShopBug('no-payment-key', 'partition:payments-to-worker'),
]
