/** Finds the `docker login` credentials for a registry. The engine stores none, so each pull must send them. */
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { addSecret } from '../../../base/secrets.ts';
import { callEngine } from './engine.ts';
/**
 * Extracts the registry from an image reference; undefined means the default registry. As in Docker, a first path component
 * with a dot, a colon or a capital letter is a host name.
 */
export const parseRegistry = (reference) => /^(localhost|[^/]*[.:A-Z][^/]*)\//.exec(reference)?.[1];
/** Looks up a registry's login. Returns undefined if there is none or it cannot be read, since public images need none. */
export const findCredentials = async (engine, registry, folder = process.env.DOCKER_CONFIG || join(homedir(), '.docker')) => {
    const config = await readFile(join(folder, 'config.json'), 'utf8')
        .then(JSON.parse)
        .catch(() => undefined);
    if (!config)
        return undefined;
    const serveraddress = await findAddress(engine, registry);
    if (serveraddress === '')
        return undefined;
    const helper = config.credHelpers?.[serveraddress] ?? config.credsStore;
    const found = helper
        ? await askHelper(helper, serveraddress)
        : readStoredRun(config, serveraddress);
    const secret = found?.identitytoken ?? found?.password;
    if (!secret)
        return undefined;
    addSecret(secret);
    return { serveraddress, ...found };
};
const extractHost = (address) => address.replace(/^\w+:\/\/|\/.*$/g, '');
/** Returns the key under which `docker login` stores a registry. All host names of the default registry share one key. */
const findAddress = async (engine, registry) => {
    const info = await callEngine('ask the engine for its registry', () => engine.info());
    const defaultRegistry = String(info.IndexServerAddress ?? '');
    const domain = /^index\.(.+)/.exec(extractHost(defaultRegistry))?.[1];
    const names = domain === undefined ? [] : [domain, `index.${domain}`, `registry-1.${domain}`];
    return registry === undefined || names.includes(registry) ? defaultRegistry : registry;
};
const readStoredRun = ({ auths }, address) => {
    const stored = Object.entries(auths ?? {}).find(([key]) => extractHost(key) === extractHost(address))?.[1];
    if (stored?.identitytoken)
        return { identitytoken: stored.identitytoken };
    const [username = '', ...rest] = Buffer.from(stored?.auth ?? '', 'base64')
        .toString()
        .split(':');
    return { username, password: rest.join(':') };
};
/** The timeout for a credential helper. It is long, because the helper may ask the user to unlock a keychain. */
const HELPER_TIMEOUT_MS = 60000;
const askHelper = (helper, address) => execa(`docker-credential-${helper}`, ['get'], { input: address, timeout: HELPER_TIMEOUT_MS })
    .then(({ stdout }) => {
    const { Username, Secret } = JSON.parse(stdout);
    return Username === '<token>'
        ? { identitytoken: Secret }
        : { username: Username, password: Secret };
})
    .catch(() => undefined);
