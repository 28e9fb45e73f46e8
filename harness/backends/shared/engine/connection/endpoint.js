/** The address of an engine, in the forms that `docker` accepts. */
import { EnvironmentError } from '../../../../base/errors.ts';
/** No engine can be used: none is found, or the connection to it fails. The message says what to do. */
export class NoEngine extends EnvironmentError {
}
export const DEFAULT_SOCKET = 'unix:///var/run/docker.sock';
export const DEFAULT_PIPE = 'npipe:////./pipe/docker_engine';
/** Parses an engine address such as `tcp://host:2376`. @throws NoEngine listing the valid address formats */
export const parseAddress = (text, context = {}) => {
    const [, scheme = 'tcp', rest = ''] = /^(?:(\w+):\/\/)?(.*)$/s.exec(text.trim());
    const endpoint = parseRest(scheme, rest, context);
    if (endpoint !== undefined)
        return endpoint;
    const shown = text.replace(/:(?!\/\/).*@/s, ':PASSWORD@');
    throw new NoEngine(`${context.source}: ${shown}: expected unix:///PATH, npipe:////./pipe/NAME, tcp://HOST:PORT or ssh://USER@HOST`);
};
const parseRest = (scheme, rest, context) => {
    if (scheme === 'tcp')
        return parseTcp(rest, context);
    if (scheme === 'ssh')
        return parseSsh(rest, context);
    if (scheme !== 'unix' && scheme !== 'npipe')
        return undefined;
    if (rest === '')
        return parseAddress(scheme === 'unix' ? DEFAULT_SOCKET : DEFAULT_PIPE, context);
    const path = scheme === 'npipe' ? rest.replaceAll('/', '\\') : rest;
    return { kind: 'socket', address: `${scheme}://${rest}`, source: context.source, path };
};
const withoutBrackets = (host) => host.replace(/^\[(.*)\]$/, '$1');
const parseTcp = (rest, { source, readTls }) => {
    // The default port is 2375 even with TLS, as in `docker`.
    const [all, host = 'localhost', port = '2375'] = /^(\[[\da-f:.]+\]|[\w.-]+)?(?::(\d+)?)?\/?$/i.exec(rest) ?? [];
    if (all === undefined || Number(port) > 65535)
        return undefined;
    return {
        kind: 'tcp',
        address: `tcp://${host}:${port}`,
        source,
        host: withoutBrackets(host),
        port: Number(port),
        tls: readTls?.(),
    };
};
/**
 * No part may begin with a hyphen or contain a character that a shell interprets: `ssh` puts the user and the host into
 * the shell command of a ProxyCommand, and the server's shell reads the path.
 */
const SSH = /^(?:(\w[\w.@+-]*)@)?(\[[\da-f:.]+\]|\w[\w.-]*)(?::(\d+))?(?:\/|(\/[\w./@+-]+))?$/i;
const parseSsh = (rest, { source, podman }) => {
    const plain = rest.replaceAll('%40', '@');
    const [, user, host, port, path] = SSH.exec(podman ? plain.replace(/\?.*/, '') : plain) ?? [];
    if (host === undefined)
        return undefined;
    const option = (name, value) => (value ? [name, value] : []);
    const [program, socketOption] = podman ? ['podman', '--url'] : ['docker', '--host'];
    return {
        kind: 'ssh',
        address: `ssh://${rest}`,
        source,
        destination: [
            ...option('-i', podman?.keyFile),
            ...option('-l', user),
            ...option('-p', port),
            '--',
            withoutBrackets(host),
        ],
        command: [program, ...option(socketOption, path && `unix://${path}`), 'system', 'dial-stdio'],
    };
};
