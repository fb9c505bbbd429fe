/**
 * Reads the end of a container's log, and recognizes the errors of the operating system and of Kubernetes in
 * it.
 */
import type { ContainerStatus, Pod } from '@kubelab/api';
import { humanDuration } from '@kubelab/api/age';
import { withoutColours } from '../plain-text.ts';
import { because, type Explanation, shellWords, some } from './facts.ts';
import { pathOf, PODS } from './kinds.ts';
import { RECENT_MS, runMsOf, START_MS } from './pods.ts';
import type { Lookup } from './rules.ts';

const READ_LINES = 40;
/** The errors of a ready container are among the lines about its ordinary work. */
const READY_LINES = 200;
const QUOTED_LINES = 3;
const LINE_CHARACTERS = 400;
const READY_SECONDS = 3600;
const REPEATS = 3;
const TIMESTAMP = /^\d{4}-\d\d-\d\dT\S+/;
/** A request line, and its status code if this is a line of an access log. */
const REQUEST = /"([A-Z]+ \S+) HTTP\/[\d.]+"(?: (\d{3})\b)?/;

const ERROR =
  /\b(error|fatal|panic|fail(ed|ure)|cannot|can't|unable|denied|refused|forbidden|timed out|bad address)\b|(Error|Exception):|^[EF]\d{4} /i;
const FAILURE =
  /no such file|no space left|read-only file system|unreachable|no route to host|HTTP\/[\d.]+"? 5\d\d\b/i;
/** Counters and fields that report the absence of an error. */
const NO_ERROR =
  /\b(0|no|without) (error|failed|failure)\b|\b(error|failed|failure)"?[=:] ?(0|null|<?nil|none|false|"")(?![\w.])/gi;
export const UNRESOLVED =
  /bad address|no such host|(not|n't|to) resolve|name resolution|not known|ENOTFOUND|EAI_AGAIN|NXDOMAIN|unknown ?host|host not found/i;

export interface LogLine {
  readonly text: string;
  readonly ms: number;
}

/** Reads the log of the container's current run, or of its last failed run if `ofFailure` is true. */
export async function readLog(
  pod: Pod,
  status: ContainerStatus,
  ofFailure: boolean,
  look: Lookup,
): Promise<LogLine[]> {
  const isWorking = status.ready && !ofFailure;
  const query = new URLSearchParams({
    container: status.name,
    tailLines: `${isWorking ? READY_LINES : READ_LINES}`,
    timestamps: 'true',
    limitBytes: '1000000',
  });
  if (ofFailure && status.state?.terminated === undefined) query.set('previous', 'true');
  else if (isWorking) query.set('sinceSeconds', `${READY_SECONDS}`);
  const { namespace, name } = pod.metadata;
  const path = `${pathOf(PODS, namespace)}/${name}/log?${query.toString()}`;
  if (isWorking && !look.mayReadLog(path)) return [];
  const all = (await look.optional(look.text('logs', path, pod.spec.nodeName))) ?? '';
  return all.split('\n').flatMap((line) => {
    const text = withoutColours(line.replace(TIMESTAMP, ''))
      .trim()
      .slice(0, 5 * LINE_CHARACTERS);
    return text === '' ? [] : { text, ms: Date.parse(TIMESTAMP.exec(line)?.[0] ?? '') || look.nowMs };
  });
}

function isError(line: string): boolean {
  // In an access log, the path and the client's headers can contain any word.
  const [, , status] = REQUEST.exec(line) ?? [];
  if (status !== undefined) return status.startsWith('5');
  // Browsers ask every server for this file.
  if (line.includes('favicon.ico')) return false;

  return ERROR.test(line.replace(NO_ERROR, '')) || FAILURE.test(line) || UNRESOLVED.test(line);
}

export function errorsIn(log: readonly string[]): string[] {
  return log.filter(isError);
}

/** The errors of a ready container from which it has not evidently recovered. */
export interface Errors {
  /** The latest ones. */
  readonly lines: readonly string[];
  readonly sinceMs: number;
  /** True if the next error is not overdue, given the intervals between the earlier ones. */
  readonly isRepeating: boolean;
  /** Its answer is a clause about the container. */
  readonly found: Explanation;
}

export function currentErrors(
  log: readonly LogLine[],
  status: ContainerStatus,
  nowMs: number,
): Errors | undefined {
  const all = log.filter(({ text }) => isError(text));
  const recent = all.slice(-2 * REPEATS);
  const [first, last] = [all[0], all.at(-1)];
  if (first === undefined || last === undefined) return undefined;
  const agoMs = Math.max(0, nowMs - last.ms);
  const gapMs = Math.max(...recent.map(({ ms }, index) => ms - (recent[index - 1]?.ms ?? ms)));
  const wording = ({ text }: LogLine) => text.replace(/\w*\d\w*/g, '');
  const isSeveral = all.length >= REPEATS || (first !== last && wording(first) === wording(last));
  const isAtEnd = log.slice(-REPEATS).includes(last);
  const isRepeating = isSeveral && agoMs < Math.min(RECENT_MS, 2 * gapMs + (isAtEnd ? 30_000 : 5000));
  // Lines after the errors of a program's start mean that it has got over them. Later, they may belong to the
  // failed request.
  const isAfterStart = runMsOf(status, last.ms) > START_MS;
  if (!isRepeating && last !== log.at(-1) && !(isSeveral && isAfterStart && isAtEnd)) return undefined;
  const lines = recent.slice(-REPEATS).map(({ text }) => text);
  const count =
    all.length === 1
      ? 'one error,'
      : `${all.length} errors in ${humanDuration(Math.max(0, nowMs - first.ms))}, the last`;
  const found = because(
    'log',
    isRepeating ? 'keeps logging errors' : 'has an error at the end of its log',
    [
      ...quote([...new Map(recent.map((line) => [wording(line), line.text])).values()]),
      `${count} ${humanDuration(agoMs)} ago`,
    ],
    '',
  );
  return {
    lines,
    sinceMs: first.ms,
    isRepeating,
    found: agoMs < RECENT_MS && !areBadRequests(all, log) ? found : { ...found, weight: 'note' },
  };
}

/** True if each error is about a request for a page that does not exist, and the server finds other pages. */
function areBadRequests(errors: readonly LogLine[], log: readonly LogLine[]): boolean {
  const answered = (status: RegExp) =>
    log.flatMap(({ text }) => {
      const [, request = '', code = ''] = REQUEST.exec(text) ?? [];
      return status.test(code) && !text.includes('kube-probe/') ? request : [];
    });
  const missing = new Set(answered(/^404/));
  return (
    answered(/^[23]/).length > 0 &&
    errors.every(({ text }) => {
      const [, request = '', code] = REQUEST.exec(text) ?? [];
      return code === undefined && missing.has(request);
    })
  );
}

/** Quotes the last lines. The last error is included even if a stack trace or a usage text follows it. */
export function quote(log: readonly string[] = []): string[] {
  const last = log.slice(-QUOTED_LINES);
  const error = errorsIn(log)
    .slice(-1)
    .filter((line) => !last.includes(line));
  return [...new Set([...error, ...last])].map(
    (line) => `log: ${line.slice(0, LINE_CHARACTERS)}${line.length > LINE_CHARACTERS ? ' …' : ''}`,
  );
}

/**
 * Explains an error in the log that a setting of the pod causes. The answer is a clause about the container.
 */
export function whyLogged({ spec }: Pod, name: string, log: readonly string[]): Explanation | undefined {
  const recent = log.slice(-10);
  const logged = (pattern: RegExp) => recent.findLast((line) => pattern.test(line));
  const container = [...spec.containers, ...(spec.initContainers ?? [])].find((each) => each.name === name);
  const others = spec.containers.filter((each) => each !== container).map((each) => each.name);
  const taken = logged(/address (already )?in use|EADDRINUSE/i);
  if (taken !== undefined && others.length > 0)
    return because(
      'port-conflict',
      `cannot bind its port, which container ${some(others)} in the same pod may be using`,
      quote([taken]),
      'Give each container of the pod a different port.',
    );
  const denied = logged(/permission denied|read-only file system|EACCES|EROFS/i);
  const mount = container?.volumeMounts?.find(({ mountPath }) => denied?.includes(mountPath));
  if (denied !== undefined && mount !== undefined)
    return because(
      'permission',
      `is denied access to volume ${mount.name} at ${mount.mountPath}`,
      quote([denied]),
      /read-only|EROFS/i.test(denied)
        ? 'Mount a writable volume there, without `readOnly`. ConfigMap and Secret volumes are always read-only.'
        : "Set `runAsUser` or `fsGroup` in the `securityContext` to match the files' owner, or change their mode.",
    );
  const readOnly = logged(/read-only file system|EROFS/i);
  if (readOnly !== undefined && container?.securityContext?.readOnlyRootFilesystem === true)
    return because(
      'permission',
      'cannot write because of `readOnlyRootFilesystem`',
      quote([readOnly]),
      'Mount an `emptyDir` volume at the path that it writes to.',
    );
  const unresolved = logged(UNRESOLVED);
  const isOnHost = spec.hostNetwork === true && spec.dnsPolicy === 'ClusterFirst';
  if (unresolved !== undefined && (isOnHost || spec.dnsPolicy === 'None' || spec.dnsPolicy === 'Default'))
    return because(
      'dns',
      `cannot resolve a name, and \`${isOnHost ? 'hostNetwork' : `dnsPolicy: ${spec.dnsPolicy}`}\` replaces the cluster's DNS settings`,
      [
        ...quote([unresolved]),
        spec.dnsConfig?.nameservers && `nameservers: ${some(spec.dnsConfig.nameservers)}`,
      ],
      `Set \`dnsPolicy: ClusterFirst${spec.hostNetwork === true ? 'WithHostNet' : ''}\`, or correct \`dnsConfig\`.`,
    );
  return whyForbidden(logged(/forbidden: User/));
}

/** Only names in the API's own syntax are taken from the log, because they become part of a command. */
const FORBIDDEN = new RegExp(
  /User "(system:serviceaccount:[\w.:-]+)" cannot (\w+) resource "(\w[\w-]*)(?:\/(\w+))?"/.source +
    / in API group "([\w.-]*)"(?: in the namespace "(\w[\w-]*)")?/.source,
);

function whyForbidden(line = ''): Explanation | undefined {
  const [, user, verb = '', resource, subresource, group, namespace] =
    FORBIDDEN.exec(line.replaceAll('\\', '')) ?? [];
  if (user === undefined) return undefined;
  const type = [resource, group].filter(Boolean).join('.');
  const flags = [
    subresource ? `--subresource=${subresource}` : [],
    namespace ? ['-n', namespace] : '-A',
  ].flat();
  const command = shellWords('kubelab', 'why', 'can-i', verb, type, ...flags, `--as=${user}`);
  return because(
    'forbidden',
    `is not allowed to ${verb} ${type}${subresource ? `/${subresource}` : ''} with its service account ${user.split(':').at(-1)}`,
    quote([line]),
    `\`${command}\` shows which RBAC rule is missing.`,
  );
}
