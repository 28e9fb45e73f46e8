/**
 * The products that provide an engine. The product affects only the advice in error messages; features are detected by
 * probes.
 */

export interface EngineProduct {
  /** Matches the path of its socket. */
  readonly socket: RegExp
  /**
   * Matches the engine's operating system or host name. This identifies the product if the socket path is a symlink.
   */
  readonly host?: RegExp
  readonly howToStart: string
  /** The prefix that runs a command on the engine's host, if that is a virtual machine. */
  readonly shell?: string
  /** The advice for a missing kernel feature, if the product supplies the kernel and the user cannot load modules. */
  readonly howToGetKernel?: string
  readonly howToGetRoot?: string
}

const updateKernelOf = (name: string): string =>
  `${name} provides the kernel: update it, or use Colima or an engine on Linux`

/** `findProduct` returns the first match, so more specific patterns come first. */
const PRODUCTS: readonly EngineProduct[] = [
  {
    socket: /\.docker\/(run|desktop)\/|dockerDesktop/,
    host: /Docker Desktop/,
    howToStart: 'start Docker Desktop',
    howToGetKernel: updateKernelOf('Docker Desktop'),
  },
  { socket: /colima\//, host: /colima/, howToStart: 'run "colima start"', shell: 'colima ssh --' },
  {
    socket: /\.orbstack\//,
    host: /OrbStack/,
    howToStart: 'start OrbStack',
    howToGetKernel: updateKernelOf('OrbStack'),
  },
  {
    socket: /\.rd\//,
    host: /rancher-desktop/,
    howToStart: 'start Rancher Desktop with the dockerd engine',
    shell: 'rdctl shell',
  },
  {
    socket: /podman[-/]machine/,
    howToStart: 'run "podman machine start"',
    shell: 'podman machine ssh',
    howToGetRoot: 'run "podman machine set --rootful"',
  },
  { socket: /^\/run\/podman\//, howToStart: 'run "sudo systemctl start podman.socket"' },
  { socket: /\/podman\.sock$/, howToStart: 'run "systemctl --user start podman.socket"' },
  { socket: /^\/run\/user\//, howToStart: 'run "systemctl --user start docker"' },
]

/**
 * Identifies the product behind an engine's socket.
 * @param host the engine's operating system and host name, if known
 */
export const findProduct = (path: string, host = ''): EngineProduct | undefined =>
  PRODUCTS.find((product) => product.socket.test(path) || product.host?.test(host))
