import { atomic, defineTest } from 'schism/test'

const event = (summary) =>
  `BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:test\nBEGIN:VEVENT\nUID:one\nDTSTAMP:20200101T100000Z\nDTSTART:20200102T100000Z\nSUMMARY:${summary}\nEND:VEVENT\nEND:VCALENDAR\n`
const dav = async (app, method, path, headers, body) => {
  const answer = await app.fetch(path, { method, headers, body })
  if (answer.status >= 500) throw new Error(`${answer.status}`)
  if (!answer.ok) app.refuse(`${answer.status}`)
  return { etag: answer.headers.get('etag') }
}

export default defineTest({
  compose: 'compose.yaml',
  headers: { authorization: `Basic ${btoa('bob:not-a-secret')}` },
  setup: (app) => dav(app, 'MKCALENDAR', '/bob/home/'),
  visit: {
    calendar: (app) => dav(app, 'MKCALENDAR', '/bob/work/'),
    create: (app) => dav(app, 'PUT', '/bob/work/one.ics', { 'if-none-match': '*' }, event('lunch')),
    change: (app, { create }) =>
      dav(app, 'PUT', '/bob/work/one.ics', { 'if-match': create.etag }, event('dinner')),
    move: (app) =>
      dav(app, 'MOVE', '/bob/work/one.ics', { destination: 'http://web:5232/bob/home/one.ics' }),
  },
  reads: {
    work: (app) => app.get('/bob/work/'),
    home: (app) => app.get('/bob/home/'),
  },
  invariants: { 'calls are atomic': atomic() },
})
