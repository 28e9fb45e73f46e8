import { atomic, defineTest } from 'schism/test'

const api = '/mediawiki/api.php?format=json&formatversion=2'
const query = async (app, what) => (await app.get(`${api}&action=query&${what}`)).query
const act = async (app, fields) => {
  const answer = await app.post(api, new URLSearchParams({ ...fields, token: app.setup.csrftoken }))
  if (answer.error) throw new Error(answer.error.code)
  return answer
}

export default defineTest({
  compose: 'compose.yaml',
  async setup(app) {
    const lgtoken = (await query(app, 'meta=tokens&type=login')).tokens.logintoken
    await app.post(
      api,
      new URLSearchParams({
        action: 'login',
        lgname: 'Admin',
        lgpassword: 'not-a-secret-1',
        lgtoken,
      }),
    )
    return (await query(app, 'meta=tokens')).tokens
  },
  visit: {
    create: (app) => act(app, { action: 'edit', title: 'Cat', text: 'Cats purr.', createonly: 1 }),
    append: (app) => act(app, { action: 'edit', title: 'Cat', appendtext: ' They sleep.' }),
    move: (app) => act(app, { action: 'move', from: 'Cat', to: 'Cats' }),
  },
  reads: {
    pages: (app) =>
      query(app, 'generator=allpages&gapprefix=Cat&prop=revisions&rvprop=content&rvslots=main'),
    changes: (app) => query(app, 'list=recentchanges'),
  },
  invariants: { 'calls are atomic': atomic() },
})
