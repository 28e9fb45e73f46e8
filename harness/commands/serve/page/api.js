/** The page's API client. Strings in responses may come from the system under test, so they are only rendered as text. */
import { useEffect, useState } from 'preact/hooks';
/** @throws Error with the server's message */
export const request = async (path, init = {}) => {
    const response = await fetch(path, init).catch(() => {
        throw new Error('the server does not answer: "schism serve" has ended');
    });
    const body = (await response.json());
    if (!response.ok)
        throw new Error(body.error ?? `the server answered ${response.status}`);
    return body;
};
/** Fetches `path` whenever it changes, and polls if `everyMs` is given. Keeps the last response until the next arrives. */
export const useRequest = (path, everyMs) => {
    const [response, setResponse] = useState({ state: 'waiting' });
    useEffect(() => {
        let isCurrent = true;
        let timer;
        const send = async () => {
            const next = await request(path).then((answer) => ({ state: 'answered', answer }), (error) => ({ state: 'failed', error: error.message }));
            if (!isCurrent)
                return;
            setResponse(next);
            if (everyMs !== undefined)
                timer = setTimeout(() => void send(), everyMs);
        };
        void send();
        return () => {
            isCurrent = false;
            clearTimeout(timer);
        };
    }, [path, everyMs]);
    return response;
};
