/** The cookie for sticky sessions. It names a pod and its Service, without revealing their addresses. */
import { hash } from 'node:crypto';
import type { Affinity, Route, Target, Upstream } from './routes.ts';

interface Cookies {
  cookie(name: string): string | undefined;
}

const keyOf = (text: string) => hash('sha256', text).slice(0, 32);
const targetKey = ({ host, port }: Target) => keyOf(`${host}:${port}`);

function cookieOf({ options: { affinity } }: Route, request: Cookies): string[] {
  return (affinity && request.cookie(affinity.cookie))?.split('|') ?? [];
}

/** Whether the client's cookie was set for this Service. */
export function staysWith(route: Route, { id }: Upstream, request: Cookies): boolean {
  const [, service] = cookieOf(route, request);
  return service !== undefined && service === keyOf(id);
}

/** Returns the index of the endpoint that the client's cookie names, or -1. */
export function indexOfPod(route: Route, targets: readonly Target[], request: Cookies): number {
  const [pod] = cookieOf(route, request);
  return pod === undefined ? -1 : targets.findIndex((target) => targetKey(target) === pod);
}

/** Returns the value for `Set-Cookie`. */
export function affinityCookie(affinity: Affinity, { id }: Upstream, target: Target, nowMs: number): string {
  const { cookie, attributes, expiresInSeconds: seconds, isSecure } = affinity;
  return [
    `${cookie}=${targetKey(target)}|${keyOf(id)}`,
    seconds === undefined ? [] : `Expires=${new Date(nowMs + seconds * 1000).toUTCString()}`,
    attributes,
    isSecure === true ? 'Secure' : [],
    'HttpOnly',
  ]
    .flat()
    .join('; ');
}
