/** The actions of probes and hooks: run a command, HTTP request, TCP connection, gRPC request, sleep. */
import { connect } from 'node:net';
import type { DeepReadonly, LifecycleHandler, Probe } from '@kubelab/api';
import { hostPort } from '@kubelab/component-base/ip';
import { errorMessage, KUBERNETES_MINOR } from '@kubelab/component-base';
import { HEADER_BYTES_MAX } from '@kubelab/component-base/http';
import type { KubeletContext } from '../context.ts';
import type { ContainerSpec, Outcome } from '../core/types.ts';

export type HandlerSpec = DeepReadonly<LifecycleHandler & Pick<Probe, 'grpc'>>;

export interface HandlerTarget extends Pick<KubeletContext, 'runtime' | 'clock'> {
  readonly containerId: string;
  readonly container: ContainerSpec;
  /** The pod's IP address, which is the node's for a host-network pod. */
  readonly podIp: string;
}

const BODY_BYTES_MAX = 10 * 1024;

export async function runHandler(
  handler: HandlerSpec,
  target: HandlerTarget,
  timeoutMs: number,
): Promise<Outcome> {
  if (target.runtime.isHollow) return { ok: true, output: '' };
  try {
    if (handler.exec !== undefined) return await runCommand(handler.exec.command ?? [], target, timeoutMs);
    if (handler.httpGet !== undefined) return await probeHttp(handler.httpGet, target, timeoutMs);
    if (handler.tcpSocket !== undefined) {
      const { host, port } = handler.tcpSocket;
      return await connectTcp(host ?? target.podIp, portNumber(port, target.container), timeoutMs);
    }
    if (handler.grpc !== undefined) {
      const { probeGrpc } = await import('./grpc-health.ts');
      return await probeGrpc(target.podIp, handler.grpc.port, handler.grpc.service ?? '', timeoutMs);
    }
    if (handler.sleep !== undefined) await target.clock.sleep(handler.sleep.seconds * 1000);
    return { ok: true, output: '' };
  } catch (error) {
    return { ok: false, output: errorMessage(error) };
  }
}

async function runCommand(
  command: readonly string[],
  target: HandlerTarget,
  timeoutMs: number,
): Promise<Outcome> {
  const { exitCode, output, timedOut } = await target.runtime.execSync(
    target.containerId,
    command,
    timeoutMs,
  );
  if (timedOut) return { ok: false, output: `command timed out: ${JSON.stringify(command.join(' '))}` };
  return { ok: exitCode === 0, output };
}

/** Resolves a port, given as a number or as the name of a container port, to its number. */
export function portNumber(port: number | string, container: ContainerSpec): number {
  const number = Number(port);
  if (Number.isInteger(number)) return number;
  const named = container.ports?.find(({ name }) => name === port);
  if (named === undefined) throw new Error(`couldn't find port: ${JSON.stringify(port)} in container`);
  return named.containerPort;
}

type HttpGet = NonNullable<HandlerSpec['httpGet']>;

const REDIRECTS_MAX = 10;
const REDIRECT_CODES = new Set([301, 302, 303, 307, 308]);

/** Runs an HTTP probe, following redirects to the same host. A redirect to another host is treated as a success with a warning. */
async function probeHttp(spec: HttpGet, target: HandlerTarget, timeoutMs: number): Promise<Outcome> {
  const signal = AbortSignal.timeout(timeoutMs);
  const headers: Record<string, string> = { 'User-Agent': `kube-probe/1.${KUBERNETES_MINOR}`, Accept: '*/*' };
  for (const { name, value } of spec.httpHeaders ?? []) headers[name] = value;
  const first = urlText(spec, target);
  let url = new URL(first);
  for (let count = 0; count <= REDIRECTS_MAX; count++) {
    let reply: HttpReply;
    try {
      reply = await getOnce(url, headers, signal);
    } catch (error) {
      const isTimeout = signal.aborted;
      const dialed = `dial tcp ${url.hostname}:${url.port === '' ? (url.protocol === 'https:' ? 443 : 80) : url.port}`;
      const why = isTimeout ? 'context deadline exceeded' : connectError(error as Error, dialed);
      return { ok: false, output: `Get "${first}": ${why}` };
    }
    const { code, body, location } = reply;
    if (!REDIRECT_CODES.has(code) || location === undefined) {
      const ok = code >= 200 && code < 400;
      return { ok, output: ok ? body : `HTTP probe failed with statuscode: ${code}` };
    }
    const next = new URL(location, url);
    if (next.hostname !== url.hostname) {
      return { ok: true, isWarning: true, output: `Probe terminated redirects, Response body: ${body}` };
    }
    url = next;
  }
  return { ok: false, output: `Get "${first}": stopped after ${REDIRECTS_MAX} redirects` };
}

interface HttpReply {
  readonly code: number;
  readonly body: string;
  readonly location: string | undefined;
}

async function getOnce(
  url: URL,
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<HttpReply> {
  const isTls = url.protocol === 'https:';
  const { request } = isTls ? await import('node:https') : await import('node:http');
  // The certificates of pods are not verified, as in upstream.
  const options = { headers, agent: false, signal, ...(isTls ? { rejectUnauthorized: false } : {}) };
  return new Promise((resolve, reject) => {
    const req = request(url, { ...options, maxHeaderSize: HEADER_BYTES_MAX }, (response) => {
      let body = '';
      response.on('data', (chunk: Buffer) => {
        if (body.length < BODY_BYTES_MAX) body += chunk.toString('utf8');
      });
      response.on('error', reject);
      response.on('end', () =>
        resolve({ code: response.statusCode ?? 0, body, location: response.headers.location }),
      );
    });
    req.on('error', reject);
    req.end();
  });
}

/** Upstream's messages for connection errors. */
const REFUSALS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
};

function connectError(error: NodeJS.ErrnoException, dialed: string): string {
  const refusal = REFUSALS[error.code ?? ''];
  return refusal === undefined ? error.message : `${dialed}: connect: ${refusal}`;
}

function urlText({ scheme = 'HTTP', host, port, path = '/' }: HttpGet, target: HandlerTarget): string {
  const name = host === undefined || host === '' ? target.podIp : host;
  const rest = path.startsWith('/') ? path : `/${path}`;
  return `${scheme.toLowerCase()}://${hostPort(name, portNumber(port, target.container))}${rest}`;
}

function connectTcp(host: string, port: number, timeoutMs: number): Promise<Outcome> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    const place = hostPort(host, port);
    const finish = (outcome: Outcome) => {
      socket.destroy();
      resolve(outcome);
    };
    socket.setTimeout(timeoutMs, () => finish({ ok: false, output: `dial tcp ${place}: i/o timeout` }));
    socket.once('connect', () => finish({ ok: true, output: '' }));
    socket.once('error', (error) => finish({ ok: false, output: connectError(error, `dial tcp ${place}`) }));
  });
}
