import { appendTo } from '../../core/maps.ts';
import { show } from '../../core/model.ts';
import { abbreviateList, makeAnomaly, pluralize } from '../../shared/format.ts';
export const toAnomalies = (history, violations) => {
    const byType = new Map();
    for (const violation of violations)
        appendTo(byType, violation.type, violation);
    return [...byType].map(([type, all]) => {
        const [{ message, why, operations }] = all;
        const messages = [...new Set(all.map((one) => one.message))];
        const names = messages.map(({ value }) => show(value));
        const summary = `${pluralize(messages.length, 'message')}: ${abbreviateList(names)}; message ${show(message.value)} of ` +
            `partition ${message.partition.name}: ${why}`;
        const positions = operations.map(({ start }) => start);
        const values = messages.map(({ value }) => value);
        return makeAnomaly(history, type, summary, positions, values);
    });
};
