/**
 * Constants for the demo app that the dashboard and the CLI share. The demo's files are in this package's
 * `demo/` folder.
 */
export const DEMO_NAMESPACE = 'kubelab-demo';
export const DEMO_HOST = 'demo.kubelab.localhost';
/**
 * The dashboard and the CLI apply the demo with the same field manager, so that each can update the other's
 * objects.
 */
export const DEMO_MANAGER = 'kubelab-demo';

export const HOLLOW_DEMO =
  "Hollow nodes run no containers, so the demo's page cannot be opened and nothing is counted. " +
  'You can still watch its pods being scheduled, and recreated on other nodes when you kill one.';

export interface DemoObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}

/** The information about the demo that the dashboard's server sends to the browser. */
export interface DemoOffer {
  readonly objects: readonly DemoObject[];
  /** The demo's URL. Absent if the lab's Ingresses are not reachable from this machine. */
  readonly url?: string | undefined;
}

export function demoUrl(webPort: number | string): string {
  return `http://${DEMO_HOST}:${webPort}/`;
}

/**
 * Returns the API path of a demo object. The resource name is derived from the kind, because all kinds in the
 * demo have regular plurals.
 */
export function demoPath({ apiVersion, kind, metadata }: DemoObject): string {
  const resource = `${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}`;
  const scope = metadata.namespace === undefined ? '' : `/namespaces/${metadata.namespace}`;
  return `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}${scope}/${resource}/${metadata.name}`;
}
