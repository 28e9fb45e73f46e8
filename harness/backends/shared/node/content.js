/** The in-memory contents of a program's disk, and the writes that change them. */
export class DiskContent {
    values = new Map();
    logs = new Map();
    apply(write) {
        if (write.kind === 'put')
            this.values.set(write.name, write.value);
        else if (write.kind === 'append')
            this.log(write.name).push(write.value);
        else
            this.log(write.name).length = Math.min(write.length, this.log(write.name).length);
    }
    log(name) {
        const known = this.logs.get(name);
        if (known !== undefined)
            return known;
        const fresh = [];
        this.logs.set(name, fresh);
        return fresh;
    }
    copy() {
        const copy = new DiskContent();
        for (const write of this.writes())
            copy.apply(write);
        return copy;
    }
    /** The fewest writes that create this content. */
    *writes() {
        for (const [name, value] of this.values)
            yield { kind: 'put', name, value };
        for (const [name, records] of this.logs)
            for (const value of records)
                yield { kind: 'append', name, value };
    }
    get isEmpty() {
        return this.values.size === 0 && [...this.logs.values()].every(({ length }) => length === 0);
    }
}
