/** Validates probes and lifecycle hooks, which need exactly one handler each. */
import { forbidden, invalid, notSupported, required } from '../../../field-errors.ts';
import type { HTTPGetAction, Lifecycle, LifecycleHandler, Probe } from '../../../generated/types.ts';
import {
  type Errors,
  nonNegative,
  oneOf,
  optionalOneOf,
  portNumber,
  portNumberOrName,
  positive,
} from '../checks.ts';

const SCHEMES = ['HTTP', 'HTTPS'];
const HEADER_NAME = /^[-A-Za-z0-9]+$/;

interface Handler extends Pick<LifecycleHandler, 'exec' | 'httpGet' | 'tcpSocket' | 'sleep'> {
  grpc?: Probe['grpc'];
}

/**
 * Validates a probe. `graceSeconds` is the pod's termination grace period, which a `sleep` handler must not
 * exceed.
 */
export function* validateProbe(
  probe: Probe | undefined,
  kind: 'livenessProbe' | 'readinessProbe' | 'startupProbe',
  graceSeconds: number | undefined,
  path: string,
): Errors {
  if (probe === undefined) return;
  yield* validateHandler(probe, graceSeconds, path);
  for (const field of [
    'initialDelaySeconds',
    'timeoutSeconds',
    'periodSeconds',
    'successThreshold',
    'failureThreshold',
  ] as const) {
    yield* nonNegative(`${path}.${field}`, probe[field]);
  }
  const grace = probe.terminationGracePeriodSeconds;
  yield* positive(`${path}.terminationGracePeriodSeconds`, grace);
  if (kind === 'readinessProbe' && grace !== undefined)
    yield invalid(`${path}.terminationGracePeriodSeconds`, grace, 'must not be set for readinessProbes');
  if (kind !== 'readinessProbe' && (probe.successThreshold ?? 1) !== 1)
    yield invalid(`${path}.successThreshold`, probe.successThreshold, 'must be 1');
}

interface LifecycleContext {
  readonly graceSeconds: number | undefined;
  readonly system: string | undefined;
}

export function* validateLifecycle(
  lifecycle: Lifecycle | undefined,
  { graceSeconds, system }: LifecycleContext,
  path: string,
): Errors {
  if (lifecycle === undefined) return;
  const { postStart, preStop, stopSignal } = lifecycle;
  if (postStart !== undefined) yield* validateHandler(postStart, graceSeconds, `${path}.postStart`);
  if (preStop !== undefined) yield* validateHandler(preStop, graceSeconds, `${path}.preStop`);
  if (stopSignal !== undefined) yield* validateStopSignal(stopSignal, system, `${path}.stopSignal`);
}

/**
 * Validates `lifecycle.stopSignal`. The pod must set `spec.os`, because the valid signals depend on the
 * operating system.
 */
function* validateStopSignal(signal: string, system: string | undefined, path: string): Errors {
  if (system === undefined) yield forbidden(path, 'may not be set for containers with empty `spec.os.name`');
  const known = system === 'windows' ? WINDOWS_SIGNALS : LINUX_SIGNALS;
  if (system !== undefined && !known.includes(signal)) yield notSupported(path, signal, known);
}

const WINDOWS_SIGNALS = ['SIGKILL', 'SIGTERM'];
const LINUX_SIGNALS = [
  ...'ABRT ALRM BUS CHLD CLD CONT FPE HUP ILL INT IO IOT KILL PIPE POLL PROF PWR QUIT SEGV STKFLT STOP'.split(
    ' ',
  ),
  ...'SYS TERM TRAP TSTP TTIN TTOU URG USR1 USR2 VTALRM WINCH XCPU XFSZ RTMIN RTMAX'.split(' '),
  ...Array.from({ length: 15 }, (_, index) => `RTMIN+${index + 1}`),
  ...Array.from({ length: 14 }, (_, index) => `RTMAX-${index + 1}`),
]
  .map((name) => `SIG${name}`)
  .toSorted();

const KINDS = ['exec', 'httpGet', 'tcpSocket', 'grpc', 'sleep'] as const;

function* validateHandler(handler: Handler, graceSeconds: number | undefined, path: string): Errors {
  const [first, ...more] = KINDS.filter((kind) => handler[kind] !== undefined);
  if (first === undefined) yield required(path, 'must specify a handler type');
  if (first === 'exec' && (handler.exec?.command ?? []).length === 0) yield required(`${path}.exec.command`);
  if (first === 'httpGet' && handler.httpGet !== undefined)
    yield* validateHttpGet(handler.httpGet, `${path}.httpGet`);
  if (first === 'tcpSocket') yield* portNumberOrName(`${path}.tcpSocket.port`, handler.tcpSocket?.port);
  if (first === 'grpc') {
    yield* portNumber(`${path}.grpc.port`, handler.grpc?.port);
    yield* optionalOneOf(`${path}.grpc.mode`, handler.grpc?.mode, ['Plaintext', 'TLS']);
  }
  if (first === 'sleep') yield* validateSleep(handler.sleep?.seconds ?? 0, graceSeconds, `${path}.sleep`);
  for (const kind of more) yield forbidden(`${path}.${kind}`, 'may not specify more than 1 handler type');
}

function* validateHttpGet(action: HTTPGetAction, path: string): Errors {
  if (!action.path) yield required(`${path}.path`);
  yield* portNumberOrName(`${path}.port`, action.port);
  yield* oneOf(`${path}.scheme`, action.scheme, SCHEMES);
  for (const { name } of action.httpHeaders ?? []) {
    if (HEADER_NAME.test(name)) continue;
    const why =
      "a valid HTTP header must consist of alphanumeric characters or '-' " +
      "(e.g. 'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')";
    yield invalid(`${path}.httpHeaders`, name, why);
  }

  const { protocol, scheme, host } = action;
  yield* optionalOneOf(`${path}.protocol`, protocol, ['HTTP1', 'HTTP2']);
  if (protocol !== 'HTTP2') return;
  if (scheme !== 'HTTP') yield invalid(`${path}.protocol`, protocol, 'is only supported with HTTP (H2C)');
  else if (host) yield invalid(`${path}.host`, host, 'must be empty when `protocol` is "HTTP2"');
}

function* validateSleep(seconds: number, graceSeconds: number | undefined, path: string): Errors {
  if (graceSeconds === undefined || (seconds >= 0 && seconds <= graceSeconds)) return;
  yield invalid(
    path,
    seconds,
    `must be non-negative and less than terminationGracePeriodSeconds (${graceSeconds})`,
  );
}
