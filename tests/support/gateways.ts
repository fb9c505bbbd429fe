import { get, type RequestOptions } from 'node:http';
import { eventually } from '@kubelab/component-base/testing';
import type { TestLab } from './lab.ts';

/**
 * Returns a Gateway with HTTP listeners on these ports, and a route that sends every request to port 80 of a
 * Service.
 */
export const gatewayFor = (name: string, service: string, ports: readonly number[] = [80]) => `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: ${name}}
spec:
  gatewayClassName: kubelab
  listeners: [${ports.map((port) => `{name: http-${port}, port: ${port}, protocol: HTTP}`).join(', ')}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: ${name}}
spec:
  parentRefs: [{name: ${name}}]
  rules: [{backendRefs: [{name: ${service}, port: 80}]}]
`;

/** Waits until the status of `gateway/NAME` or `ingress/NAME` has addresses, and returns them. */
export function addressesOf(lab: TestLab, object: string): Promise<string[]> {
  const path = object.startsWith('gateway/')
    ? '.status.addresses[*].value'
    : '.status.loadBalancer.ingress[*].ip';
  const read = async () =>
    (await lab.kubectlOk(['get', object, '-o', `jsonpath={${path}}`])).match(/\S+/g) ?? undefined;
  return eventually(`${object} has an address`, read, 60_000);
}

/**
 * Requests the test image's page, which starts with the name of the pod. Returns the status code or the error
 * if that fails.
 */
export function askFromHost(host: string, port = 80, more: RequestOptions = {}): Promise<string> {
  return new Promise((resolve) => {
    get(
      { host, port, path: '/cgi-bin/who', agent: false, signal: AbortSignal.timeout(3000), ...more },
      (answer) => {
        let body = '';
        answer.on('data', (data) => (body += String(data)));
        answer.on('close', () => resolve(answer.statusCode === 200 ? body : String(answer.statusCode)));
      },
    ).on('error', ({ message }) => resolve(message));
  });
}

/**
 * Waits until a pod of `deployment` answers at the address, both to the host and to a pod of the Deployment
 * `web`.
 */
export async function checkAnswers(
  lab: TestLab,
  deployment: string,
  address: string,
  port = 80,
): Promise<void> {
  const script = `(printf 'GET /cgi-bin/who HTTP/1.0\\r\\n\\r\\n'; sleep 1) | nc -w 3 ${address} ${port} | tail -1`;
  const clients = {
    'the host': () => askFromHost(address, port),
    'a pod': async () => (await lab.kubectl(['exec', 'deployment/web', '--', 'sh', '-c', script])).stdout,
  };
  for (const [client, ask] of Object.entries(clients)) {
    const isAnswered = async () => (await ask()).startsWith(`${deployment}-`);
    await eventually(`${deployment} answers ${client} at ${address} port ${port}`, isAnswered, 120_000);
  }
}
