/** Prepares the records of campaigns for the page. */
import { listCampaignFolders, readCampaign, } from '../../../results/campaign.ts';
import { catchMessages } from '../../base/errors.ts';
import { countRuns, isCampaignRunning } from '../../search/campaign/record.ts';
const FAVOURED = 8;
/** A trait is listed only after this many runs, because with fewer it may just have been lucky. */
const MIN_RUNS = 5;
const showCampaign = (record) => {
    const { traits, situations, findings, ...rest } = record;
    const isRunning = isCampaignRunning(record);
    return {
        ...rest,
        isRunning,
        runs: countRuns(record),
        situations: situations.length,
        ...(!isRunning && { trying: [], workers: [] }),
        favoured: Object.entries(traits)
            .filter(([, { runs, gain }]) => runs >= MIN_RUNS && gain > 0)
            .sort(([, a], [, b]) => b.gain / b.runs - a.gain / a.runs)
            .slice(0, FAVOURED)
            .map(([trait, { runs }]) => ({ trait, runs })),
        findings: findings.map(({ plan, ...one }) => ({ ...one, summary: plan.violates.summary })),
    };
};
export const listCampaignOverviews = (store) => {
    const campaigns = [];
    const problems = listCampaignFolders(store).flatMap((folder) => catchMessages(() => {
        const record = readCampaign(folder);
        if (record !== undefined)
            campaigns.push(showCampaign(record));
    }));
    // Give all running campaigns the same sort key, so that their order does not change whenever one of them saves.
    const timeOf = ({ isRunning, updatedAt }) => isRunning ? 'now' : updatedAt;
    return { campaigns: campaigns.sort((a, b) => timeOf(b).localeCompare(timeOf(a))), problems };
};
