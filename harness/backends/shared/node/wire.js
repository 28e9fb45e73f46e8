/** The port on which nodes listen for both peers and clients. */
export const PORT = 7400;
export const encodeMessage = (message) => `${JSON.stringify(message)}\n`;
export const acknowledge = (socket) => {
    socket.on('data', () => socket.write('\n'));
};
/** Maximum line length in characters, in case the peer never sends a newline. */
const LONGEST_LINE = 64 * 2 ** 20;
/** Reads messages from a connection, and closes it if a line is too long or is not valid JSON. */
export const readMessages = (socket, receive) => {
    let unfinished = '';
    socket.setEncoding('utf8');
    socket.on('data', (chunk) => {
        const lines = chunk.split('\n');
        lines[0] = unfinished + lines[0];
        unfinished = lines.pop();
        if (unfinished.length > LONGEST_LINE)
            socket.destroy();
        for (const line of lines) {
            const message = line === '' ? undefined : parse(line);
            if (message !== undefined)
                receive(message);
            else if (line !== '')
                socket.destroy();
        }
    });
};
const parse = (line) => {
    try {
        return JSON.parse(line);
    }
    catch {
        return undefined;
    }
};
