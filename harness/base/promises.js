/** Helpers for concurrent promises. */
/**
 * Like Promise.all, but rejects only after all promises have settled, so that clean-up does not miss resources still being
 * created.
 */
export const settleAll = async (work) => {
    await Promise.allSettled(work);
    return Promise.all(work);
};
/** Returns a function that runs tasks one at a time, in call order. */
export const oneAtATime = () => {
    let last = Promise.resolve();
    return (work) => {
        const result = last.then(work, work);
        last = result;
        return result;
    };
};
export const succeeds = (work) => work.then(() => true, () => false);
/** How often `runConcurrently` polls the concurrency limit, ms. */
const POLL_MS = 100;
/**
 * Runs tasks concurrently, up to `concurrency()` at a time. The limit may change while they run.
 * @param startNext starts one task; returns undefined if there is none left
 * @throws the first error, after the running tasks have finished
 */
export const runConcurrently = async (concurrency, startNext) => {
    const errors = [];
    let running = 0;
    let isOver = false;
    let wake = () => { };
    const timer = setInterval(() => wake(), POLL_MS);
    const runNext = async () => {
        running++;
        try {
            const work = startNext();
            if (work === undefined)
                isOver = true;
            else
                await work;
        }
        catch (error) {
            errors.push(error);
            isOver = true;
        }
        running--;
        wake();
    };
    for (;;) {
        while (!isOver && running < concurrency())
            void runNext();
        if (isOver && running === 0)
            break;
        await new Promise((resolve) => {
            wake = resolve;
        });
    }
    clearInterval(timer);
    if (errors.length > 0)
        throw errors[0];
};
