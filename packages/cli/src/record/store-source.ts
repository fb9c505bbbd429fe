/** Reads all that the store still has: from a member that runs, with or without a quorum, or else from a member's files. */
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '@kubelab/component-base';
import type { DriverLab } from '@kubelab/lab';
import { CONTAINER_PATHS, containerName, HOSTED_PATHS } from '@kubelab/lab/docker';
import { storeAccess } from '@kubelab/lab/folder';
import { fromHost, isUpstream, type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { run } from '@kubelab/lab/processes';
import { Channel } from '@kubelab/rpc/client';
import {
  etcdServices,
  FROM_KEY,
  type KeyValue,
  type RangeResponse,
  type StatusResponse,
  type WatchResponse,
} from '@kubelab/rpc/etcd';

export interface StoreSource extends Disposable {
  /** The oldest revision that is not compacted, and the newest. */
  readonly first: number;
  readonly last: number;
  /** Why the source may lack the newest writes, or is the only one. */
  readonly caveat?: string | undefined;
  keysAt(revision: number): Promise<readonly KeyValue[]>;
  /** The writes after this revision, at least up to `last`. A deletion has version 0. */
  writesAfter(revision: number): AsyncIterable<KeyValue> | Iterable<KeyValue>;
}

const STATUS_MS = 5000;
const READ_MS = 120_000;
const PAGE_KEYS = 500;
const ALL_KEYS = { key: FROM_KEY, rangeEnd: FROM_KEY };

/** `isUp` says whether a member runs and can be reached. */
export async function openStore(lab: DriverLab, isUp: (member: MemberPlan) => boolean): Promise<StoreSource> {
  const members = membersOf(lab.plan, 'etcd');
  const urls =
    lab.plan.store?.urls ??
    members.filter(isUp).map((etcd) => `https://${fromHost(lab.plan, etcd, 'client')}`);
  const running = urls.length === 0 ? undefined : await ofRunning(lab, urls);
  if (running !== undefined) return running;
  if (lab.plan.store !== undefined || isUpstream(lab.plan, 'etcd'))
    throw new Error("no etcd member responds, and the files of upstream's etcd cannot be read");
  let newest: StoreSource | undefined;
  const problems: string[] = [];
  for (const member of members) {
    const found = await ofFiles(lab, member).catch(
      (error: unknown) => void problems.push(`${member.name}: ${errorMessage(error)}`),
    );
    if (found !== undefined && found.last > (newest?.last ?? 0)) newest = found;
  }
  if (newest === undefined)
    throw new Error(`no etcd member responds or has readable files (${problems.join('; ')})`);
  return newest;
}

/** The store's client is of no use here: it asks for a leader, and changes members in the middle of a read. */
async function ofRunning(lab: DriverLab, urls: readonly string[]): Promise<StoreSource | undefined> {
  const { caFile, certFile, keyFile } = storeAccess(lab);
  const [ca, cert, key] = await Promise.all(
    [caFile, certFile, keyFile].map(async (file) => (file === undefined ? undefined : readFile(file))),
  );
  const tls = ca && { ca, ...(cert && key && { cert, key }) };
  const channels = urls.map((url) => new Channel(url, { tls }));
  const close = () => channels.forEach((channel) => channel.close());
  const asked = channels.map(async (channel) => {
    const status = await channel.unary<StatusResponse>(
      etcdServices.Maintenance,
      'Status',
      {},
      { timeoutMs: STATUS_MS },
    );
    return {
      channel,
      last: status.header.revision,
      first: await oldestRevision(channel, status.header.revision),
    };
  });
  const answers = (await Promise.allSettled(asked)).flatMap((answer) =>
    answer.status === 'fulfilled' ? [answer.value] : [],
  );
  const [best] = answers.sort((a, b) => b.last - a.last);
  if (best === undefined) {
    close();
    return undefined;
  }
  const { channel, first, last } = best;
  const hasMajority = lab.plan.store !== undefined || answers.length > membersOf(lab.plan, 'etcd').length / 2;
  return {
    first,
    last,
    caveat: hasMajority
      ? undefined
      : 'Most etcd members do not respond, and one of them may have later writes.',
    keysAt: (revision) => keysAt(channel, revision),
    async *writesAfter(revision) {
      if (revision >= last) return;
      for await (const { events, canceled } of watchFrom(channel, revision + 1, READ_MS)) {
        if (canceled) throw new Error('etcd was compacted while it was being read');
        for (const { kv } of events) yield kv;
        // Each revision has a write of some key, which is why all keys are watched.
        if ((events.at(-1)?.kv.modRevision ?? 0) >= last) return;
      }
    },
    [Symbol.dispose]: close,
  };
}

async function* watchFrom(
  channel: Channel,
  startRevision: number,
  timeoutMs: number,
): AsyncGenerator<WatchResponse> {
  const stream = channel.bidi<object, WatchResponse>(etcdServices.Watch, 'Watch', { timeoutMs });
  // Cancelling is reported as an error, after the loop has stopped listening.
  stream.on('error', () => undefined);
  stream.write({ createRequest: { ...ALL_KEYS, startRevision } });
  yield* stream as AsyncIterable<WatchResponse>;
}

/** Only the refusal of a watch names the revision of the last compaction. */
async function oldestRevision(channel: Channel, last: number): Promise<number> {
  if (last <= 1) return 1;
  for await (const { events, compactRevision } of watchFrom(channel, 1, READ_MS))
    if (compactRevision > 0 || events.length > 0) return Math.max(1, compactRevision);
  throw new Error('the watch has ended');
}

async function keysAt(channel: Channel, revision: number): Promise<KeyValue[]> {
  const found: KeyValue[] = [];
  for (let { key } = ALL_KEYS; ; ) {
    const request = { ...ALL_KEYS, key, revision, limit: PAGE_KEYS, serializable: true };
    const { kvs, more } = await channel.unary<RangeResponse>(etcdServices.KV, 'Range', request, {
      timeoutMs: READ_MS,
    });
    found.push(...kvs);
    if (!more) return found;
    key = Buffer.concat([kvs.at(-1)?.key ?? key, FROM_KEY]);
  }
}

async function ofFiles({ plan, folder }: DriverLab, member: MemberPlan): Promise<StoreSource> {
  const { readData } = await import('@kubelab/etcd-lite/read-data');
  const scratch = await mkdtemp(join(tmpdir(), 'kubelab-record-'));
  try {
    const copy = join(scratch, 'member');
    const host = plan.members.find(({ name }) => name === member.host);
    const inContainer = `${containerName(plan, host ?? member)}:${(host ? HOSTED_PATHS : CONTAINER_PATHS).data}/member`;
    if (plan.driver === 'docker') await run(['docker', 'cp', inContainer, copy], undefined, READ_MS);
    else await cp(join(folder.data(member.name), 'member'), copy, { recursive: true });
    const store = await readData(copy);
    return {
      first: Math.max(1, store.compactRevision),
      last: store.revision,
      caveat: `No etcd member responds. The objects were read from the files of ${member.name}, which may lack the last writes.`,
      keysAt: async (revision) => store.range({ start: '', end: '\u0100' }, revision).kvs,
      writesAfter(revision) {
        const { log, start } = store.changesSince(revision + 1);
        return log.slice(start);
      },
      [Symbol.dispose]: () => undefined,
    };
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}
