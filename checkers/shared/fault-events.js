/** All fault episodes of a history in the order of their requests. O(events). */
export const readEpisodes = (history) => {
    const byNumber = new Map();
    for (const event of history.nemesis()) {
        const record = event.value;
        if (typeof record !== 'object' || record === null || !('phase' in record))
            continue;
        if ('kind' in record)
            continue;
        if (record.phase === 'inject')
            byNumber.set(record.episode, {
                episode: record.episode,
                fault: event.f,
                planned: record.planned,
                requestedAt: event.time,
                installedAt: undefined,
                healedAt: undefined,
                endedAt: undefined,
                harm: record.harm,
                targets: [],
                done: null,
                installMs: undefined,
                evidence: undefined,
                healEvidence: undefined,
                error: undefined,
            });
        const draft = byNumber.get(record.episode);
        if (draft === undefined)
            continue;
        if (event.error !== undefined)
            draft.error = event.error;
        if (record.phase === 'injected') {
            draft.targets = Array.isArray(record.targets) ? record.targets : [];
            draft.done = record.done;
            draft.installMs = record.installMs;
            draft.evidence = record.evidence;
            if (event.type === 'ok')
                draft.installedAt = event.time;
        }
        if (record.phase === 'healed') {
            draft.healEvidence = record.evidence;
            draft.endedAt = event.time;
            if (event.type === 'ok')
                draft.healedAt = event.time;
        }
    }
    return [...byNumber.values()];
};
/** All episodes of a history that were planned and never began. O(events). */
export const readSkippedEpisodes = (history) => [...history.nemesis()].flatMap(({ f, value }) => {
    const record = value;
    if (typeof record !== 'object' || record === null || 'kind' in record)
        return [];
    if (record.phase !== 'skipped')
        return [];
    return [{ episode: record.episode, fault: f, reason: String(record.reason) }];
});
/** All observations of a history with their times in ns. O(events). */
export const readObservations = (history) => [...history.nemesis()].flatMap((event) => event.f === 'observe' ? [{ ...event.value, time: event.time }] : []);
/** The observations of one kind. O(events). */
export const findObservations = (history, kind) => readObservations(history).filter((one) => one.kind === kind);
/** Returns the fault episodes that the system could not notice, as a map from episode number to the explanation. O(events). */
export const readUnnoticedEpisodes = (history) => new Map(findObservations(history, 'warning').flatMap(({ unnoticedEpisode, message }) => unnoticedEpisode === undefined ? [] : [[unnoticedEpisode, message]]));
/** Returns the name that reports use for a fault episode, such as `kill #1` for the first episode of a run. */
export const nameEpisode = ({ fault, episode, }) => `${fault} #${episode + 1}`;
