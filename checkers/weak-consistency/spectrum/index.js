import casRegister from '../../models/cas-register.ts';
import { makeVerdict } from '../../shared/define-checker.ts';
import { levels, listStrongerLevels, listWeakerLevels } from './levels.ts';
/** Returns the checker for a register model, or an error message for any other model. */
const spectrum = (model) => model.registers === undefined
    ? `only histories of registers can be placed, and the model ${model.name} is none`
    : makeSpectrumChecker(model);
const makeSpectrumChecker = (model) => (history, limits) => new SpectrumCheck(model, history, limits).verdict();
class SpectrumCheck {
    model;
    history;
    limits;
    known = new Map();
    /** The verdicts of the levels that were checked directly rather than inferred. */
    verdicts = new Map();
    constructor(model, history, limits) {
        this.model = model;
        this.history = history;
        this.limits = limits;
    }
    verdict() {
        const [strongest, ...others] = levels;
        this.judge(strongest);
        for (const level of others.toReversed())
            this.judge(level);
        const broken = this.weakestBroken();
        const proofs = broken
            .flatMap((level) => this.proofs(level))
            .toSorted((a, b) => a.ops.length - b.ops.length);
        return makeVerdict(proofs, this.reasons(), this.stats(broken), undefined);
    }
    judge(level) {
        if (this.known.has(level.name))
            return;
        const checker = level.plugin.against(this.model);
        const verdict = typeof checker === 'string'
            ? { valid: 'unknown', reason: checker }
            : checker(this.history, this.limits);
        this.verdicts.set(level.name, verdict);
        this.known.set(level.name, verdict.valid);
        if (verdict.valid === true)
            for (const weaker of listWeakerLevels(level))
                this.known.set(weaker.name, true);
        if (verdict.valid === false)
            for (const stronger of listStrongerLevels(level))
                this.known.set(stronger.name, false);
    }
    is(name, valid) {
        return this.known.get(name) === valid;
    }
    strongestKept() {
        return levels.filter((level) => this.is(level.name, true) &&
            !listStrongerLevels(level).some(({ name }) => this.is(name, true)));
    }
    weakestBroken() {
        return levels.filter((level) => this.is(level.name, false) &&
            !listWeakerLevels(level).some(({ name }) => this.is(name, false)));
    }
    proofs({ name }) {
        const verdict = this.verdicts.get(name);
        if (verdict?.valid !== false)
            return [];
        const [shortest] = verdict.anomalies.toSorted((a, b) => a.ops.length - b.ops.length);
        return [{ ...shortest, summary: `not ${name}: ${shortest.summary}` }];
    }
    stats(broken) {
        const undecided = levels.filter(({ name }) => this.is(name, 'unknown'));
        const names = (of) => of.map(({ name }) => name).join(', ');
        return {
            strongest: names(this.strongestKept()) || 'none',
            weakestBroken: names(broken) || 'none',
            ...(undecided.length === 0 ? {} : { undecided: names(undecided) }),
        };
    }
    reasons() {
        return [...this.verdicts].flatMap(([name, verdict]) => verdict.valid === 'unknown' ? [`${name}: ${verdict.reason}`] : []);
    }
}
export default {
    summary: 'the strongest consistency levels that the history satisfies, and the weakest that it violates',
    check: makeSpectrumChecker(casRegister),
    against: spectrum,
};
