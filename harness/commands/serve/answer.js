/** Default headers for every response. HTML pages override the content security policy. */
const always = {
    'Cache-Control': 'no-store',
    'Content-Security-Policy': "default-src 'none'; frame-ancestors 'none'",
    'Cross-Origin-Opener-Policy': 'same-origin',
    'Cross-Origin-Resource-Policy': 'same-origin',
    'Referrer-Policy': 'no-referrer',
    'X-Content-Type-Options': 'nosniff',
    'X-Frame-Options': 'DENY',
};
export const jsonResponse = (body, status = 200) => ({
    status,
    type: 'application/json; charset=utf-8',
    body: `${JSON.stringify({ version: 1, ...body })}\n`,
});
export const errorResponse = (status, error) => jsonResponse({ error }, status);
/** Sends a response, omitting the body for HEAD. */
export const respond = (response, method, { status = 200, type, headers, body }) => {
    for (const [name, value] of Object.entries({ ...always, 'Content-Type': type, ...headers }))
        response.setHeader(name, value);
    response.statusCode = status;
    if (method === 'HEAD')
        response.end();
    else if (typeof body === 'function')
        body(response);
    else
        response.end(body);
};
