import { atomic, defineTest } from 'schism/test'

const auth = '/api/auth'
const email = 'guest@example.test'
const token = (app, path) => app.received('mail.test').find((mail) => mail.path === path).body.token

export default defineTest({
  compose: 'compose.yaml',
  headers: { origin: 'http://api' },
  outside: { 'mail.test': () => ({ sent: true }) },
  visit: {
    signUp: (app) =>
      app.post(`${auth}/sign-up/email`, {
        name: 'owner',
        email: 'owner@example.test',
        password: 'first password',
      }),
    askForLink: (app) => app.post(`${auth}/sign-in/magic-link`, { email }),
    followLink: (app) =>
      app.as('guest').get(`${auth}/magic-link/verify?token=${token(app, '/link')}`),
    askForReset: (app) => app.post(`${auth}/request-password-reset`, { email }),
    resetPassword: (app) =>
      app.post(`${auth}/reset-password`, {
        token: token(app, '/reset'),
        newPassword: 'second password',
      }),
    found: (app) => app.post(`${auth}/organization/create`, { name: 'club', slug: 'club' }),
    invite: (app) => app.post(`${auth}/organization/invite-member`, { email, role: 'member' }),
    accept: (app, { invite }) =>
      app.as('guest').post(`${auth}/organization/accept-invitation`, { invitationId: invite.id }),
  },
  reads: {
    sessions: (app) => app.as('guest').get(`${auth}/list-sessions`),
    accounts: (app) => app.as('guest').get(`${auth}/list-accounts`),
    club: (app) => app.get(`${auth}/organization/get-full-organization?organizationSlug=club`),
  },
  invariants: { 'calls are atomic': atomic() },
})
