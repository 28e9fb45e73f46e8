/**
 * The products that provide an engine. The product affects only the advice in error messages; features are detected by
 * probes.
 */
const updateKernelOf = (name) => `${name} provides the kernel: update it, or use Colima or an engine on Linux`;
/** `findProduct` returns the first match, so more specific patterns come first. */
const PRODUCTS = [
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
];
/** Identifies the product behind an engine's socket. @param host the engine's operating system and host name, if known */
export const findProduct = (path, host = '') => PRODUCTS.find((product) => product.socket.test(path) || product.host?.test(host));
