/** Reads the end of a container's log, and recognizes the errors of the operating system and of Kubernetes in it. */
import type { ContainerStatus, Pod } from '@kubelab/api';
import { withoutColours } from '../plain-text.ts';
import { because, type Explanation, shellWords, some } from './facts.ts';
import { pathOf, PODS } from './kinds.ts';
import type { Lookup } from './rules.ts';

const READ_LINES = 40;
const QUOTED_LINES = 3;
const LINE_CHARACTERS = 400;
/** Older lines in the log of a ready container may be about a problem that has been fixed. */
const CURRENT_SECONDS = 30;
const EARLIER_SECONDS = 3600;
const TIMESTAMP = /^\d{4}-\d\d-\d\dT\S+/;

const ERROR =
  /\b(error|fatal|panic|fail(ed|ure)|cannot|can't|unable|denied|refused|forbidden|timed out|bad address)\b|(Error|Exception):|^[EF]\d{4} /i;
export const UNRESOLVED =
  /bad address|no such host|(not|n't|to) resolve|name resolution|not known|ENOTFOUND|EAI_AGAIN|NXDOMAIN|unknown ?host|host not found/i;

/**
 * Reads the log of the container's current run, or of its last failed run if `ofFailure` is true. The lines of
 * a ready container that are no longer current are in `earlier`.
 */
export async function readLog(pod: Pod, status: ContainerStatus, ofFailure: boolean, look: Lookup) {
  const query = new URLSearchParams({
    container: status.name,
    tailLines: `${READ_LINES}`,
    timestamps: 'true',
    limitBytes: '1000000',
  });
  if (ofFailure && status.state?.terminated === undefined) query.set('previous', 'true');
  else if (status.ready) query.set('sinceSeconds', `${EARLIER_SECONDS}`);
  const { namespace, name } = pod.metadata;
  const path = `${pathOf(PODS, namespace)}/${name}/log?${query.toString()}`;
  const isSkipped = query.has('sinceSeconds') && !look.mayReadLog(path);
  const text = isSkipped ? '' : ((await look.optional(look.text('logs', path, pod.spec.nodeName))) ?? '');
  const since = query.has('sinceSeconds') ? look.nowMs - CURRENT_SECONDS * 1000 : -Infinity;
  const { log, earlier } = Object.groupBy(text.split('\n'), (line) =>
    Date.parse(TIMESTAMP.exec(line)?.[0] ?? '') < since ? 'earlier' : 'log',
  );
  return { log: messagesOf(log), earlier: messagesOf(earlier) };
}

function messagesOf(lines: readonly string[] = []): string[] {
  return lines
    .map((line) =>
      withoutColours(line.replace(TIMESTAMP, ''))
        .trim()
        .slice(0, 5 * LINE_CHARACTERS),
    )
    .filter(Boolean);
}

export function errorsIn(log: readonly string[]): string[] {
  return log.filter((line) => ERROR.test(line) || UNRESOLVED.test(line));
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

/** Explains an error in the log that a setting of the pod causes. The answer is a clause about the container. */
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

/** A program that has been silent since an error may or may not have recovered, so this is only a note. */
export function whySilent(pod: Pod, name: string, earlier: readonly string[]): Explanation | undefined {
  const known = whyLogged(pod, name, earlier);
  const evidence = known?.evidence ?? quote(errorsIn(earlier.slice(-1)));
  if (evidence.length === 0) return undefined;
  const next = known?.next ?? 'Check whether the program has recovered from this error.';
  return { ...because('log', 'has an earlier error at the end of its log', evidence, next), weight: 'minor' };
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
    `may not ${verb} ${type}${subresource ? `/${subresource}` : ''} with its service account ${user.split(':').at(-1)}`,
    quote([line]),
    `\`${command}\` shows which RBAC rule is missing.`,
  );
}
