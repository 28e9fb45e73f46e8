import { atomic, defineTest } from 'schism/test'

const call = (app, method, fields) => app.post(`/lib/exe/jsonrpc.php/${method}`, fields)

export default defineTest({
  compose: 'compose.yaml',
  headers: { authorization: `Basic ${btoa('admin:not-a-secret-1')}` },
  visit: {
    create: (app) => call(app, 'core.savePage', { page: 'pets:cat', text: 'Cats purr.' }),
    append: (app) => call(app, 'core.appendPage', { page: 'pets:cat', text: ' They sleep.' }),
    upload: (app) => call(app, 'core.saveMedia', { media: 'pets:cat.pdf', base64: btoa('a cat') }),
  },
  reads: {
    pages: (app) => call(app, 'core.listPages', { namespace: 'pets', depth: 0 }),
    text: (app) => call(app, 'core.getPage', { page: 'pets:cat' }),
    media: (app) => call(app, 'core.listMedia', { namespace: 'pets', depth: 0 }),
  },
  invariants: { 'calls are atomic': atomic() },
})
