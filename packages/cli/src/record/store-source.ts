/**
 * Reads the history that etcd still retains, from a running member (with or without a quorum) or else from a
 * member's data files.
 */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '@kubelab/component-base';
import type { DriverLab, OpenLab } from '@kubelab/lab';
import { gatewayAccess } from '@kubelab/lab/folder';
import { describeLab, fromHost, type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { type KeyValue as JsonKeyValue, type Ranged, StoreGateway } from '@kubelab/lab/saves';
import type { KeyValue as EtcdKeyValue } from '@kubelab/rpc/etcd';

export type KeyValue = Pick<EtcdKeyValue, 'key' | 'value' | 'modRevision' | 'version'>;

export interface StoreSource extends Disposable {
  /** The oldest revision that is not compacted, and the newest. */
  readonly first: number;
  readonly last: number;
  /**
   * A warning that explains why the source may lack the newest writes, or why no other source is available.
   */
  readonly caveat?: string | undefined;
  keysAt(revision: number): Promise<readonly KeyValue[]>;
  /** Yields the writes after this revision, at least up to `last`. A deletion has version 0. */
  writesAfter(revision: number): AsyncIterable<KeyValue> | Iterable<KeyValue>;
}

const STATUS_MS = 5000;
const READ_MS = 120_000;
const PAGE_KEYS = 500;
/** etcd's range for all keys: a zero byte, in base64, as both the start and the end. */
const ALL_KEYS = { key: 'AA==', range_end: 'AA==' };

interface Watched {
  readonly events?: readonly { readonly kv: JsonKeyValue }[];
  readonly canceled?: boolean;
  readonly compact_revision?: string;
  /** True if etcd has split the response, and the next message continues it. */
  readonly fragment?: boolean;
}

/**
 * Opens etcd's history through a running member. If no member responds, reads a member's data files instead.
 * `isUp` reports whether a member is running and reachable.
 */
export async function openStore(lab: OpenLab, isUp: (member: MemberPlan) => boolean): Promise<StoreSource> {
  const members = membersOf(lab.plan, 'etcd');
  const urls =
    lab.plan.store?.urls ??
    members.filter(isUp).map((etcd) => `https://${fromHost(lab.plan, etcd, 'client')}`);
  const running = urls.length === 0 ? undefined : await ofRunning(lab, urls);
  if (running !== undefined) return running;
  if (!describeLab(lab.plan).canReadEtcdFiles)
    throw new Error("no etcd member responds, and kubelab cannot read upstream etcd's data files");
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

/** Reads everything from the member with the latest revision, without requests that need a quorum. */
async function ofRunning(lab: DriverLab, urls: readonly string[]): Promise<StoreSource | undefined> {
  const store = new StoreGateway(await gatewayAccess(lab));
  const close = () => store[Symbol.dispose]();
  const asked = urls.map(async (url) => {
    const { header } = await store.askMember<Ranged>(url, 'maintenance/status', {}, STATUS_MS);
    const last = Number(header.revision);
    return { url, last, first: await oldestRevision(store, url, last) };
  });
  const answers = (await Promise.allSettled(asked)).flatMap((answer) =>
    answer.status === 'fulfilled' ? [answer.value] : [],
  );
  const [best] = answers.sort((a, b) => b.last - a.last);
  if (best === undefined) {
    close();
    return undefined;
  }
  const { url, first, last } = best;
  const hasMajority =
    describeLab(lab.plan).hasExternalEtcd || answers.length > membersOf(lab.plan, 'etcd').length / 2;
  return {
    first,
    last,
    caveat: hasMajority
      ? undefined
      : 'Most etcd members do not respond, and one of them may have later writes.',
    keysAt: (revision) => keysAt(store, url, revision),
    async *writesAfter(revision) {
      if (revision >= last) return;
      for await (const { events = [], canceled, fragment } of watchFrom(store, url, revision + 1)) {
        if (canceled) throw new Error('etcd was compacted while it was being read');
        for (const { kv } of events) yield decoded(kv);
        // Stop at revision `last`. Every revision writes at least one key, so a watch on all keys always
        // reaches it.
        if (!fragment && Number(events.at(-1)?.kv.mod_revision) >= last) return;
      }
      throw new Error('the watch has ended');
    },
    [Symbol.dispose]: close,
  };
}

function watchFrom(store: StoreGateway, url: string, revision: number): AsyncGenerator<Watched> {
  const request = { ...ALL_KEYS, start_revision: revision, fragment: true };
  return store.stream(url, 'watch', { create_request: request }, READ_MS);
}

/**
 * Finds the oldest revision that has not been compacted. It tries to watch from revision 1, because etcd only
 * reports its compact revision when it rejects a watch.
 */
async function oldestRevision(store: StoreGateway, url: string, last: number): Promise<number> {
  if (last <= 1) return 1;
  for await (const { events = [], compact_revision: compacted = 0 } of watchFrom(store, url, 1))
    if (Number(compacted) > 0 || events.length > 0) return Math.max(1, Number(compacted));
  throw new Error('the watch has ended');
}

async function keysAt(store: StoreGateway, url: string, revision: number): Promise<KeyValue[]> {
  const found: KeyValue[] = [];
  for (let { key } = ALL_KEYS; ;) {
    const request = { ...ALL_KEYS, key, revision, limit: PAGE_KEYS, serializable: true };
    const { kvs = [], more } = await store.askMember<Ranged>(url, 'kv/range', request, READ_MS);
    found.push(...kvs.map(decoded));
    const last = found.at(-1);
    if (!more || last === undefined) return found;
    key = Buffer.concat([last.key, Buffer.of(0)]).toString('base64');
  }
}

function decoded({ key, value = '', mod_revision, version = '0' }: JsonKeyValue): KeyValue {
  return {
    key: Buffer.from(key, 'base64'),
    value: Buffer.from(value, 'base64'),
    modRevision: Number(mod_revision),
    version: Number(version),
  };
}

async function ofFiles(lab: OpenLab, member: MemberPlan): Promise<StoreSource> {
  const { readData } = await import('@kubelab/etcd-lite/read-data');
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'kubelab-record-'));
  const copy = join(scratch.path, 'member');
  await lab.driver.copyData(lab, member, 'member', copy);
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
}
