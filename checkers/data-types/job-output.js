import { defineOptions } from '../shared/checker-options.ts';
import { checkWorkLifecycle, graceOption } from '../shared/lifetime.ts';
import { defineRuleChecker, GRACE_MS } from '../shared/rules.ts';
const isStatus = ({ state, output }) => state === 'done'
    ? Array.isArray(output) && output.every(Array.isArray)
    : ['unknown', 'running'].includes(state);
const formatCounts = (counts) => [...counts]
    .map(([word, count]) => `${word} ${count}`)
    .sort()
    .join(', ') || 'nothing';
const countWords = (splits) => {
    const counts = new Map();
    for (const word of splits.join(' ').match(/\S+/g) ?? [])
        counts.set(word, (counts.get(word) ?? 0) + 1);
    return formatCounts(counts);
};
export const createJobOutputChecker = (graceMs) => defineRuleChecker('job-output', { submit: ['a list of texts', Array.isArray], read: ['{state, output}', isStatus] }, (job) => {
    const submits = job.updates.filter(({ outcome }) => outcome !== 'fail');
    const expected = submits.map(({ value }) => countWords(value));
    for (const read of job.reads) {
        job.meter.step();
        if (read.value.state !== 'done' || submits.length === 0)
            continue;
        const found = formatCounts(read.value.output);
        if (!expected.includes(found))
            job.report('wrong-output', `${job.name(read)} returned ${found}; a sequential run counts ${expected[0]}`, ...submits, read);
    }
    return checkWorkLifecycle(job, 'job', graceMs);
});
export default {
    summary: 'every accepted job finishes, with the output of a sequential run',
    check: createJobOutputChecker(GRACE_MS),
    configurable: defineOptions(graceOption, (given) => createJobOutputChecker(given['grace-ms'])),
};
