/**
 * Computes which operations may depend on which (`Model.explains`): a read of 1 depends on a write of 1. It works on classes
 * of identical operations. If the model reports observed and installed values, an index by value avoids comparing all pairs.
 */
import { appendTo } from '../../core/maps.ts';
export class OperationDependencies {
    classes;
    model;
    found = new Map();
    all;
    byObserved = new Map();
    /** The classes of read-only operations that observe no particular value. They may depend on any write. */
    unspecific = [];
    constructor(classes, model) {
        this.classes = classes;
        this.model = model;
        this.all = Array.from(classes.ops.keys());
        if (model.observed !== undefined)
            this.index();
    }
    /** Returns the operation classes that may depend on the class `cause`. */
    of(cause) {
        const known = this.found.get(cause);
        if (known !== undefined)
            return known;
        const { classes, model } = this;
        const op = classes.ops[cause];
        const effects = classes.pure[cause] === 1
            ? []
            : this.candidates(op).filter((effect) => model.explains?.(op, classes.ops[effect]) ?? true);
        this.found.set(cause, effects);
        return effects;
    }
    candidates(cause) {
        const installed = this.model.installed?.(cause);
        if (installed === undefined || this.model.explains === undefined)
            return this.all;
        return [...(this.byObserved.get(installed.value) ?? []), ...this.unspecific];
    }
    index() {
        for (const cls of this.all) {
            const seen = this.model.observed?.(this.classes.ops[cls]);
            if (seen === undefined) {
                if (this.classes.pure[cls] === 1)
                    this.unspecific.push(cls);
                continue;
            }
            appendTo(this.byObserved, seen.value, cls);
        }
    }
}
