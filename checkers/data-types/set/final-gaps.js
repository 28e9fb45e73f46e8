import { readObservations } from '../../shared/fault-events.ts';
import { explainUnhealedFault, findFinalReads, findNodeName, findQuiescence, isCutOff, listNodes, } from '../../shared/quiescence.ts';
import { isLost, NEVER } from './element-fates.ts';
export const findFinalGaps = (history, fates, meter) => {
    if (explainUnhealedFault(history) !== undefined)
        return { gaps: [], unread: [] };
    const quiescentFrom = findQuiescence(history);
    const replicas = [
        ...findFinalReads(history, fates.reads, ({ start }) => start > quiescentFrom).values(),
    ].flat();
    const missing = [];
    fates.missing.forEach((read, element) => {
        if (read !== NEVER && fates.acked[element] !== NEVER)
            missing.push(element);
    });
    return {
        gaps: missing.length === 0 || isCutOff(history)
            ? []
            : findGaps(history, fates, replicas, missing, meter),
        unread: listUnreadNodes(history, replicas),
    };
};
const findGaps = (history, fates, replicas, missing, meter) => {
    const heldAt = new Int32Array(fates.elements.length).fill(NEVER);
    const lackedBy = new Int32Array(fates.elements.length);
    const gaps = replicas.map(({ name, last }, site) => {
        for (const read of last)
            for (const element of fates.reads[read].elements) {
                meter.step();
                heldAt[element] = site;
            }
        const read = last.at(-1);
        const { start, end } = fates.reads[read];
        const isNode = findNodeName(history, start) !== undefined;
        const elements = missing.filter((element) => {
            meter.step();
            if (heldAt[element] === site || fates.acked[element] >= start)
                return false;
            return isNode || (!isLost(fates, element) && fates.lastPresent[element] < end);
        });
        for (const element of elements)
            lackedBy[element]++;
        return { site: name, read, elements };
    });
    return gaps.flatMap((gap) => {
        const elements = gap.elements.filter((element) => lackedBy[element] < replicas.length || !isLost(fates, element));
        return elements.length === 0 ? [] : [{ ...gap, elements }];
    });
};
/**
 * Lists the nodes without a final read. This applies only to schism's own runs, which record a final phase. Histories from
 * other tools need not read every node.
 */
const listUnreadNodes = (history, replicas) => readObservations(history).some((one) => one.kind === 'phase' && one.phase === 'final')
    ? listNodes(history).filter((node) => !replicas.some(({ name }) => name === node))
    : [];
