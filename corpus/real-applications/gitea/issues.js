import assert from 'node:assert'
import { defineTest, eventually, exactlyOnce } from 'schism/test'

const repo = '/api/v1/repos/tester/demo'
const all = async (app, path, page = 1) => {
  const found = await app.get(`${path}&limit=50&page=${page}`)
  return found.length < 50 ? found : [...found, ...(await all(app, path, page + 1))]
}

export default defineTest({
  compose: 'compose.yaml',
  async setup(app) {
    const basic = { authorization: `Basic ${btoa('tester:not-a-secret-1')}` }
    await app.post('/api/v1/user/repos', { name: 'demo' }, basic)
    await app.post(`${repo}/labels`, { name: 'bug', color: '#ff0000' }, basic)
    for (const title of ['first', 'second']) await app.post(`${repo}/issues`, { title }, basic)
    return app.post('/api/v1/users/tester/tokens', { name: 'test', scopes: ['all'] }, basic)
  },
  headers: ({ sha1 }) => ({ authorization: `token ${sha1}` }),
  actions: {
    open: {
      input: ({ id }) => `issue-${id}`,
      run: async (app, title) => (await app.post(`${repo}/issues`, { title })).number,
    },
    setState: {
      input: ({ random }) => ({ issue: random.int(1, 2), state: random.pick(['open', 'closed']) }),
      run: async (app, { issue, state }) =>
        (await app.patch(`${repo}/issues/${issue}`, { state })).state,
    },
  },
  invariants: {
    'each issue is stored once': exactlyOnce('open', async (app) =>
      (await all(app, `${repo}/issues?state=all`))
        .map(({ title }) => title)
        .filter((title) => title.startsWith('issue-')),
    ),
    'the counter of open issues is right': eventually(async (app) =>
      assert.equal(
        (await app.get(repo)).open_issues_count,
        (await all(app, `${repo}/issues?state=open`)).length,
      ),
    ),
  },
})
