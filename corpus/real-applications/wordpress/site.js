const form = (app, path, fields) =>
  app.fetch(path, { method: 'POST', body: new URLSearchParams(fields), redirect: 'manual' })

/** Installs the site, and logs in. */
export const site = {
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
}
