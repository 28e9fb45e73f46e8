import { atomic, defineTest } from 'schism/test'
import { site } from './site.js'

const api = '/?rest_route=/wp/v2'

export default defineTest({
  ...site,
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
