/**
 * Agent requests that read and patch the vDSO of other processes (`clocks/vdso.pl`). Offsets are relative to the vDSO's base
 * address, which differs between processes and changes on exec.
 */
/** Implements `VdsoAccess` on top of the agent. @param request sends one line to the agent and returns its output */
export const createVdsoAccess = (request) => ({
    vdso: async () => Buffer.from(await request('vdso'), 'hex'),
    scan: async (ranges, containers) => {
        const places = ranges.map(({ from, length }) => `${from}:${length}`).join();
        const known = [...containers].map(([id, bytes]) => `${id}:${bytes?.toString('hex') ?? '-'}`);
        if (known.length === 0)
            return [];
        return linesOf(await request(['scan', places, ...known].join(' '))).map((line) => {
            const [container = '', pid, base, bytes = '', ...name] = line.split(' ');
            return {
                container,
                pid: Number(pid),
                base: Number(base),
                name: name.join(' '),
                bytes: Buffer.from(bytes === '-' ? '' : bytes, 'hex'),
            };
        });
    },
    findUnshiftable: async (container) => {
        const answer = await request(`unshiftable ${container}`);
        const [, pid, why, name = ''] = /^(\d+) (\S+) (.*)/.exec(answer) ?? [];
        if (pid === undefined)
            return undefined;
        return { pid: Number(pid), name, why: why };
    },
    poke: async (changes, processes) => {
        const texts = changes.map(({ offset, text }) => `${offset}:${text.toString('hex')}`);
        return outcomes(await request(['poke', texts.join(), ...processes.map(formatProcess)].join(' ')));
    },
    patch: async (changes, windows, processes) => {
        const texts = changes.map(({ offset, old, text }) => `${offset}:${old?.toString('hex') ?? '-'}:${text.toString('hex')}`);
        const spans = windows.map(({ from, length }) => `${from}-${from + length - 1}`).join() || '-';
        const line = ['patch', spans, texts.join(), ...processes.map(formatProcess)].join(' ');
        return outcomes(await request(line));
    },
});
const formatProcess = ({ pid, base }) => `${pid}:${base}`;
const linesOf = (printed) => printed.split('\n').filter((line) => line !== '');
const outcomes = (printed) => new Map(linesOf(printed).map((line) => {
    const [pid = '', ...said] = line.split(' ');
    return [Number(pid), said.join(' ')];
}));
