/** Reads the fields of a JSON object in an etcd report. As in Go, a missing field reads as zero, false or empty. */
import { NotInModel } from '../../core/model.ts';
export class FieldReader {
    path;
    fields;
    /**
     * All methods throw NotInModel on malformed input.
     * @param path names the object in errors
     */
    constructor(value, path) {
        this.path = path;
        if (typeof value !== 'object' || value === null || Array.isArray(value))
            throw new NotInModel(`${path}: expected an object of etcd's robustness tests`);
        this.fields = value;
    }
    /** Rejects unknown fields, because a newer etcd may have given them a meaning. */
    only(...names) {
        const other = Object.keys(this.fields).find((name) => !names.includes(name));
        if (other === undefined)
            return this;
        throw this.wrong(other, `only ${names.join(', ')}`);
    }
    has(name) {
        return this.fields[name] !== undefined;
    }
    integer(name) {
        return this.get(name, 0, Number.isSafeInteger, 'an integer');
    }
    text(name) {
        return this.get(name, '', (value) => typeof value === 'string', 'a string');
    }
    flag(name) {
        return this.get(name, false, (value) => typeof value === 'boolean', 'true or false');
    }
    /** Reads a 64-bit integer, which arrives as a string if it exceeds 2^53. Returns the empty string for zero. */
    id(name) {
        const isId = (value) => typeof value === 'string' || Number.isInteger(value);
        return String(this.get(name, '', isId, 'an integer') || '');
    }
    object(name) {
        return new FieldReader(this.fields[name] ?? {}, `${this.path}.${name}`);
    }
    list(name) {
        const all = this.get(name, [], Array.isArray, 'a list');
        return all.map((one, nth) => new FieldReader(one, `${this.path}.${name}[${nth}]`));
    }
    wrong(name, expected) {
        const found = JSON.stringify(this.fields[name])?.slice(0, 60) ?? 'missing';
        return new NotInModel(`${this.path}.${name} is ${found}: expected ${expected}`);
    }
    get(name, empty, fits, expected) {
        const value = this.fields[name] ?? empty;
        if (fits(value))
            return value;
        throw this.wrong(name, expected);
    }
}
