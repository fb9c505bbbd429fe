/** The request data that is used to check where a request comes from. */
export interface RequestOrigin {
  readonly method?: string | undefined;
  readonly host?: string | undefined;
  readonly origin?: string | undefined;
  /** `Sec-Fetch-Site`, which only the browser can set. */
  readonly site?: string | undefined;
}

export const LOOPBACK = /^(127\.0\.0\.1|localhost|\[::1\])(:\d{1,5})?$/;

/**
 * DASH-2: rejects cross-site requests and requests with a foreign Host (DNS rebinding) or Origin header.
 * Returns the reason for the rejection, or undefined if the request comes from the dashboard itself.
 */
export function refusal({ method = 'GET', host = '', origin, site }: RequestOrigin): string | undefined {
  if (!LOOPBACK.test(host)) return 'the dashboard is served on loopback only: open it as http://127.0.0.1';
  // An HTTPS proxy, like that of Codespaces, rewrites the page's own origin to loopback, with either scheme.
  if (origin !== undefined && origin !== `http://${host}` && origin !== `https://${host}`)
    return 'cross-origin requests are not allowed';
  // Allow only GET requests from other sites, so that they can link to the dashboard but cannot send it
  // anything else.
  if ((site === 'cross-site' || site === 'same-site') && method !== 'GET')
    return 'cross-origin requests are not allowed';
  return undefined;
}
