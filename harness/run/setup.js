import { listServingNodes } from '../backends/cluster.ts';
import { EnvironmentError, messageOf, UsageError } from '../base/errors.ts';
import { readOwnOptions } from '../base/options.ts';
import { random } from '../base/random.ts';
/** The part of the context that all clients of a run share. */
export const describeClientContext = (cluster, system, run, setup) => ({
    cluster,
    options: readOwnOptions(system, run.options),
    timeoutMs: run.operationTimeoutMs,
    ...(setup && { setup: setup.state }),
});
export const setUpSystem = async (cluster, system, run, dataType, signal) => {
    if (system.setUp === undefined)
        return undefined;
    const shared = describeClientContext(cluster, system, run, undefined);
    const contexts = listServingNodes(cluster).map((node) => ({ ...shared, node }));
    const request = { contexts, dataType, seed: random(run.seed).fork('setup').seed };
    try {
        return await (cluster.setUp ?? system.setUp)(request, signal);
    }
    catch (error) {
        signal.throwIfAborted();
        if (error instanceof UsageError)
            throw error;
        throw new EnvironmentError(`setting up ${run.system} failed: ${messageOf(error)}`);
    }
};
export const recordSetup = (recorder, setup) => {
    if (setup)
        recorder.recordObservation({ kind: 'setup', definitions: setup.definitions });
};
