import { defineOptions } from '../../shared/checker-options.ts';
import { defineChecker, makeVerdict } from '../../shared/define-checker.ts';
import { findLostCommits } from './commits.ts';
import { checkSendOrder, findContradictions, findMissingMessages, findPrecommittedReads, findVanishedMessage, reportUnseen, } from './contents.ts';
import { findCycles } from './cycles.ts';
import { collectPartitions, isAcknowledged } from './partitions.ts';
import { readOperations } from './records.ts';
import { trackConsumers } from './sessions.ts';
import { toAnomalies } from './violations.ts';
const options = {
    transactions: {
        type: 'choice',
        summary: 'whether messages of others may be between those of a transaction',
        choices: ['interleaved', 'isolated'],
        default: 'interleaved',
    },
    unseen: {
        type: 'choice',
        summary: 'verdict for an acknowledged message that no client got or passed',
        choices: ['unknown', 'violation'],
        default: 'unknown',
    },
};
export const createLogChecker = ({ transactions = 'interleaved', unseen = 'unknown', }) => defineChecker('log', (history, meter) => {
    const step = () => meter.step();
    const operations = readOperations(history, meter);
    const partitions = collectPartitions(operations, step);
    const messages = [...partitions.values()].flatMap((one) => [...one.messages.values()]);
    meter.hold(messages.length * 300);
    const { sessions, violations } = trackConsumers(operations, partitions);
    const { reordered, interleaved } = checkSendOrder(operations, partitions);
    const missing = [...partitions.values()].flatMap((partition) => findMissingMessages(partition, sessions.get(partition.name) ?? [], step));
    const polled = messages.filter(({ poller }) => poller !== undefined).length;
    const provenMissing = new Set(missing.map(({ message }) => message));
    const neverPolled = messages.filter((one) => isAcknowledged(one) && !one.isDelivered && !provenMissing.has(one));
    const vanished = [...partitions.values()].flatMap((partition) => {
        const ended = (sessions.get(partition.name) ?? []).filter((one) => one.ended !== undefined);
        return [...partition.messages.values()].flatMap((one) => findVanishedMessage(one, ended, step));
    });
    return makeVerdict(toAnomalies(history, [
        ...missing,
        ...(unseen === 'violation' ? reportUnseen(neverPolled) : []),
        ...vanished,
        ...findLostCommits(operations, partitions, step),
        ...[...partitions.values()].flatMap(findContradictions),
        ...findPrecommittedReads(operations, partitions),
        ...violations,
        ...reordered,
        ...findCycles(operations, partitions, transactions === 'isolated'),
        ...(transactions === 'isolated' ? interleaved : []),
    ]), [
        neverPolled.length === 0
            ? undefined
            : `nobody got ${neverPolled.length} acknowledged messages, but no client is known to have passed them`,
    ], {
        sent: messages.filter(({ sender }) => sender !== undefined).length,
        acknowledged: messages.filter(isAcknowledged).length,
        polled,
        missing: missing.length,
        'int-send-skip': interleaved.length,
    }, polled === 0 && missing.length === 0 ? 'nobody got a message' : undefined);
});
export const logChecker = createLogChecker({});
export default {
    summary: 'every acknowledged message is in the log once, and clients get messages in order',
    check: logChecker,
    configurable: defineOptions(options, createLogChecker),
};
