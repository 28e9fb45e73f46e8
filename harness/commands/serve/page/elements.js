import { formatCount, formatDuration } from '../../../../results/report/text.ts';
/** Each outcome has a symbol and a label, so readers do not depend on colour. */
export const outcomeSigns = {
    valid: '✓',
    violation: '✗',
    unknown: '?',
    error: '⚠',
    interrupted: '‖',
    unfinished: '…',
    damaged: '⚠',
};
export const OutcomeBadge = ({ of }) => (<span class={`outcome ${of}`}>
    <span aria-hidden="true">{outcomeSigns[of]}</span> {of}
  </span>);
/** `2026-11-21 04:57:57`, UTC. */
export const formatStartTime = (row) => row.startedAt.slice(0, 19).replace('T', ' ');
export const formatMilliseconds = (ms) => ms === undefined ? '' : formatDuration(ms);
export const formatNumber = (n) => n === undefined ? '' : formatCount(n);
/** Renders a response, a placeholder while it loads, or the error. */
export const WhenLoaded = ({ response, children }) => {
    if (response.state === 'waiting')
        return <p class="quiet">…</p>;
    if (response.state === 'failed')
        return <p role="alert">{response.error}</p>;
    return <>{children(response.answer)}</>;
};
