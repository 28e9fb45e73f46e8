import { atomic, defineTest } from 'schism/test'

const api = '/?rest_route=/wp/v2'
const form = (app, path, fields) =>
  app.fetch(path, { method: 'POST', body: new URLSearchParams(fields), redirect: 'manual' })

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
  visit: {
    category: (app) => app.post(`${api}/categories`, { name: 'news' }),
    post: (app, { category }) =>
      app.post(`${api}/posts`, { title: 'first', status: 'publish', categories: [category.id] }),
    comment: (app, { post }) => app.post(`${api}/comments`, { post: post.id, content: 'nice' }),
    user: (app) =>
      app.post(`${api}/users`, {
        username: 'bob',
        email: 'bob@example.test',
        password: 'not-a-secret-2',
      }),
  },
  reads: {
    categories: (app) => app.get(`${api}/categories`),
    posts: (app) => app.get(`${api}/posts`),
    comments: (app) => app.get(`${api}/comments`),
    users: (app) => app.get(`${api}/users&context=edit`),
  },
  invariants: { 'calls are atomic': atomic() },
})
