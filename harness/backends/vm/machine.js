/**
 * `--cluster vm`: the controller, the container engine and the unmodified images run in one deterministic virtual machine, so the
 * same plan always gives the same history. The host resumes a snapshot, stores what the machine reports, and judges it.
 */
import { writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { defined } from '../../../results/defined.ts';
import { requirePlugIn } from '../../base/catalog.ts';
import { classifyError } from '../../base/classify-error.ts';
import { readOwnOptions } from '../../base/options.ts';
import { chooseDisturbance, encodeJob, encodeRequests } from './job.ts';
import { Mailbox } from './mailbox.ts';
import { mailboxLayout } from './protocol.ts';
import { Qemu, requireQemu } from './qemu.ts';
import { listAbilities } from './setup.ts';
import { ensureSnapshot, runMachine } from './snapshot.ts';
/** Creates the environment for `--cluster vm`. @throws EnvironmentError if QEMU is missing or too old */
export const machineEnvironment = async (source, options = {}) => {
    const qemuVersion = await requireQemu();
    return { createPhases: (context) => new MachineRun(context, { source, qemuVersion }, options) };
};
/** The inputs that have changed since a run was recorded, such as "qemu (7.2.22, now 10.0.2)". */
export const listChangedInputs = (before = {}, now = {}) => Object.entries(before).flatMap(([name, value]) => {
    if (now[name] === value)
        return [];
    return name === 'qemu' ? `qemu (${value}, now ${now[name]})` : name;
});
class MachineRun {
    context;
    host;
    options;
    run;
    executed;
    logs = new Map();
    problems = [];
    last = { index: -1, time: 0 };
    isClosed = false;
    constructor(context, host, options) {
        this.context = context;
        this.host = host;
        this.options = options;
        this.run = context.run;
    }
    async executeAndHeal(onProblem) {
        try {
            await this.resume(await this.prepareSnapshot());
        }
        catch (error) {
            if (!this.context.signal.aborted)
                this.problems.push(classifyError(error, 'infrastructure'));
        }
        for (const problem of this.problems)
            onProblem(problem);
    }
    async prepareSnapshot() {
        const { run, catalog, signal, printLine } = this.context;
        const abilities = [...listAbilities(run, catalog)];
        const system = requirePlugIn('system', catalog.systems, run.system);
        const snapshot = await ensureSnapshot({
            ...this.host,
            catalog,
            signal,
            runId: run.id,
            systemName: run.system,
            nodes: run.nodes,
            // Runs that differ only in the options of their workload share a snapshot.
            options: readOwnOptions(system, run.options),
            version: run.systemVersion,
            ...defined({ image: run.image }),
            system,
            needs: { all: abilities },
            progress: this.options.progress ?? printLine,
        });
        const { inputs } = snapshot;
        const changed = listChangedInputs(run.machine?.inputs, inputs);
        if (changed.length > 0)
            printLine(`the history may differ from the recorded one, because these inputs have changed: ${changed.join(', ')}`);
        if (changed.length > 0)
            this.options.onChangedInputs?.();
        this.run = { ...run, machine: { abilities, disturbance: chooseDisturbance(run), inputs } };
        return snapshot;
    }
    async resume(snapshot) {
        const { shell } = this.options;
        const mailbox = new Mailbox(mailboxLayout.runMessages);
        mailbox.write('job', encodeJob(this.run, this.run.machine.disturbance));
        mailbox.write('requests', encodeRequests(this.options));
        mailbox.write('script', Buffer.from(shell?.script ?? ''));
        const qemu = new Qemu(snapshot, 'resume', mailbox);
        try {
            shell?.attach(qemu);
            for await (const message of runMachine(qemu, mailbox, this.context.signal, shell && Infinity)) {
                this.handleMessage(message, snapshot, qemu);
                if (this.executed !== undefined)
                    return;
            }
            if (this.problems.length === 0)
                throw qemu.explainEnd();
        }
        finally {
            await qemu.kill();
            mailbox.close();
        }
    }
    handleMessage(message, { imageNames, inputs }, qemu) {
        const { log, onEvent, printLine } = this.context;
        if ('event' in message) {
            this.last = message.event;
            log.append(message.event);
            log.flush();
            onEvent(message.event);
        }
        else if ('ready' in message) {
            const { clockOrigin, environment } = message.ready;
            this.run = { ...this.run, clockOrigin };
            this.addFacts({
                ...environment,
                image: imageNames.join(', '),
                'image digest': inputs.images,
                qemu: inputs.qemu,
                'delay of packets from other nodes': this.run
                    .machine.disturbance.nodes.map(({ name, delayUs }) => `${name} ${delayUs / 1000} ms`)
                    .toSorted()
                    .join(', '),
            });
        }
        else if ('executed' in message) {
            this.executed = message.executed;
            this.addFacts({
                'busy virtual seconds': message.busyS.toFixed(2),
                'processor seconds': qemu.measureProcessorS().toFixed(2),
            });
        }
        else if ('log' in message)
            this.logs.set(basename(message.log), message.text);
        else if ('problem' in message)
            this.problems.push(message.problem);
        else
            printLine(message.line);
    }
    addFacts(facts) {
        this.run = { ...this.run, environment: { ...this.run.environment, ...facts } };
        this.context.onReady(this.run);
    }
    warn(message) {
        this.context.printLine(message);
        if (this.isClosed)
            return;
        this.last = { index: this.last.index + 1, time: this.last.time };
        const value = { kind: 'warning', message };
        this.context.log.append({ ...this.last, process: 'nemesis', type: 'info', f: 'observe', value });
    }
    close() {
        this.isClosed = true;
        this.context.log.close();
    }
    executedSchedule() {
        const { id, system, seed, timeLimitS } = this.run;
        return { version: 1, run: id, system, seed, timeLimitS, executed: this.executed ?? [] };
    }
    async saveLogs(folder) {
        for (const [name, text] of this.logs)
            await writeFile(join(folder, name), text, 'latin1');
    }
    /** Does nothing, because the containers ended with the virtual machine. */
    async removeCluster() { }
}
