import { atomic, defineTest } from 'schism/test'

const flags = '/api/admin/projects/default/features'

export default defineTest({
  compose: 'compose.yaml',
  headers: { authorization: '*:*.test-admin-token' },
  visit: {
    flag: (app) => app.post(flags, { name: 'dark' }),
    enable: (app) => app.post(`${flags}/dark/environments/development/on`, {}),
    segment: (app) => app.post('/api/admin/segments', { name: 'beta', constraints: [] }),
    strategy: (app, { segment }) =>
      app.post(`${flags}/dark/environments/production/strategies`, {
        name: 'default',
        segments: [segment.id],
      }),
  },
  reads: {
    flag: (app) => app.get(`${flags}/dark`),
    segments: (app) => app.get('/api/admin/segments'),
    clients: (app) =>
      app.get('/api/client/features', { authorization: 'default:development.test-client-token' }),
  },
  invariants: { 'calls are atomic': atomic() },
})
