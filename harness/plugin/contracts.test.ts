/**
 * Mistakes in a plug-in that the compiler must report: each `@ts-expect-error` fails `tsc` when the line below it
 * compiles.
 */
import { expect, test } from 'vitest'
import {
  type CiOptions,
  type ClusterWith,
  defineFault,
  defineSystem,
  defineWorkload,
  type Fault,
  type OpenClient,
  type SetCall,
  type System,
} from '../index.ts'

declare const openSet: OpenClient<SetCall>
declare const system: System

const withClients = (clients: System['clients']): System => ({ ...system, clients })

declare const fault: Fault
const restart = (cluster: ClusterWith<'processes'>) => cluster.processes.start([])

const configure = (options: CiOptions): CiOptions => options

const mistakes = [
  () => configure({ runs: [{ system: 'etcd', workload: ['set', 'register'], nodes: 3 }] }),
  // @ts-expect-error a workload that does not exist
  () => configure({ runs: [{ system: 'etcd', workload: 'regster' }] }),
  // @ts-expect-error a parameter that does not exist
  () => configure({ runs: [{ system: 'etcd', nods: 3 }] }),
  () => withClients({ set: openSet }),
  // @ts-expect-error a client under another data type
  () => withClients({ register: openSet }),
  // @ts-expect-error a data type that does not exist
  () => withClients({ regster: openSet }),
  () =>
    defineSystem({
      ...system,
      options: {
        reads: {
          type: 'choice',
          summary: 'who answers',
          choices: ['leader', 'any'],
          default: 'leader',
        },
      },
      // @ts-expect-error an option that was not declared
      claims: ({ raeds }) => ({ set: { model: 'eventual', says: raeds } }),
    }),
  () =>
    defineSystem({
      ...system,
      options: {
        reads: {
          type: 'choice',
          summary: 'who answers',
          choices: ['leader', 'any'],
          default: 'leader',
        },
      },
      // @ts-expect-error a value that is no choice of the option
      claims: ({ reads }) => ({ set: { model: 'eventual', says: reads === 'all' ? '' : reads } }),
    }),
  () =>
    defineSystem({
      ...system,
      options: { wait: { type: 'integer', summary: 'replicas', min: 0, max: 2, default: 0 } },
      // @ts-expect-error a number that is used as a text
      claims: ({ wait }) => ({ set: { model: 'eventual', says: wait } }),
    }),
  () =>
    defineFault({
      ...fault,
      needs: ['volume'],
      heal: async (cluster) => {
        await cluster.disks.release()
        // @ts-expect-error a capability that `needs` does not ask for
        await cluster.processes.start([])
      },
    }),
  // @ts-expect-error a helper that uses more than `needs` asks for
  () => defineFault({ ...fault, needs: ['volume'], heal: restart }),
  () =>
    defineWorkload({
      summary: 'adds',
      // @ts-expect-error a data type that does not exist
      client: 'sets',
      safe: [],
      options: {},
      plan: () => ({ generator: undefined as never, checkers: {} }),
    }),
  () =>
    defineWorkload({
      summary: 'adds',
      client: 'set',
      // @ts-expect-error an operation that the data type does not have
      safe: ['raed'],
      options: {},
      plan: () => ({ generator: undefined as never, checkers: {} }),
    }),
]

test('all 13 compile-time cases are present', () => expect(mistakes).toHaveLength(13))
