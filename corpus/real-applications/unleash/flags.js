import { agree, defineTest, exactlyOnce } from 'schism/test'

const flags = '/api/admin/projects/default/features'
const enabledForAdmins = async (app) =>
  (await app.get(`${flags}/main/environments/development`)).enabled
const enabledForClients = async (app) =>
  (
    await app.get('/api/client/features', {
      authorization: 'default:development.test-client-token',
    })
  ).features.find(({ name }) => name === 'main').enabled

export default defineTest({
  compose: 'compose.yaml',
  headers: { authorization: '*:*.test-admin-token' },
  setup: (app) => app.post(flags, { name: 'main' }),
  actions: {
    create: {
      input: ({ id }) => `flag-${id}`,
      run: async (app, name) => (await app.post(flags, { name })).name,
    },
    toggle: {
      input: ({ random }) => random.pick(['on', 'off']),
      run: (app, to) => app.post(`${flags}/main/environments/development/${to}`, {}),
    },
    poll: { run: enabledForClients, readOnly: true },
  },
  invariants: {
    'each flag is stored once': exactlyOnce('create', async (app) =>
      (await app.get(flags)).features.map(({ name }) => name).filter((name) => name !== 'main'),
    ),
    'clients see what admins see': agree(enabledForAdmins, enabledForClients),
  },
})
