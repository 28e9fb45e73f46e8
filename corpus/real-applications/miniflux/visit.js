import { atomic, defineTest } from 'schism/test'

const item = (n) =>
  `<item><title>News ${n}</title><link>http://news.test/${n}</link><pubDate>0${n} Jan 2020 10:00:00 GMT</pubDate></item>`
const rss = `<rss version="2.0"><channel><title>News</title><link>http://news.test/</link>${item(1)}${item(2)}</channel></rss>`

export default defineTest({
  compose: 'compose.yaml',
  outside: {
    'news.test': ({ path }) =>
      path === '/rss' ? new Response(rss) : new Response('', { status: 404 }),
  },
  setup: (app) =>
    app.post(
      '/v1/api-keys',
      { description: 'test' },
      { authorization: `Basic ${btoa('admin:not-a-secret-1')}` },
    ),
  headers: ({ token }) => ({ 'x-auth-token': token }),
  visit: {
    category: (app) => app.post('/v1/categories', { title: 'daily' }),
    subscribe: (app, { category }) =>
      app.post('/v1/feeds', { feed_url: 'http://news.test/rss', category_id: category.id }),
    star: async (app) =>
      app.put(`/v1/entries/${(await app.get('/v1/entries')).entries[0].id}/bookmark`),
    read: (app, { subscribe }) => app.put(`/v1/feeds/${subscribe.feed_id}/mark-all-as-read`),
  },
  reads: {
    categories: (app) => app.get('/v1/categories'),
    feeds: (app) => app.get('/v1/feeds'),
    entries: (app) => app.get('/v1/entries'),
  },
  invariants: { 'calls are atomic': atomic() },
})
