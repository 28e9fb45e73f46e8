/** `schism init`: writes a working example for testing your own system. */

import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { type Conclusion, VALID } from '../../results/contracts/outcome.ts'
import { UsageError } from '../base/errors.ts'
import { findComposeFiles, scaffoldTest } from '../targets/first-test.ts'
import { starterLanguages, starterTemplates, type TemplateName, writeTemplate } from '../targets/starts.ts'
import { type Arguments, defineCommand, printJson, printText } from './command.ts'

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
  examples: [
    ['init', 'a first test of the compose file in this folder; nothing is overwritten'],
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

async function init(args: Arguments<typeof positional & typeof options>): Promise<readonly Conclusion[]> {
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
  if (composeFiles.length > 0) return initTest(composeFiles, args)
  if (args.har !== undefined)
    throw new UsageError('--har: found no compose file to test; expected plain "init" beside one, or --compose')
  const names = writeTemplate(start, process.cwd(), language?.files)
  const next = [...listInstallSteps(), ...(language ?? starterTemplates[start]).next]
  const advice = args.quiet ? [] : ['', 'Try it:', ...next.map((line) => `  ${line}`)]
  if (args.json) printJson({ start, files: names, next })
  else console.log([`wrote ${names.join(', ')}`, ...advice].join('\n'))
  return [VALID]
}

const initTest = (
  composeFiles: readonly string[],
  { json, quiet, har }: Arguments<typeof options>,
): readonly Conclusion[] => {
  const { file, applications, databases, jobs, variables } = scaffoldTest(process.cwd(), composeFiles, har)
  const next = [
    ...listInstallSteps(),
    ...variables.map((name) => `export ${name}=…`),
    'npx schism test',
    'npx schism hunt',
  ]
  const advice = [
    `  applications, which take faults: ${applications.join(', ')}`,
    `  databases, whose links take faults: ${databases.join(', ') || 'none'}`,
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
