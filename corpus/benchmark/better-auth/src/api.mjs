// Better Auth on PostgreSQL, with two of its plug-ins. It sends its mails through an outside provider.
import { createServer } from 'node:http'
import { betterAuth } from 'better-auth'
import { getMigrations } from 'better-auth/db/migration'
import { toNodeHandler } from 'better-auth/node'
import { magicLink } from 'better-auth/plugins/magic-link'
import { organization } from 'better-auth/plugins/organization'
import pg from 'pg'

const mail =
  (path) =>
  ({ token }) =>
    fetch(`https://mail.test${path}`, { method: 'POST', body: JSON.stringify({ token }) })

const database = new pg.Pool({ connectionString: 'postgres://postgres@db/postgres' })
database.on('error', () => {}).on('connect', (client) => client.on('error', () => {}))
// A real hash would take most of a hunt's time.
const password = {
  hash: async (text) => text,
  verify: async ({ hash, password }) => hash === password,
}
const options = {
  database,
  baseURL: 'http://api',
  secret: 'only-for-this-test-0123456789-abcdefghij',
  telemetry: { enabled: false },
  emailAndPassword: { enabled: true, password, sendResetPassword: mail('/reset') },
  plugins: [magicLink({ sendMagicLink: mail('/link') }), organization()],
}
await (await getMigrations(options)).runMigrations()
createServer(toNodeHandler(betterAuth(options))).listen(3000)
