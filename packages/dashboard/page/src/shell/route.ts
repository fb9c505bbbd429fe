import { attempt } from '@kubelab/component-base/errors';
import { Store } from '../api/store.ts';

/** Reads the current route. It is kept in the URL fragment, so the server does not need to know it. */
function read() {
  const [path = '', query = ''] = location.hash.replace(/^#\/?/, '').split('?');
  return {
    parts: path
      .split('/')
      .filter(Boolean)
      .map((part) => attempt(() => decodeURIComponent(part)) ?? part),
    query: new URLSearchParams(query),
  };
}

export const route = new Store(read());
addEventListener('hashchange', () => route.set(read()));

/** `#/objects/apps/v1/deployments` */
export function link(parts: readonly string[], query?: Readonly<Record<string, string | undefined>>): string {
  const given = Object.entries(query ?? {}).filter(([, value]) => value !== undefined && value !== '');
  const text = new URLSearchParams(given as [string, string][]).toString();
  return `#/${parts.map(encodeURIComponent).join('/')}${text === '' ? '' : `?${text}`}`;
}
