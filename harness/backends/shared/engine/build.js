/** Builds an image through the engine. If that fails, the error quotes what the builder printed about it. */
import { EnvironmentError, messageOf } from '../../../base/errors.ts';
import { findImageId } from './base-image.ts';
import { findBuildError } from './build-log.ts';
import { labelKeys } from './labels.ts';
import { parseBuildKitOutput } from './protobuf.ts';
import { awaitProgressStream } from './pull.ts';
/**
 * Builds an image with the engine.
 * @param context the build context, as a tar archive
 * @throws EnvironmentError with the failed step and its error output
 */
export const buildImage = async (engine, context, options) => {
    const { name, args, labels, dockerfile, target, hosts, buildKit, session, signal } = options;
    const output = [];
    const keep = ({ stream, error, aux }) => output.push(stream ?? '', typeof aux === 'string' ? parseBuildKitOutput(aux) : '', error ?? '');
    try {
        const stream = await engine.buildImage(context, {
            t: name,
            // Build on the host's network, which may reach the internet even if the bridge network cannot.
            networkmode: 'host',
            forcerm: true,
            labels: { [labelKeys.image]: name, ...labels },
            buildargs: { ...proxySettings(), ...args },
            ...(dockerfile === undefined ? {} : { dockerfile }),
            ...(target === undefined ? {} : { target }),
            ...(hosts === undefined ? {} : { extrahosts: hosts.join(',') }),
            // Pass a number: for the string '2', dockerode would open its own session, which has no secrets.
            ...(buildKit === undefined ? {} : { version: 2 }),
            ...(session === undefined ? {} : { session }),
            abortSignal: signal,
        });
        await awaitProgressStream(engine, stream, keep);
    }
    catch (error) {
        signal.throwIfAborted();
        const why = findBuildError(output.join('')) ?? messageOf(error);
        throw new EnvironmentError(`image ${name} does not build: ${why}`, 'build-failed');
    }
    const id = await findImageId(engine, name);
    if (id === undefined)
        throw new EnvironmentError(`image ${name} was built but is not there`);
    return { name, id };
};
/** This process's proxy variables, as build arguments. The engine does not store them in the image. */
const proxySettings = () => Object.fromEntries(['http_proxy', 'https_proxy', 'no_proxy', 'HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY'].flatMap((name) => (process.env[name] === undefined ? [] : [[name, process.env[name]]])));
