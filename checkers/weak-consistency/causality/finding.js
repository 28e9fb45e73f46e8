/** The maximum number of findings reported per type. */
export const MAX_FINDINGS = 10;
export const mergeSessionSearchResults = (one, other) => ({
    findings: [...one.findings, ...other.findings],
    total: one.total + other.total,
});
