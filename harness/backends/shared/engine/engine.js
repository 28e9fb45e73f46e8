/** Connects to the Docker engine, and turns its errors into one-line EnvironmentErrors that say what failed and why. */
import { createRequire } from 'node:module';
import { EnvironmentError, messageOf, UsageError } from '../../../base/errors.ts';
import { describeControllerHost, listCandidates } from './connection/choose.ts';
import { NoEngine } from './connection/endpoint.ts';
import { ConnectionPool } from './connection/pool.ts';
const require = createRequire(import.meta.url);
const pools = new Map();
/** Returns the connection pool for an engine. All clients share it, so they all talk to the same engine. */
const findPool = (other) => {
    const machine = describeControllerHost();
    const key = JSON.stringify(other ?? machine);
    const listOwn = () => listCandidates(machine);
    if (!pools.has(key))
        pools.set(key, new ConnectionPool(other ? () => [other] : listOwn, machine.platform));
    return pools.get(key);
};
/**
 * Creates an engine client. It finds the engine and connects on first use; calls reject with NoEngine if that fails.
 * @param other defaults to the engine that `docker` would use, or else the first one that answers on a well-known socket
 */
export const openEngine = (other) => {
    // Loaded on demand: dockerode loads gRPC, which takes longer than many whole commands that need no engine.
    const Client = require('dockerode');
    // The socket path is a placeholder, because our pool opens the real connections.
    const options = { socketPath: 'engine', agent: findPool(other) };
    const { env } = process;
    // Hide the environment from dockerode, which parses DOCKER_HOST itself and rejects some values that `docker` accepts.
    process.env = {};
    try {
        return new Client(options);
    }
    finally {
        process.env = env;
    }
};
/** The engine's address, for messages. Until an engine has answered, this is the first candidate. */
export const engineAddress = () => {
    const pool = findPool();
    try {
        return (pool.endpoint ?? pool.listCandidates()[0]).address;
    }
    catch {
        return 'an invalid address';
    }
};
/** Why no engine can be used, and what to do; undefined if one answers. */
export const whyNoEngine = () => findPool()
    .find()
    .then(() => undefined, messageOf);
const DESCRIBE_WITHIN_MS = 120000;
const described = new WeakMap();
/** Asks the engine about itself, once per client. @throws EnvironmentError with advice, if no engine answers */
export const describeEngine = (engine) => {
    const info = described.get(engine) ?? askAboutEngine(engine);
    described.set(engine, info);
    info.catch(() => described.delete(engine));
    return info;
};
const askAboutEngine = async (engine) => {
    // Set a timeout, because a stuck engine may still answer pings. dockerode's types lack this argument.
    const limit = [{ abortSignal: AbortSignal.timeout(DESCRIBE_WITHIN_MS) }];
    const [version, info] = await callEngine('ask the Docker engine for its version', () => Promise.all([
        engine.version(...limit),
        engine.info(...limit),
    ]).catch((error) => {
        if (toEngineFailure(error).code !== 'ABORT_ERR')
            throw error;
        throw new Error(`no answer within ${DESCRIBE_WITHIN_MS / 1000} s; restart the engine`);
    }));
    return {
        version: version.Version,
        api: version.ApiVersion,
        kernel: String(info.KernelVersion),
        processor: version.Arch,
        system: String(info.OperatingSystem),
        storage: String(info.Driver),
        cgroup: `v${String(info.CgroupVersion ?? '1')}`,
        host: String(info.Name),
        product: version.Components?.some(({ Name }) => Name === 'Podman Engine') ? 'Podman' : 'Docker',
        isRootless: info.Rootless === true || String(info.SecurityOptions).includes('name=rootless'),
    };
};
const toEngineFailure = (error) => Object(error);
/** Returns an error's HTTP status. Podman's "container state improper" becomes 409, which Docker returns in that case. */
const readStatus = (error) => {
    const { statusCode = 0, json } = toEngineFailure(error);
    return json?.cause === 'container state improper' ? 409 : statusCode;
};
/** Why an engine call failed, on one line. */
export const describeEngineError = (error) => {
    const message = toEngineFailure(error).json?.message;
    return whyUnreachable(error) ?? messageOf(message ?? error);
};
/** Explains a connection failure. Returns undefined if the engine was reached and returned the error itself. */
const whyUnreachable = (error) => {
    if (error instanceof NoEngine)
        return error.message;
    const { code } = toEngineFailure(error);
    if (code === 'ECONNRESET' || code === 'EPIPE')
        return `the Docker engine at ${engineAddress()} broke the connection off`;
    return undefined;
};
export async function callEngine(what, call, tolerate = []) {
    try {
        return await call();
    }
    catch (error) {
        if (error instanceof EnvironmentError || error instanceof UsageError)
            throw error;
        if (tolerate.includes(readStatus(error)))
            return undefined;
        throw new EnvironmentError(whyUnreachable(error) ?? `cannot ${what}: ${describeEngineError(error)}`);
    }
}
