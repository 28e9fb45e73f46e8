import { atomic, defineTest } from 'schism/test'

export default defineTest({
  compose: 'compose.yaml',
  headers: { 'x-parse-application-id': 'demo', 'x-parse-master-key': 'not-a-secret-1' },
  visit: {
    signUp: (app) => app.post('/parse/users', { username: 'bob', password: 'not-a-secret-2' }),
    role: (app, { signUp }) =>
      app.post('/parse/roles', {
        name: 'editors',
        ACL: { '*': { read: true } },
        users: {
          __op: 'AddRelation',
          objects: [{ __type: 'Pointer', className: '_User', objectId: signUp.objectId }],
        },
      }),
    score: (app) => app.post('/parse/classes/Score', { points: 1 }),
    password: (app, { signUp }) =>
      app.put(`/parse/users/${signUp.objectId}`, { password: 'not-a-secret-3', phone: '123' }),
  },
  reads: {
    users: (app) => app.get('/parse/users'),
    sessions: (app) => app.get('/parse/sessions'),
    roles: (app) => app.get('/parse/roles'),
    rolesOfBob: (app, { signUp }) =>
      app.get(
        `/parse/roles?where=${JSON.stringify({ users: { __type: 'Pointer', className: '_User', objectId: signUp.objectId } })}`,
      ),
    scores: (app) => app.get('/parse/classes/Score'),
  },
  invariants: { 'calls are atomic': atomic() },
})
