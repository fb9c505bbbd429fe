/** A small BusyBox application in which faults are staged: `front` calls `api`, which calls `db`. */
import { object, podSpec } from './objects.ts';

export const sh = (script: string) => ({ command: ['sh', '-c', script] });
export const variables = (values: Record<string, string>) => ({
  env: Object.entries(values).map(([name, value]) => ({ name, value })),
});
export const httpProbe = (get: object = {}, more: object = {}) => ({
  httpGet: { port: 8080, path: '/', ...get },
  periodSeconds: 3,
  timeoutSeconds: 10,
  ...more,
});

const SERVE = 'httpd -p 8080 -h /www';
const call = (url: string) => `timeout 20 wget -qO /dev/null ${url}`;
const repeat = (command: string) => `while sleep 3; do ${command} && echo ok; done`;
const QUERY = call('http://shop:$DB_PASSWORD@$DB_HOST:$DB_PORT/');
export const DATABASE = { DB_HOST: 'db', DB_PORT: '80', DB_PASSWORD: 'right' };

/**
 * Like most servers, `api` exits if it cannot reach its database at the start, and only logs later errors.
 */
export const SCRIPTS = {
  db: `echo /:shop:right >/etc/httpd.conf; echo ok >>/www/write; exec ${SERVE} -f`,
  api: `${QUERY} || { sleep 2; ${QUERY}; } || exit 1; ${SERVE} || exit 1; ${repeat(`${QUERY}write`)}`,
  front: `${SERVE}; ${repeat(call('http://$API_ADDR$API_PATH'))}`,
};
/** A full name, so that the DNS server does not forward the query while the Service is missing. */
export const addressOf = (name: string, namespace: string) => `${name}.${namespace}.svc.cluster.local:80`;

export type Tier = keyof typeof SCRIPTS;

/** Fields that replace those of a healthy tier. */
export interface Change {
  readonly container?: object;
  readonly sidecar?: object;
  readonly pod?: object;
  readonly deployment?: object;
  readonly service?: object;
}

export function tier(
  name: Tier,
  namespace: string,
  { container, sidecar, pod, deployment, service }: Change = {},
) {
  const labels = { app: name };
  const spec = podSpec(
    {
      name,
      ...sh(SCRIPTS[name]),
      ...variables({ db: {}, api: DATABASE, front: { API_ADDR: addressOf('api', namespace) } }[name]),
      ports: [{ containerPort: 8080 }],
      resources: { requests: { cpu: '10m', memory: '8Mi' } },
      readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 3, timeoutSeconds: 10 },
      ...container,
    },
    { nodeSelector: { 'kubernetes.io/hostname': 'node-1' }, ...pod },
  );
  if (sidecar !== undefined) spec.containers.unshift(...podSpec(sidecar).containers);
  const template = { metadata: { labels }, spec };
  return [
    object('v1', 'Service', name, {
      spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }], ...service },
    }),
    object('apps/v1', 'Deployment', name, {
      spec: { selector: { matchLabels: labels }, template, ...deployment },
    }),
  ];
}

/** A registry on the loopback address of node-1. It has no images, and wants a password for `private/`. */
export const REGISTRY = '127.0.0.1:5999';
export const REGISTRY_POD = object('v1', 'Pod', 'registry', {
  spec: podSpec(sh(`echo /v2/private:a:b >/etc/httpd.conf; exec httpd -f -p ${REGISTRY} -h /www`), {
    hostNetwork: true,
    nodeName: 'node-1',
  }),
});
