/**
 * Runs the test templates of Antithesis unchanged: `--client antithesis[:TEMPLATE]`. A template is a folder of
 * executables in the user's images, and `workloads/antithesis.ts` decides when each one runs. See
 * docs/guides/any-language.md.
 */
import {
  type AntithesisCall,
  BrokenClient,
  type Client,
  type Protocol,
  random,
  type Target,
  type TemplateListing,
  UsageError,
} from '../../../harness/index.ts'
import { listExecutables, runCommand } from './commands.ts'

const FIRST_MS = 120_000
const COMMAND = /^(first|parallel_driver|serial_driver|singleton_driver|anytime|eventually|finally)_/

/** Chooses the run's template, and runs one of its `first_` commands before any fault. */
const prepareTemplate = async (target: Target, seed: number, signal: AbortSignal): Promise<TemplateListing> => {
  const nodes = target.containers!.map(({ node }) => node.name)
  const found = (await listExecutables(target.cluster, nodes)).filter(([, { name }]) => COMMAND.test(name))
  const withDriver = found.filter(([, { name }]) => /_driver_|^anytime_/.test(name))
  if (withDriver.length === 0)
    throw new UsageError(
      '--client antithesis: no container has a driver or an anytime_ command; expected an executable such as ' +
        '/opt/antithesis/test/v1/NAME/parallel_driver_NAME, in an image with sh',
    )
  const templates = [...new Set(withDriver.map(([template]) => template))].toSorted()
  const chance = random(seed)
  const template = target.argument || chance.pick(templates)
  if (!templates.includes(template))
    throw new UsageError(`--client antithesis:${template}: expected one of ${templates.join(', ')}`)
  const commands = found.flatMap(([owner, command]) => (owner === template ? [command] : []))
  const listing = { template, templates, commands }
  const firsts = commands.filter(({ name }) => name.startsWith('first_'))
  if (firsts.length === 0) return listing
  const first = chance.pick(firsts)
  const request = { ...first, template, seed, isQuiet: true }
  const limit = AbortSignal.timeout(FIRST_MS)
  const result = await runCommand(target.cluster, request, AbortSignal.any([signal, limit]))
  if (limit.aborted) throw new Error(`${first.name} did not end within ${FIRST_MS / 1000} s`)
  return { ...listing, first: { ...first, ...result } }
}

/** The commands that have not ended, including those that are being killed. */
const running = new Set<Promise<unknown>>()

const open = async (target: Target): Promise<Client<AntithesisCall>> => {
  const { cluster } = target
  const listing = target.setup as unknown as TemplateListing
  let servedBy: string | undefined
  return {
    async invoke({ f: name, value }, signal) {
      servedBy = undefined
      if (name === 'list') return listing
      if (name === 'finish') return Promise.allSettled(running).then(() => listing)
      const { node, seed } = value as { readonly node: string; readonly seed: number }
      // A plan may come from anywhere, so it can start only the template's own commands.
      if (!listing.commands.some((command) => command.name === name && command.node === node))
        throw new BrokenClient(`the template ${listing.template} has no command ${name} on ${node}`)
      servedBy = node
      const isQuiet = /^(eventually|finally)_/.test(name)
      const request = { node, name, template: listing.template, seed: Number(seed), isQuiet }
      const result = runCommand(cluster, request, signal)
      running.add(result)
      return result.finally(() => running.delete(result))
    },
    servedBy: () => servedBy,
    close: async () => {},
  }
}

export default {
  summary: 'runs the test template of Antithesis in your images: drivers and checks in any language',
  argument: { name: 'TEMPLATE', required: false },
  runs: 'commands',
  clients: { antithesis: open },
  claims: () => ({
    antithesis: { model: 'invariants', says: "the template's commands and assertions" },
  }),
  // The commands find out by themselves whether the system serves.
  ready: async () => {},
  setUp: async ({ contexts: [target], seed }, signal) => ({
    definitions: {},
    state: await prepareTemplate(target as Target, seed, signal),
  }),
} satisfies Protocol
