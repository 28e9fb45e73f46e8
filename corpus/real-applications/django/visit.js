import { atomic, defineTest } from 'schism/test'

const [signUp, email] = ['/_allauth/app/v1/auth/signup', '/_allauth/app/v1/account/email']
const session = ({ meta }) => ({ 'x-session-token': meta.session_token })

export default defineTest({
  compose: 'compose.yaml',
  visit: {
    bob: (app) => app.post(signUp, { email: 'bob@example.test', password: 'not-a-secret-1' }),
    add: (app, { bob }) => app.post(email, { email: 'new@example.test' }, session(bob)),
    primary: (app, { bob }) =>
      app.patch(email, { email: 'new@example.test', primary: true }, session(bob)),
    remove: (app, { bob }) => app.delete(email, { email: 'bob@example.test' }, session(bob)),
  },
  reads: {
    users: (app) => app.get('/users'),
    addresses: (app, { bob }) => app.get(email, session(bob)),
  },
  invariants: { 'calls are atomic': atomic() },
})
