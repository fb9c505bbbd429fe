/** The actions of probes and hooks: run a command, HTTP request, TCP connection, gRPC request, sleep. */
import { connect } from 'node:net';
import type { DeepReadonly, LifecycleHandler, Probe } from '@kubelab/api';
import { errorMessage, KUBERNETES_MINOR, TIMER_MS_MAX } from '@kubelab/component-base';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import { hostPort } from '@kubelab/component-base/ip';
import type { KubeletContext } from '../context.ts';
import { goDuration } from '../core/backoff.ts';
import { expandAll } from '../core/expand.ts';
import { OUTPUT_BYTES_MAX } from '../core/http-response.ts';
import type { ContainerSpec, Outcome } from '../core/types.ts';
import {
  type HttpReply,
  type HttpRequest,
  httpGet,
  NOT_TLS,
  socketError,
  withoutHeader,
} from './http-get.ts';

export interface HandlerTarget extends Pick<KubeletContext, 'runtime' | 'clock'> {
  readonly containerId: string;
  readonly container: ContainerSpec;
  /** The pod's IP address, which for a host-network pod is the node's in a probe, and empty in a hook. */
  readonly podIp: string;
}

const SUCCESS: Outcome = { ok: true, output: '' };

/** Runs a probe once. It succeeds, fails, or cannot run (`isError`). Never throws. */
export async function runProbe(
  probe: DeepReadonly<Probe>,
  target: HandlerTarget & { readonly gates: FeatureGates },
  timeoutMs: number,
): Promise<Outcome> {
  const { container, gates, podIp } = target;
  try {
    if (probe.exec !== undefined) {
      // Only literal values are used, so a variable with `valueFrom` expands to nothing, as in upstream.
      const env = new Map(container.env?.map(({ name, value = '' }) => [name, value]));
      return await runCommand(expandAll(probe.exec.command, env) ?? [], target, timeoutMs);
    }
    if (probe.httpGet !== undefined) {
      const isHttp2 = probe.httpGet.protocol === 'HTTP2' && gates.enabled('H2CContainerProbe');
      const reply = httpGet({ ...httpRequest(probe.httpGet, target, 'probe'), isHttp2 }, deadline(timeoutMs));
      return await reply.then(httpProbeOutcome, failure);
    }
    if (probe.tcpSocket !== undefined) {
      const { host, port } = probe.tcpSocket;
      return await connectTcp(host || podIp, portNumber(port, container), timeoutMs);
    }
    if (probe.grpc === undefined) throw new Error('missing probe handler');
    const { probeGrpc } = await import('./grpc-health.ts');
    const { port, service = '', mode } = probe.grpc;
    const usesTls = mode === 'TLS' && gates.enabled('GRPCContainerProbeTLS');
    return await probeGrpc(podIp, port, service, timeoutMs, usesTls);
  } catch (error) {
    return { ...failure(error), isError: true };
  }
}

/** Runs a postStart or preStop hook. A warning means that it fell back from HTTPS to HTTP. Never throws. */
export async function runHook(
  hook: DeepReadonly<LifecycleHandler>,
  target: HandlerTarget,
  timeoutMs: number,
): Promise<Outcome> {
  const { runtime, clock, containerId } = target;
  if (runtime.isHollow) return SUCCESS;
  try {
    if (hook.exec !== undefined) {
      const { command = [] } = hook.exec;
      const { exitCode, output } = await runtime.execSync(containerId, command, timeoutMs);
      if (exitCode === 0) return SUCCESS;
      const message = JSON.stringify(output.slice(0, OUTPUT_BYTES_MAX));
      throw new Error(`command '${command.join(' ')}' exited with ${exitCode}: , message: ${message}`);
    }
    if (hook.httpGet !== undefined)
      return await runHttpHook(httpRequest(hook.httpGet, target, 'lifecycle'), deadline(timeoutMs));
    // The API accepts `tcpSocket` in a hook, but Kubernetes has never implemented it.
    if (hook.sleep === undefined) throw new Error('Cannot run handler: invalid handler: tcpSocket');
    await clock.sleep(hook.sleep.seconds * 1000);
    return SUCCESS;
  } catch (error) {
    return failure(error);
  }
}

function failure(error: unknown): Outcome {
  return { ok: false, output: errorMessage(error) };
}

function deadline(timeoutMs: number): AbortSignal {
  return AbortSignal.timeout(Math.min(Math.ceil(timeoutMs), TIMER_MS_MAX));
}

async function runCommand(
  command: readonly string[],
  { runtime, containerId }: HandlerTarget,
  timeoutMs: number,
): Promise<Outcome> {
  const { exitCode, output, timedOut } = await runtime.execSync(containerId, command, timeoutMs);
  if (!timedOut) return { ok: exitCode === 0, output: output.slice(0, OUTPUT_BYTES_MAX) };
  const quoted = JSON.stringify(command.join(' '));
  return { ok: false, output: `command timed out: ${quoted} timed out after ${goDuration(timeoutMs)}` };
}

/** Resolves a port, given as a number or as the name of a container port, to its number. */
function portNumber(port: number | string, container: ContainerSpec): number {
  const number =
    typeof port === 'number' ? port : container.ports?.find(({ name }) => name === port)?.containerPort;
  if (number === undefined) throw new Error(`port "${port}" not found`);
  return number;
}

function httpProbeOutcome({ code, body }: HttpReply): Outcome {
  if (body instanceof Error) throw body;
  if (code < 200 || code >= 400) return { ok: false, output: `HTTP probe failed with statuscode: ${code}` };
  if (code < 300) return { ok: true, output: body };
  return { ok: true, isWarning: true, output: `Probe terminated redirects, Response body: ${body}` };
}

/** A hook only has to be delivered, so any response is a success, whatever its status code. */
async function runHttpHook(request: HttpRequest, signal: AbortSignal): Promise<Outcome> {
  if (request.host === '')
    throw new Error('failed to find networking container: the hook of a hostNetwork pod needs a host');
  const outcome = await httpGet(request, signal).then(() => SUCCESS, failure);
  if (!outcome.output.endsWith(NOT_TLS)) return outcome;
  await httpGet({ ...withoutHeader(request, 'authorization'), scheme: 'http' }, signal);
  const address = hostPort(request.host, request.port);
  const output = `request to HTTPS lifecycle hook ${address} got HTTP response, retry with HTTP succeeded`;
  return { ok: true, isWarning: true, output };
}

function httpRequest(
  { scheme = 'HTTP', host, port, path = '/', httpHeaders = [] }: DeepReadonly<NonNullable<Probe['httpGet']>>,
  { podIp, container }: HandlerTarget,
  purpose: 'probe' | 'lifecycle',
): HttpRequest {
  const own = httpHeaders.map(({ name, value }) => ({
    name: name.toLowerCase().replace(/\b[a-z]/g, (letter) => letter.toUpperCase()),
    value,
  }));
  const defaults = { 'User-Agent': `kube-${purpose}/1.${KUBERNETES_MINOR}`, Accept: '*/*' };
  for (const [name, value] of Object.entries(defaults))
    if (!own.some((header) => header.name === name)) own.push({ name, value });
  return {
    scheme: scheme.toLowerCase(),
    host: host || podIp,
    port: portNumber(port, container),
    path: requestPath(path),
    // An empty value removes a default header.
    headers: own.filter(({ name, value }) => value !== '' || !(name in defaults)),
  };
}

/** Escapes a path, but does not resolve `.` and `..`. If it is a full URL, keeps only the path and query. */
function requestPath(text: string): string {
  const isUrl = !/^[^?#]*%(?![\da-f]{2})|\p{Cc}/iu.test(text);
  const [, path = text, query = ''] = (isUrl && /^(?:(?:\w+:)?\/\/[^/?#]+)?([^?#]*)([^#]*)/.exec(text)) || [];
  const escaped = path.replace(/[^\w!$&'()*+,./:;=@[\]~-]/gu, (character) =>
    isUrl && character === '%' ? character : encodeURIComponent(character),
  );
  return escaped.replace(/^\/?/, '/') + query;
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
    socket.once('connect', () => finish(SUCCESS));
    socket.once('error', (error) => finish({ ok: false, output: socketError(error, host, port) }));
  });
}
