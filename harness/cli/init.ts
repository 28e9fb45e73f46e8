/** `schism init`: writes a first test, from the user's own test suite or from an example. */

import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { type Conclusion, VALID } from '../../results/contracts/outcome.ts'
import { UsageError } from '../base/errors.ts'
import {
  EXAMPLE,
  type FirstTest,
  findComposeFiles,
  planFirstTest,
  TEST_FILE,
  writeNewFile,
} from '../targets/first-test.ts'
import { readArchive } from '../targets/har/read.ts'
import { writeVisit } from '../targets/har/write.ts'
import { starterLanguages, starterTemplates, type TemplateName, writeTemplate } from '../targets/starts.ts'
import { type Arguments, defineCommand, printJson, printText, splitLists } from './command.ts'

const kinds = Object.entries(starterTemplates).map(([name, { summary }]) => `${name}: ${summary}`)

const positional = {
  start: {
    type: 'choice',
    choices: Object.keys(starterTemplates),
    usually: 'a test of the compose file in this folder; without one, compose',
    summary: kinds.join('; '),
  },
} as const

const options = {
  compose: {
    type: 'text',
    repeats: 'words',
    summary: 'compose file or Kubernetes manifests to write a test of; repeatable',
    usually: 'the compose file of this folder',
  },
  har: { type: 'text', summary: 'write the steps and the reads of the test from this recording of a browser' },
  'url-variable': {
    type: 'text',
    summary: 'with a command: environment variable in which the suite gets the address of the application',
    usually: 'the suite calls the ports that the compose file publishes',
  },
  'allow-capability': { type: 'text', repeats: 'option', summary: 'capability that the test lets a service have' },
  'allow-mount': {
    type: 'text',
    repeats: 'option',
    summary: 'path outside the project that the test lets a service mount',
  },
  language: {
    type: 'choice',
    choices: Object.keys(starterLanguages.program!),
    summary: 'language of the program or the adapter',
    usually: 'javascript',
  },
} as const

export const initCommand = defineCommand({
  positional,
  options,
  takesCommand: true,
  interrupted: 'removing the containers',
  examples: [
    ['init -- npm test', 'record your own test suite, and write visits from it; later, add its new routes'],
    ['init --url-variable API_URL -- pytest', 'the same for a suite that takes its address from a variable'],
    ['init', 'a test to fill in, for the compose file in this folder; nothing is overwritten'],
    ['init --har visit.har', 'the same, with the visit that a browser has recorded'],
    ['init shop', 'an application with four mistakes, and its test'],
    ['init storage --language python', 'a few lines that put SQLite through its crash states'],
    ['init system', 'a system in one TypeScript file'],
    ['init simulation', 'a simulated system with its own fault and checker'],
    ['init stdio', 'a client program in Python and in bash'],
    ['init program --language python', 'a Maelstrom node for the workloads echo and broadcast'],
  ],
  run: init,
})

/** In a project without schism, `npx schism` would ask the registry, where the name is not ours. */
const listInstallSteps = (): readonly string[] => {
  try {
    createRequire(resolve('package.json')).resolve('schism/package.json')
    return []
  } catch {
    return ['npm install --save-dev git+https://github.com/OWNER/schism.git   # unless schism is installed globally']
  }
}

type InitArguments = Arguments<typeof positional & typeof options>

/** @throws UsageError if there is no compose file */
const planFromCompose = (args: InitArguments): FirstTest => {
  const files = args.compose.length > 0 ? args.compose : findComposeFiles(process.cwd())
  if (files.length === 0)
    throw new UsageError('found no compose file to test; expected one in this folder, or --compose FILE')
  const allowances = { allowCapabilities: splitLists(args['allow-capability']), allowMounts: args['allow-mount'] }
  return planFirstTest(process.cwd(), files, allowances)
}

const initSuite = async (args: InitArguments, command: readonly string[], signal: AbortSignal) => {
  const { start, har, language, 'url-variable': variable } = args
  const other = start ?? (har && '--har') ?? (language && '--language')
  if (other !== undefined) throw new UsageError(`${other}: cannot be combined with a command after --`)
  if (command.length === 0)
    throw new UsageError('expected the command of your tests after --, as in "schism init -- npm test"')
  if (variable !== undefined && !/^[a-z_]\w*$/i.test(variable))
    throw new UsageError(`--url-variable ${variable}: expected only the name of a variable, such as API_URL`)
  const { initFromSuite } = await import('./init-suite.ts')
  const request = { command, variable, installSteps: listInstallSteps(), planFirstTest: () => planFromCompose(args) }
  return initFromSuite(request, args, signal)
}

async function init(args: InitArguments, signal: AbortSignal): Promise<readonly Conclusion[]> {
  if (args.command) return initSuite(args, args.command, signal)
  if (args['url-variable'] !== undefined)
    throw new UsageError(
      '--url-variable: expected the command of your tests too, as in "schism init --url-variable API_URL -- npm test"',
    )
  const start = (args.start ?? 'compose') as TemplateName
  const languages = starterLanguages[start]
  const language = languages?.[args.language ?? 'javascript']
  if (args.language !== undefined && languages === undefined)
    throw new UsageError('--language: only works with "init program" and "init storage"')
  if (languages && language === undefined)
    throw new UsageError(
      `--language: found ${args.language}, expected ${Object.keys(languages).join(' or ')} for "init ${start}"`,
    )
  if (args.compose.length > 0 && args.start !== undefined)
    throw new UsageError(`--compose: found "init ${start}", expected plain "init"`)
  const composeFiles = args.compose.length > 0 || args.start ? args.compose : findComposeFiles(process.cwd())
  if (composeFiles.length > 0) return initTest(args)
  if (args.har !== undefined)
    throw new UsageError('--har: found no compose file to test; expected plain "init" beside one, or --compose')
  const names = writeTemplate(start, process.cwd(), language?.files)
  const next = [...listInstallSteps(), ...(language ?? starterTemplates[start]).next]
  const advice = args.quiet ? [] : ['', 'Try it:', ...next.map((line) => `  ${line}`)]
  if (args.json) printJson({ start, files: names, next })
  else console.log([`wrote ${names.join(', ')}`, ...advice].join('\n'))
  return [VALID]
}

const initTest = (args: InitArguments): readonly Conclusion[] => {
  const { json, quiet, har } = args
  const { applications, databases, standIns, jobs, format } = planFromCompose(args)
  const visit = har === undefined ? EXAMPLE : writeVisit(readArchive(har))
  const [file, { variables }] = [TEST_FILE, visit]
  writeNewFile(file, format(visit))
  const next = [
    ...listInstallSteps(),
    ...variables.map((name) => `export ${name}=…`),
    'npx schism test',
    'npx schism hunt',
  ]
  const advice = [
    `  applications, which take faults: ${applications.join(', ')}`,
    `  databases, whose links take faults: ${databases.join(', ') || 'none'}`,
    ...(standIns.length > 0
      ? [`  services without a place for data, whose links take faults: ${standIns.join(', ')}`]
      : []),
    ...(jobs.length > 0 ? [`  jobs, which must end before the clients begin: ${jobs.join(', ')}`] : []),
    '',
    ...(har ? [`Do not commit ${har}: a recording has your passwords and cookies.`] : []),
    har
      ? `Read ${file}, and remove the steps and the reads that do not matter. Then:`
      : `Fill in the three numbered places in ${file}: the set-up, the steps and the reads. Then:`,
    ...next.map((line) => `  ${line}`),
  ]
  if (json) printJson({ start: 'test', files: [file], next })
  else printText([`wrote ${file}`, ...(quiet ? [] : advice)].join('\n'))
  return [VALID]
}
