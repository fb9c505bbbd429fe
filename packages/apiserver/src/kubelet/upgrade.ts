import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { CONTROL_PLANE_HINT, errors, isMemberPod, isPodTerminal, type Pod, queryBoolean } from '@kubelab/api';
import { acceptPortForward, refuseUpgrade } from '@kubelab/streams';
import type { Lookup } from '../objects/lookup.ts';
import { dialMember } from '../outbound/dial-address.ts';
import type { Call } from '../registry/call.ts';
import { BEARER_PROTOCOL } from '../request/bearer.ts';
import type { KubeletClient, Refusal, Upgraded } from './client.ts';
import { containerOf, kubeletOf, podOf } from './locate.ts';

/**
 * Headers that are not forwarded to the kubelet, such as the client's credentials. The headers for body
 * length and encoding are dropped because no body is forwarded.
 */
const WITHHELD = new Set([
  'authorization',
  'cookie',
  'host',
  'proxy-authorization',
  'content-length',
  'transfer-encoding',
]);
const WITHHELD_PREFIXES = ['impersonate-', 'x-remote-', 'x-forwarded-'];

/**
 * exec, attach and port-forward: after authorization, the upgraded connection is forwarded between client and
 * kubelet. The API server does not interpret the protocol (WebSocket or SPDY/3.1).
 */
export async function connectToKubelet(
  call: Call,
  connection: { readonly raw: IncomingMessage; readonly socket: Duplex; readonly head: Buffer },
  deps: { readonly kubelets: KubeletClient; readonly lookup: Lookup },
): Promise<void> {
  const { lookup, kubelets } = deps;
  const { raw } = connection;
  const pod = await podOf(lookup, call.info);
  if (isMemberPod(pod) && call.info.subresource === 'portforward') {
    const ports = kubeletOptions(call.query, true).getAll('port');
    const dial = (port: number) => dialMember(pod, port, call.request.signal);
    return acceptPortForward(raw, connection.socket, connection.head, { ports, dial });
  }
  const { path, nodeName } = target(call, pod);
  const what = { method: raw.method ?? 'GET', path, headers: passedHeaders(raw) };
  const backend = await kubelets.upgrade(kubeletOf(nodeName, lookup), what, call.request.signal);
  relay(connection, backend);
}

/**
 * Pipes data between the client and the backend. If the backend rejected the upgrade, forwards its response
 * to the client unchanged.
 */
export function relay(
  { socket, head }: { readonly socket: Duplex; readonly head: Buffer },
  backend: Upgraded | Refusal,
): void {
  if ('refused' in backend) {
    const { code, text, contentType } = backend.refused;
    refuseUpgrade(socket, code, text, contentType);
    return;
  }
  const end = () => {
    backend.socket.destroy();
    socket.destroy();
  };
  backend.socket.on('error', end);
  socket.on('error', end);
  backend.socket.once('close', () => socket.end());
  socket.once('close', () => backend.socket.end());
  socket.write(switching(backend.response));
  if (backend.head.length > 0) socket.write(backend.head);
  if (head.length > 0) backend.socket.write(head);
  backend.socket.pipe(socket);
  socket.pipe(backend.socket);
}

function target(call: Call, pod: Pod): { path: string; nodeName: string } {
  const { info, query } = call;
  const subresource = info.subresource;
  const isForward = subresource === 'portforward';
  if (isMemberPod(pod))
    throw errors.badRequest(
      `pod ${info.name} represents a process of the lab, which does not run in a container. ${insteadOfExec(pod)}`,
    );
  if (!pod.spec.nodeName) throw errors.badRequest(`pod ${info.name} does not have a host assigned`);
  if (subresource === 'exec' && isPodTerminal(pod)) {
    throw errors.badRequest(
      `cannot exec into a container in a completed pod; current phase is ${pod.status?.phase ?? ''}`,
    );
  }
  // Port forwarding needs no container name, because ports belong to the pod.
  const container = isForward ? [] : [containerOf(pod, query.get('container'))];
  const place = [info.namespace, info.name, ...container].map((part) => encodeURIComponent(part)).join('/');
  const options = kubeletOptions(query, isForward).toString();
  return {
    path: `/${isForward ? 'portForward' : subresource}/${place}?${options}`,
    nodeName: pod.spec.nodeName,
  };
}

function insteadOfExec({ metadata: { name, labels = {}, annotations = {} } }: Pod): string {
  const shell = `For a shell where it runs, use "kubelab shell ${annotations['kubelab.dev/member'] ?? name}".`;
  if (labels['tier'] !== 'control-plane') return shell;
  const etcdctl = 'For etcdctl on your machine, run: eval "$(kubelab env)".';
  return `${labels['component'] === 'etcd' ? etcdctl : shell} ${CONTROL_PLANE_HINT}`;
}

/**
 * Converts the query to the kubelet's parameters, which have different names for stdin, stdout and stderr.
 */
function kubeletOptions(query: URLSearchParams, isForward: boolean): URLSearchParams {
  const options = new URLSearchParams();
  // `kubelab open` asks for the pod's address instead of its localhost.
  const podIp = isForward ? query.get('podIP') : null;
  if (podIp !== null) options.set('podIP', podIp);
  if (isForward) {
    for (const port of [...query.getAll('ports'), ...query.getAll('port')]) options.append('port', port);
    return options;
  }
  for (const [from, to] of [
    ['stdin', 'input'],
    ['stdout', 'output'],
    ['stderr', 'error'],
    ['tty', 'tty'],
  ] as const) {
    if (queryBoolean(query.get(from))) options.set(to, '1');
  }
  for (const word of query.getAll('command')) options.append('command', word);
  return options;
}

function passedHeaders(raw: IncomingMessage): Record<string, string | string[]> {
  const headers: Record<string, string[]> = {};
  for (let i = 0; i + 1 < raw.rawHeaders.length; i += 2) {
    const name = (raw.rawHeaders[i] ?? '').toLowerCase();
    if (name === '' || WITHHELD.has(name) || WITHHELD_PREFIXES.some((prefix) => name.startsWith(prefix)))
      continue;
    const value = raw.rawHeaders[i + 1] ?? '';
    (headers[name] ??= []).push(name === 'sec-websocket-protocol' ? withoutToken(value) : value);
  }
  return headers;
}

/** Serializes the kubelet's 101 Switching Protocols response, with its headers unchanged. */
function switching(response: IncomingMessage): string {
  const lines = [`HTTP/1.1 101 ${response.statusMessage ?? 'Switching Protocols'}`];
  for (let i = 0; i + 1 < response.rawHeaders.length; i += 2)
    lines.push(`${response.rawHeaders[i]}: ${response.rawHeaders[i + 1]}`);
  return `${lines.join('\r\n')}\r\n\r\n`;
}

function withoutToken(protocols: string): string {
  return protocols
    .split(',')
    .map((protocol) => protocol.trim())
    .filter((protocol) => !protocol.startsWith(BEARER_PROTOCOL))
    .join(', ');
}
