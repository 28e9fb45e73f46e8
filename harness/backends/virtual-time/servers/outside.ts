/** Leads the outside hosts of a test to the clients' process, and names the hosts that nobody answers for. */
import { readFileSync } from 'node:fs'
import { createCertificates } from '../../../base/certificates.ts'
import type { RunningCluster } from '../../cluster.ts'
import type { Supervisor } from '../supervisor.ts'
import { findInImage, type JailPlan } from './jail.ts'

/** Where Debian and Alpine keep the authorities that they trust. */
const BUNDLE = '/etc/ssl/certs/ca-certificates.crt'
/** Node, Python and Deno bring their own lists, and other distributions have other paths. */
const VARIABLES = ['SSL_CERT_FILE', 'NODE_EXTRA_CA_CERTS', 'REQUESTS_CA_BUNDLE', 'CURL_CA_BUNDLE', 'DENO_CERT']
const MAX_UNKNOWN_HOSTS = 20

export const trustOutsideHosts = ({ spec, files, ...plan }: JailPlan): JailPlan => {
  const own = findInImage(plan.image, BUNDLE)
  const bundle = `${own ? readFileSync(own, 'utf8') : ''}\n${createCertificates([]).authority}`
  const unset = VARIABLES.filter((name) => !plan.image.settings.Env?.some((pair) => pair.startsWith(`${name}=`)))
  const env = { ...Object.fromEntries(unset.map((name) => [name, BUNDLE])), ...spec.env }
  return { ...plan, spec: { ...spec, env }, files: [...files, [BUNDLE, bundle]] }
}

/** @param names the jails in the order of their indexes. That of the clients is the last */
export const withOutsideHosts = (
  cluster: RunningCluster,
  supervisor: Supervisor,
  names: readonly string[],
  hosts: readonly string[] | undefined,
): RunningCluster => {
  const unknown = new Map<string, string>()
  supervisor.listen('unknown_host', ({ node, host }) => {
    if (unknown.size < MAX_UNKNOWN_HOSTS) unknown.set(host, names[node]!)
  })
  if (hosts === undefined) return cluster
  for (const name of hosts) supervisor.send('add_host_name', { node: names.length - 1, name })
  return {
    ...cluster,
    finish: async (observe) => {
      for (const [host, node] of unknown) observe({ kind: 'unknown-host', node, host })
      await cluster.finish?.(observe)
    },
  }
}
