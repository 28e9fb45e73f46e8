import { defineTest, exactlyOnce } from 'schism/test'
import { site } from './site.js'

const posts = '/?rest_route=/wp/v2/posts'
const titles = async (app, offset = 0) => {
  const found = await app.get(`${posts}&_fields=title&orderby=id&per_page=100&offset=${offset}`)
  return [
    ...found.map(({ title }) => title.rendered),
    ...(found.length < 100 ? [] : await titles(app, offset + 100)),
  ]
}

export default defineTest({
  ...site,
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
