/**
 * Builds the checker for a consistency level that is defined on sessions of register operations. The checker searches for
 * violations, then minimizes and describes each one.
 */
import { unlimited } from '../../core/checker.ts';
import casRegister from '../../models/cas-register.ts';
import { makeVerdict } from '../../shared/define-checker.ts';
import { Meter, runWithinLimits } from '../../shared/limits.ts';
import { minimize } from '../../shared/minimize.ts';
import { toRegisterColumns } from '../../shared/registers/registers.ts';
import { describeFinding } from './describe-finding.ts';
import { buildRegisterSessions, restrictSessions, withWitnesses, } from './sessions.ts';
/**
 * Builds the two checker fields of a plugin from a search: `check` for the default register model, and `against` for any
 * other.
 */
export const defineLevel = (search) => {
    const makeChecker = (name, settings) => (history, limits) => runWithinLimits(`the model ${name}`, () => {
        const columns = toRegisterColumns(history, settings);
        const sessions = buildRegisterSessions(columns);
        const meter = new Meter(limits, columns.size * 24 + columns.versions.bytes + sessions.size * 45);
        const { findings, total } = search(sessions, meter);
        const stats = { operations: sessions.size, sessions: sessions.sessions, violations: total };
        const anomalies = findings.map((finding) => describeFinding(...minimizeFinding(sessions, finding, search, meter)));
        // No vacuity reason is passed here, because `unknown-if-vacuous.ts` handles histories without reads for all levels.
        return makeVerdict(dedupeByOperations(anomalies), [sessions.hidden], stats, undefined);
    });
    const against = ({ name, registers: settings }) => settings === undefined
        ? `only histories of registers can be judged, and the model ${name} is none`
        : makeChecker(name, settings);
    return { check: makeChecker(casRegister.name, casRegister.registers), against };
};
/** Removes duplicate anomalies. They arise when different findings are minimized to the same operations. */
const dedupeByOperations = (anomalies) => {
    const byOps = new Map(anomalies.map((anomaly) => [anomaly.ops.join(), anomaly]));
    return [...byOps.values()];
};
/**
 * Minimizes the operations that prove a finding, and returns them with the finding that a new search gives. A write is never
 * dropped while a read of it remains, because that read would become a thin-air read.
 */
export const minimizeFinding = (sessions, finding, search, meter) => {
    const proof = restrictSessions(sessions, withWitnesses(sessions, finding.ops));
    const violates = (some) => {
        meter.poll();
        return search(restrictSessions(proof, some), meter).total > 0;
    };
    const without = (kept, dropped) => {
        const rest = new Set(kept.filter((op) => !dropped.includes(op)));
        for (const op of rest)
            if (dropped.includes(proof.source[op]))
                rest.add(proof.source[op]);
        return rest.size === kept.length ? [] : kept.filter((op) => rest.has(op));
    };
    const minimal = restrictSessions(proof, minimize([...proof.row.keys()], violates, without));
    return [minimal, search(minimal, new Meter(unlimited, 0)).findings[0]];
};
