/** Finds the watches that keep failing in the logs of components. */
import { attempt } from '@kubelab/component-base/errors';
import { CONNECTING, WATCH_FAILING, WATCH_RECOVERED } from '@kubelab/component-base/watch-health';

/** The failing watches of one component. This is part of `kubelab status --json`, which scripts depend on. */
export interface FailingWatches {
  /** The node or component whose log has the details. */
  readonly member: string;
  readonly component: string;
  readonly resources: readonly string[];
  /** When the first of these watches began to fail, in RFC 3339 format. */
  readonly since: string;
  /** The error that was reported last. */
  readonly error: string;
}

/** The result of checking a lab's components. */
export interface WatchReport {
  readonly failing: readonly FailingWatches[];
  /** The components whose logs could not be read, each with the reason. */
  readonly unread: readonly string[];
  /** True if some components are upstream's programs, which are not checked. */
  readonly isPartial?: boolean;
}

type Entry = Readonly<Record<'ts' | 'component' | 'msg' | 'resource' | 'since' | 'err', string>>;

const MESSAGES = [WATCH_FAILING, WATCH_RECOVERED, CONNECTING];

/** A line of DNS in a pod, which logs in the format of CoreDNS. The container runtime adds the time. */
const COREDNS_LINE =
  /^(?<ts>\S+) .*? plugin\/kubernetes: (?<resource>\S+): (?<msg>.+?): since (?<since>\S+Z)(?:: (?<err>.*))?$/;

/**
 * Returns the components in a member's log that reported failing watches after `fromMs`, and have not
 * recovered.
 */
export function failingWatchesIn(member: string, log: string, fromMs: number): FailingWatches[] {
  const open = new Map<string, Entry>();
  for (const line of log.split('\n')) {
    const entry = MESSAGES.some((message) => line.includes(message)) ? parse(line) : undefined;
    if (entry === undefined || !(Date.parse(entry.ts) >= fromMs)) continue;
    if (entry.msg === CONNECTING)
      for (const [key, { component }] of open) if (component === entry.component) open.delete(key);
    const key = `${entry.component} ${entry.resource} ${entry.since}`;
    open.delete(key);
    if (entry.msg === WATCH_FAILING) open.set(key, entry);
  }

  return [...Map.groupBy(open.values(), ({ component }) => component)].map(([component, entries]) => ({
    member,
    component,
    resources: [...new Set(entries.map(({ resource }) => resource))].toSorted(),
    since: entries.map(({ since }) => since).toSorted()[0] ?? '',
    error: entries.at(-1)?.err ?? '',
  }));
}

function parse(line: string): Entry | undefined {
  const start = line.indexOf('{"level":');
  if (start >= 0) return attempt(() => JSON.parse(line.slice(start)) as Entry);
  const fields = COREDNS_LINE.exec(line)?.groups;
  return fields && ({ ...fields, component: 'dns' } as Entry);
}
