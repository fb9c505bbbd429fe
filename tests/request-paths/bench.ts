/** Predicts requests with `why`, and sends the same requests for real. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { get } from 'node:http';
import type { Node, Service } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { predictRoute } from '@kubelab/ingress/predict';
import { followRequest, type PathRequest, type RequestPath } from '@kubelab/inspect/path';
import type { Read } from '@kubelab/inspect/why';
import type { TestLab } from '../support/lab.ts';
import type { Asker } from '../why/asker.ts';
import { object, podSpec } from '../why/objects.ts';

export const WAIT_MS = 120_000;

export const predict = (read: Read, request: PathRequest): Promise<RequestPath> =>
  followRequest(read, { ...request, predictRoute }, Date.now());

/** A pod that serves `/` and `/shop/cart` on each of `sockets`. */
export function server(
  name: string,
  sockets: readonly string[],
  spec: object = {},
  ports: object[] = [],
  labels: object = {},
) {
  const script = [
    'mkdir /www/shop; echo >/www/shop/cart',
    ...sockets.map((socket) => `httpd -h /www -p "${socket}"`),
    'exec sleep 9999',
  ];
  return object(
    'v1',
    'Pod',
    name,
    { spec: podSpec({ command: ['sh', '-c', script.join('; ')], ports }, spec) },
    { labels: { app: name, ...labels } },
  );
}

export const service = (name: string, spec: object) => object('v1', 'Service', name, { spec });
export const policy = (name: string, spec: object) =>
  object('networking.k8s.io/v1', 'NetworkPolicy', name, { spec });
export const ingress = (name: string, host: string, port: number, path = '/', pathType = 'Prefix') =>
  object('networking.k8s.io/v1', 'Ingress', name, {
    spec: {
      rules: [
        {
          host,
          http: { paths: [{ path, pathType, backend: { service: { name, port: { number: port } } } }] },
        },
      ],
    },
  });
export const gateway = (name: string, listener: object = { protocol: 'HTTP', port: 80 }) =>
  object('gateway.networking.k8s.io/v1', 'Gateway', name, {
    spec: { gatewayClassName: 'kubelab', listeners: [{ name, ...listener }] },
  });
export const route = (name: string, host: string, port: number, path = '/', parent = name) =>
  object('gateway.networking.k8s.io/v1', 'HTTPRoute', name, {
    spec: {
      parentRefs: [{ name: parent }],
      hostnames: [host],
      rules: [{ matches: [{ path: { value: path } }], backendRefs: [{ name, port }] }],
    },
  });

export async function nodeIps({ read }: Asker): Promise<string[]> {
  const { items } = must(await read<{ items: Node[] }>('/api/v1/nodes'));
  return items.map(
    ({ status }) => must(status?.addresses?.find(({ type }) => type === 'InternalIP')).address,
  );
}

export async function balancerIp(
  { read }: Asker,
  namespace: string,
  name: string,
): Promise<string | undefined> {
  return (await read<Service>(`/api/v1/namespaces/${namespace}/services/${name}`))?.status?.loadBalancer
    ?.ingress?.[0]?.ip;
}

/**
 * Sends each request `times` times, and returns how often each got the status 200. All must have the same
 * client.
 */
export async function send(
  lab: TestLab,
  requests: readonly PathRequest[],
  times: number,
  seconds = 3,
): Promise<number[]> {
  const from = requests[0]?.from;
  if (from === undefined)
    return Promise.all(
      requests.map(
        async (request) =>
          (await Promise.all(Array.from({ length: times }, () => fromHost(request, seconds)))).filter(Boolean)
            .length,
      ),
    );
  const lines = requests.map(
    ({ to }, i) => `(timeout ${seconds} wget -qO /dev/null '${to}' 2>/dev/null && echo ${i}) &`,
  );
  const script = `for n in $(seq ${times}); do ${lines.join(' ')} done; wait`;
  const answered = (
    await lab.kubectlOk(['-n', from.namespace, 'exec', from.name, '--', 'sh', '-c', script])
  ).split('\n');
  return requests.map((_, i) => answered.filter((line) => line === String(i)).length);
}

/** Whether the client's kernel has to repeat connection attempts for this request. */
export async function losesSyns(lab: TestLab, request: PathRequest): Promise<boolean> {
  const { from } = request;
  const repeated = async () => {
    const file = '/proc/net/netstat';
    const text = await (from === undefined
      ? readFile(file, 'utf8')
      : lab.kubectlOk(['-n', from.namespace, 'exec', from.name, '--', 'cat', file]));
    const [names = [], values = []] = text.split('\n').map((line) => line.split(' '));
    return Number(values[names.indexOf('TCPSynRetrans')]);
  };
  const before = await repeated();
  await send(lab, [request], 24);
  return (await repeated()) > before;
}

function fromHost({ to, via }: PathRequest, seconds: number): Promise<boolean> {
  assert.ok(via !== undefined, "a request from this machine must go to a node's address");
  const options = {
    hostname: via,
    headers: { host: new URL(to).host },
    agent: false,
    signal: AbortSignal.timeout(seconds * 1000),
  };
  return new Promise((resolve) => {
    get(to, options, (response) => resolve(response.resume().statusCode === 200)).on('error', () =>
      resolve(false),
    );
  });
}
