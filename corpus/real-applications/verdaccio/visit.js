import { atomic, defineTest } from 'schism/test'

const publish = (app, version) =>
  app.put('/demo', {
    _id: 'demo',
    name: 'demo',
    'dist-tags': { latest: version },
    versions: {
      [version]: {
        name: 'demo',
        version,
        dist: { tarball: `http://web:4873/demo/-/demo-${version}.tgz` },
      },
    },
    _attachments: {
      [`demo-${version}.tgz`]: {
        content_type: 'application/octet-stream',
        data: btoa(version),
        length: 5,
      },
    },
  })

export default defineTest({
  compose: 'compose.yaml',
  setup: (app) =>
    app.put('/-/user/org.couchdb.user:tester', { name: 'tester', password: 'not-a-secret-1' }),
  headers: ({ token }) => ({ authorization: `Bearer ${token}` }),
  visit: {
    first: (app) => publish(app, '1.0.0'),
    second: (app) => publish(app, '1.1.0'),
    tag: (app) => app.put('/-/package/demo/dist-tags/stable', '1.0.0'),
    token: (app) =>
      app.post('/-/npm/v1/tokens', {
        password: 'not-a-secret-1',
        readonly: false,
        cidr_whitelist: [],
      }),
  },
  reads: {
    manifest: (app) => app.get('/demo'),
    tarball: (app) => app.get('/demo/-/demo-1.1.0.tgz'),
    tokens: (app) => app.get('/-/npm/v1/tokens'),
  },
  invariants: { 'calls are atomic': atomic() },
})
