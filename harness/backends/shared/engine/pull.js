/** Pulls images. It uses an idle timeout, so a slow registry succeeds and an unreachable one fails quickly. */
import { EnvironmentError } from '../../../base/errors.ts';
import { findCredentials, parseRegistry } from './credentials.ts';
import { callEngine } from './engine.ts';
const IDLE_TIMEOUT_MS = 10000;
/** @throws EnvironmentError if there is no progress for 10 s, or the registry refuses */
export const pullImage = async (engine, reference, signal) => {
    const authconfig = await findCredentials(engine, parseRegistry(reference));
    const silence = new AbortController();
    const giveUp = () => silence.abort(new Error(`no registry answered within ${IDLE_TIMEOUT_MS / 1000} s`));
    let timer = setTimeout(giveUp, IDLE_TIMEOUT_MS);
    const resetTimer = () => {
        clearTimeout(timer);
        timer = setTimeout(giveUp, IDLE_TIMEOUT_MS);
    };
    const abortSignal = AbortSignal.any([signal, silence.signal]);
    // Race the pull against the abort signal, because dockerode's promise may never settle after an abort.
    const aborted = new Promise((_, reject) => {
        abortSignal.addEventListener('abort', () => reject(abortSignal.reason));
    });
    const pulled = (async () => {
        await awaitProgressStream(engine, await engine.pull(reference, { abortSignal, authconfig }), resetTimer);
    })();
    pulled.catch(() => { });
    try {
        await callEngine(`pull ${reference}`, () => Promise.race([pulled, aborted]));
    }
    catch (error) {
        // An unreachable engine has its own message, and the advice for a failed pull does not apply to it.
        const isRefused = error instanceof EnvironmentError && error.message.startsWith('cannot pull ');
        throw isRefused ? new EnvironmentError(error.message, 'pull-failed') : error;
    }
    finally {
        clearTimeout(timer);
    }
};
/** Waits for the end of an engine's progress stream. @throws Error with the engine's message */
export const awaitProgressStream = (engine, stream, onEvent = () => { }) => new Promise((resolve, reject) => {
    stream.on('error', reject);
    engine.modem.followProgress(stream, (error, events) => {
        const failure = events?.find((event) => event.error !== undefined)?.error;
        if (error !== null)
            reject(error);
        else if (failure !== undefined)
            reject(new Error(failure));
        else
            resolve();
    }, onEvent);
});
