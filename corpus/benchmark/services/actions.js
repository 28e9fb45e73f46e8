export const send = {
  input: ({ id }) => `event-${id}`,
  run: (app, id) => app.post('/events', { id }),
}
