/** Bugs that a visit must find without any invariant of its own. Their hunts take longer, and have their own score. */
import { cpSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { execa } from 'execa'
import { pathInPackage } from '../../harness/base/version.ts'
import { shop } from './applications.ts'
import { type Bug, countSeeds, type Project, type Subject } from './bug.ts'
import { buildRealImages } from './real-images.ts'

const specifyShop = (bug: string): Subject => ({
  name: `shop-visit-${bug}`,
  project: shop,
  argv: ['visit/visit.schism.js'],
  env: { BUGS: bug },
})

const specifyBetterAuth = (version: string): Subject => {
  const name = `better-auth-${version}`
  const install = async (cwd: string): Promise<void> => {
    // Debian's Node is too old for it.
    cpSync(process.execPath, join(cwd, 'src/node'))
    const options = ['--prefix=src', '--ignore-scripts', '--legacy-peer-deps', '--no-audit']
    await execa('npm', ['install', ...options, `better-auth@${version}`, 'pg@8'], { cwd })
  }
  return { name, project: { name, source: 'corpus/benchmark/better-auth', install }, argv: [] }
}

const gitea: Project = { name: 'gitea', source: 'corpus/real-applications/gitea', install: buildRealImages }
const [oldAuth, newAuth] = [specifyBetterAuth('1.6.10'), specifyBetterAuth('1.7.29')]

const locatePlan = (name: string): string => resolve(pathInPackage(`corpus/benchmark/visits/${name}.json`))

/**
 * @param anomaly matches `type: summary`
 * @param fixed without a version that has a fix, the control is the same visit, with one call at a time and no fault
 */
const defineBug = (name: string, subject: Subject, anomaly: RegExp, fixed?: Subject): Bug => ({
  name,
  isReal: subject.project !== shop,
  area: 'application',
  subject,
  control: fixed ?? subject,
  prove(isControl) {
    const system = (isControl && fixed) || subject
    const plan = isControl && !fixed ? [] : ['--plan', locatePlan(name)]
    return { ...system, argv: ['test', ...system.argv, ...plan] }
  },
  seeds: countSeeds(1),
  explains: ({ anomalies }) => anomalies.some(({ type, summary }) => anomaly.test(`${type}: ${summary}`)),
})

const matchRace = (step: string): RegExp => new RegExp(`^race: together, ${step} gets 20. and ${step} gets 20`)

export const visitBugs: readonly Bug[] = [
  ...['no-lock', 'cache-aside', 'early-publish', 'no-payment-key'].map((bug) =>
    defineBug(`shop-visit-${bug}`, specifyShop(bug), /./, specifyShop('correct')),
  ),
  defineBug('better-auth-link-twice', oldAuth, matchRace('followLink'), newAuth),
  defineBug('better-auth-reset-twice', oldAuth, matchRace('resetPassword'), newAuth),
  defineBug('better-auth-accept-twice', oldAuth, matchRace('accept'), newAuth),
  defineBug('better-auth-two-invitations', newAuth, matchRace('invite')),
  defineBug('better-auth-no-owner', newAuth, /^partial-effect: with the fault, found gets .* club gets 403/),
  defineBug('gitea-two-teams', { name: 'gitea', project: gitea, argv: ['visit.js'] }, matchRace('team')),
]
