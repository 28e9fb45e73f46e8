import { defineTest, exactlyOnce } from 'schism/test'

const posts = '/?rest_route=/wp/v2/posts'
const form = (app, path, fields) =>
  app.fetch(path, { method: 'POST', body: new URLSearchParams(fields), redirect: 'manual' })
const titles = async (app, offset = 0) => {
  const found = await app.get(`${posts}&_fields=title&orderby=id&per_page=100&offset=${offset}`)
  return [
    ...found.map(({ title }) => title.rendered),
    ...(found.length < 100 ? [] : await titles(app, offset + 100)),
  ]
}

export default defineTest({
  compose: 'compose.yaml',
  ready: (app) => app.get('/wp-admin/install.php'),
  async setup(app) {
    const pwd = 'not-a-secret-1'
    const account = {
      user_name: 'tester',
      admin_password: pwd,
      admin_password2: pwd,
      admin_email: 'tester@example.test',
    }
    await (
      await form(app, '/wp-admin/install.php?step=2', {
        weblog_title: 'demo',
        blog_public: 0,
        ...account,
      })
    ).text()
    const login = await form(app, '/wp-login.php', { log: 'tester', pwd })
    const cookie = login.headers
      .getSetCookie()
      .map((one) => one.split(';')[0])
      .join('; ')
    return {
      cookie,
      'x-wp-nonce': await (
        await app.fetch('/wp-admin/admin-ajax.php?action=rest-nonce', { headers: { cookie } })
      ).text(),
    }
  },
  headers: (session) => session,
  actions: {
    publish: {
      input: ({ id }) => `post-${id}`,
      run: async (app, title) => (await app.post(posts, { title, status: 'publish' })).id,
    },
  },
  invariants: {
    'each post is published once': exactlyOnce('publish', async (app) =>
      (await titles(app)).filter((one) => one.startsWith('post-')),
    ),
  },
})
