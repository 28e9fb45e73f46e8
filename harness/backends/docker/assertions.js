/** Reads the records of Antithesis' SDKs out of containers. The engine can copy a file even after its node was killed. */
import { pipeline } from 'node:stream/promises';
import { extract } from 'tar-stream';
import { messageOf } from '../../base/errors.ts';
import { findNode } from '../cluster.ts';
import { AssertionLog } from '../shared/assertions/log.ts';
import { EMPTY_SDK_FILE, SDK_FILE, SdkRecords } from '../shared/assertions/sdk-records.ts';
import { callEngine } from '../shared/engine/engine.ts';
import { inspectNode } from './containers.ts';
import { putTexts } from './node.ts';
export class ContainerAssertions {
    nodes;
    log = new AssertionLog();
    /** The nodes that have the file. It is known only once the engine has been asked for it. */
    withFile = new Set();
    constructor(nodes) {
        this.nodes = nodes;
    }
    /** Reads the file of a stopped node before it starts again, because its SDK may then empty the file. */
    readBeforeStart(processes) {
        const readIfStopped = async (node) => {
            if (!(await inspectNode(node)).State.Running)
                await this.read(node, node.container);
        };
        return {
            ...processes,
            start: async (names) => {
                await Promise.all(names.map((name) => readIfStopped(findNode(this.nodes, name))));
                await processes.start(names);
            },
        };
    }
    /** Forgets the last run. Call it while the nodes are stopped. */
    async clear() {
        await Promise.all(this.nodes.map((node) => this.read(node, node.container)));
        await Promise.all([...this.withFile].map(({ engine, container, name }) => callEngine(`write into ${name}`, () => putTexts(engine.getContainer(container), [EMPTY_SDK_FILE]))));
        this.log.clear();
    }
    attach(cluster) {
        return this.log.attach(cluster, async () => {
            const readAll = async (node) => {
                for (const container of [...node.earlier, node.container])
                    await this.read(node, container);
            };
            await Promise.all(this.nodes.map(readAll));
        });
    }
    async read(node, container) {
        const records = new SdkRecords(this.log, node.name);
        try {
            const archive = await callEngine(`copy ${SDK_FILE}`, () => node.engine.getContainer(container).getArchive({ path: SDK_FILE }), [404]);
            if (archive === undefined)
                return;
            this.withFile.add(node);
            const entries = extract();
            const parse = async () => {
                for await (const entry of entries) {
                    if (entry.header.type !== 'file')
                        throw new Error(`${SDK_FILE} is not a regular file`);
                    for await (const piece of entry)
                        records.add(piece);
                }
            };
            await Promise.all([pipeline(archive, entries), parse()]);
            records.endLine();
        }
        catch (error) {
            this.log.noteUnread(node.name, messageOf(error));
        }
    }
}
