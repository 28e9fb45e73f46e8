import { hideSecrets, referToSecret, revealSecrets } from '../base/secret-references.ts';
import { isSecretName } from '../base/secrets.ts';
const listOwnOptions = (run, { systems, workloads }) => {
    const workload = [...workloads].find(([name, { file, origin }]) => origin !== undefined && (name === run.workload || file === run.workload));
    return {
        ...(run.userSystem !== undefined && systems.get(run.system)?.options),
        ...workload?.[1].options,
    };
};
const mapTextOptions = (run, catalog, change) => {
    const own = listOwnOptions(run, catalog);
    const options = Object.entries(run.options).map(([name, text]) => {
        const option = own[name];
        if (option?.type !== 'text')
            return [name, text];
        // A default value does not count as secret. It is in the user's file already, and hiding it would make replays need a
        // variable.
        return [name, change(text, isSecretName(name) && text !== option.default)];
    });
    return { ...run, options: Object.fromEntries(options) };
};
/** Replaces the secrets in the options by references, for storage. */
export const hideOptions = (run, catalog) => mapTextOptions(run, catalog, (text, isSecret) => (isSecret ? referToSecret : hideSecrets)(text));
/** Replaces the references in the options by their secrets, for execution. @throws UsageError if a variable is not set */
export const revealOptions = (run, catalog) => mapTextOptions(run, catalog, (text) => revealSecrets(text));
