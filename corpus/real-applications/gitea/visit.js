import { atomic, defineTest } from 'schism/test'

const [api, org, repo] = ['/api/v1', '/api/v1/orgs/club', '/api/v1/repos/tester/demo']

export default defineTest({
  compose: 'compose.yaml',
  async setup(app) {
    const basic = { authorization: `Basic ${btoa('tester:not-a-secret-1')}` }
    await app.post(`${api}/user/repos`, { name: 'demo' }, basic)
    return app.post(`${api}/users/tester/tokens`, { name: 'test', scopes: ['all'] }, basic)
  },
  headers: ({ sha1 }) => ({ authorization: `token ${sha1}` }),
  visit: {
    found: (app) => app.post(`${api}/orgs`, { username: 'club' }),
    team: (app) =>
      app.post(`${org}/teams`, { name: 'red', permission: 'read', units: ['repo.code'] }),
    join: (app, { team }) => app.put(`${api}/teams/${team.id}/members/tester`),
    star: (app) => app.put(`${api}/user/starred/tester/demo`),
    issue: (app) => app.post(`${repo}/issues`, { title: 'first' }),
    close: (app, { issue }) => app.patch(`${repo}/issues/${issue.number}`, { state: 'closed' }),
  },
  reads: {
    teams: (app) => app.get(`${org}/teams`),
    mine: (app) => app.get(`${api}/user/teams`),
    repository: (app) => app.get(repo),
    issues: (app) => app.get(`${repo}/issues?state=all`),
  },
  invariants: { 'calls are atomic': atomic() },
})
