import { atomic, defineTest } from 'schism/test'

export default defineTest({
  compose: 'compose.yaml',
  headers: { authorization: 'token not-a-secret-token' },
  visit: {
    user: (app) => app.post('/hub/api/users/bob', { admin: true }),
    group: (app) => app.post('/hub/api/groups/class', { users: ['bob'] }),
    token: (app) => app.post('/hub/api/users/bob/tokens', { note: 'laptop', expires_in: 864000 }),
    demote: (app) => app.patch('/hub/api/users/bob', { admin: false }),
  },
  reads: {
    users: (app) => app.get('/hub/api/users'),
    groups: (app) => app.get('/hub/api/groups'),
    tokens: (app) => app.get('/hub/api/users/bob/tokens'),
  },
  invariants: { 'calls are atomic': atomic() },
})
