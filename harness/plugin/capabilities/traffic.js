/** Traffic shaping on network links: loss, delay, duplication, reordering, corruption, rate limits and resets. */
/** The name that stands for all clients when it is used as one end of a link. */
export const CLIENTS = 'clients';
