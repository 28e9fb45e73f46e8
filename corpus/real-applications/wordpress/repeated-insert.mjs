// node repeated-insert.mjs WEB_CONTAINER DB_CONTAINER, against `docker compose up` on Linux: publishes a post through a proxy
// that closes the database connection once. The control loses the INSERT, and the other case its answer.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { promisify } from 'node:util'

const [web, db] = process.argv.slice(2)
const docker = async (...argv) => (await promisify(execFile)('docker', argv)).stdout
const [network] = Object.values(JSON.parse(await docker('inspect', db))[0].NetworkSettings.Networks)
let toLose
const proxy = createServer((client) => {
  const server = connect(3306, network.IPAddress)
  const close = () => [client, server].map((end) => end.destroy())
  let lost
  client
    .on('error', close)
    .on('close', close)
    .on('data', (bytes) => {
      if (bytes.includes('INSERT INTO `wp_posts`')) [lost, toLose] = [toLose, undefined]
      if (lost === 'request') close()
      else server.write(bytes)
    })
  server.on('error', close).on('data', (bytes) => (lost ? close() : client.write(bytes)))
}).listen(0, network.Gateway)
await once(proxy, 'listening')

const host = `WORDPRESS_DB_HOST=${network.Gateway}:${proxy.address().port}`
const php = (code) => docker('exec', '-e', host, '-w', '/var/www/html', web, 'php', '-r', code)
await php(`define('WP_INSTALLING', true); define('WP_SITEURL', 'http://localhost');
  require 'wp-load.php'; require 'wp-admin/includes/upgrade.php';
  is_blog_installed() || wp_install('demo', 'tester', 'tester@example.test', false);`)
for (const part of ['request', 'answer'])
  for (let i = 0; i < 5; i++) {
    toLose = part
    const output = await php(`require 'wp-load.php';
      $id = wp_insert_post(['post_title' => '${part}${i}', 'post_status' => 'publish']);
      echo $id ? 'ok' : 'failed', '; posts: ', count(get_posts(['name' => '${part}${i}']));`)
    console.log(`lost ${part}: ${output}`)
  }
proxy.close()
