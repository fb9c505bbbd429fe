import { type Random, realClock, seededRandom } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { ProcessCluster, type ProcessClusterOptions } from '@kubelab/etcd-lite/testing';
import type { EtcdClient } from '@kubelab/rpc/client';
import { bytesOf, FROM_KEY, textOf } from '@kubelab/rpc/etcd';
import { require } from '../checks/violation.ts';
import type { Operation, Seen, Shared } from '../clients/operation.ts';
import { accountsOf, type Sums } from './accounts.ts';
import { ReportedHistory } from './reported-history.ts';
import { ProxiedNetwork } from './network.ts';
import { RealClient } from './real-client.ts';
import { RealWatch } from './real-watch.ts';

export interface TrialOptions {
  readonly seed: number;
  readonly flags?: readonly string[];
  /** The server program to test. Defaults to etcd-lite. */
  readonly program?: ProcessClusterOptions['program'];
  readonly dataDir?: ProcessClusterOptions['dataDir'];
  /** Whether all connections go through proxies, so that network failures can be simulated. */
  readonly isProxied?: boolean;
  /** Number of newest revisions that compactions keep. Infinity turns them off. */
  readonly compactLag?: number;
  /**
   * The fraction of requests that are complex; default 0.3. Use 0 for a store whose sorted ranges break ties
   * differently from etcd-lite.
   */
  readonly richShare?: number;
  /** Whether watches request progress notifications. Some etcd releases send the notification too early. */
  readonly asksProgress?: boolean;
  /**
   * Whether to check that no lease expires before its TTL, even after a leader was paused. Defaults to true.
   */
  readonly keepsLeases?: boolean;
}

const MEMBER_COUNT = 3;
const CLIENT_COUNT = 6;
/** The range of all keys that clients write. */
const EVERYTHING = { start: 'a', end: 'z' } as const;
/** The lease TTL. It is short, so that leases expire during a trial unless the trial's clients renew them. */
const LEASE_SECONDS = 2;
/** How long a server may still execute a request after its client has given up on it. */
const AFTERMATH_MS = 8000;
const SETTLE_MS = 60_000;

/**
 * A real cluster under load. Faults are injected, the cluster recovers, and all observations are then
 * checked.
 */
export class Trial {
  readonly cluster: ProcessCluster;
  readonly network: ProxiedNetwork;
  readonly random: Random;
  readonly #options: TrialOptions;
  readonly #clients: readonly EtcdClient[];
  readonly operations: Operation[] = [];
  readonly #shared: Shared = { leases: [], revision: 1, compactedMax: 0 };
  #clientCount = 0;

  static async start(options: TrialOptions): Promise<Trial> {
    const members: { cluster?: ProcessCluster } = {};
    const network = new ProxiedNetwork(() => pidsOf(members.cluster));
    const { program, dataDir, flags = [] } = options;
    const cluster = await ProcessCluster.startWith(MEMBER_COUNT, {
      flags,
      ...(program && { program }),
      ...(dataDir && { dataDir }),
      ...(options.isProxied === true && { front: network.front.bind(network) }),
    });
    members.cluster = cluster;
    const trial = new Trial(options, cluster, network);
    try {
      await cluster.whole();
    } catch (error) {
      // Stop the members, because they would otherwise keep the test process from exiting.
      await trial.stop();
      throw error;
    }
    return trial;
  }

  private constructor(options: TrialOptions, cluster: ProcessCluster, network: ProxiedNetwork) {
    this.#options = options;
    this.cluster = cluster;
    this.network = network;
    this.random = seededRandom(options.seed);
    this.#clients = cluster.members.map(({ clientUrl }) => cluster.client([clientUrl]));
  }

  get names(): string[] {
    return this.cluster.members.map(({ name }) => name);
  }

  /** The number of successful requests in this round of faults and checks. */
  get answeredCount(): number {
    return this.operations.filter(({ outcome }) => outcome === 'ok').length;
  }

  async stop(): Promise<void> {
    for (const client of this.#clients) client.close();
    await this.cluster.stop();
    this.network.close();
  }

  /**
   * Empties the store, starts clients and watches, runs `injectFaults`, waits for the recovery, and checks
   * all observations. Throws `Violation`.
   */
  async chapter(injectFaults: () => Promise<void>): Promise<Sums> {
    const base = await this.#sweep();
    const reportedHistory = new ReportedHistory(base);
    const watches = this.#watch(base + 1, reportedHistory);
    const clients = this.#startClients(base);
    try {
      const disturbances = this.#disturbWatches(watches);
      await injectFaults();
      disturbances.abort();
      await Promise.all(clients.map((client) => client.stop()));
      const last = await this.#settle(clients, watches, reportedHistory);
      return accountsOf({
        base,
        last,
        operations: this.operations,
        reportedHistory,
        watches: watches.flatMap(({ logs }) => logs),
        compactedMax: this.#shared.compactedMax,
        keepsLeases: this.#options.keepsLeases ?? true,
        contents: await this.#contents(last),
      });
    } finally {
      await Promise.all(clients.map((client) => client.stop()));
      for (const watch of watches) watch.close();
    }
  }

  /** Returns the client that connects only to the named member. */
  client(name: string): EtcdClient {
    const client = this.#clients[this.names.indexOf(name)];
    if (client === undefined) throw new Error(`no member named ${name}`);
    return client;
  }

  /** Waits until the member responds. Reports a violation if the member has exited on its own. */
  async answers(name: string): Promise<void> {
    const request = { key: bytesOf('k'), serializable: true };
    await eventually(
      `${name} answers`,
      async () => {
        const { child } = this.cluster.members[this.names.indexOf(name)] ?? {};
        if (child?.exitCode !== null) return { hasDied: true };
        await this.client(name).range(request, { timeoutMs: 1000 });
        return { hasDied: false };
      },
      SETTLE_MS,
    ).then(({ hasDied }) => {
      require(!hasDied, 'fatal', () =>
        `${name} exited unexpectedly: ${this.cluster.terminationMessages(name)}`);
    });
  }

  /** Revokes all leases and deletes all keys. Resolves to the store's revision once it is empty. */
  async #sweep(): Promise<number> {
    const unknown = this.operations.filter(({ outcome }) => outcome === 'unknown');
    const latestMs = Math.max(0, ...unknown.map(({ invokedMs }) => invokedMs));
    const restMs = latestMs + AFTERMATH_MS - realClock.monotonic();
    if (unknown.length > 0 && restMs > 0) await realClock.sleep(restMs);
    this.operations.length = 0;
    this.#shared.leases.length = 0;
    const everything = { key: bytesOf('\0'), rangeEnd: FROM_KEY };
    const [client] = this.#clients;
    if (client === undefined) throw new Error('the etcd cluster has no members');
    return await eventually(
      'an empty store',
      async () => {
        for (const { ID } of (await client.leaseLeases()).leases) await client.leaseRevoke({ ID });
        await client.deleteRange(everything);
        const { header, count } = await client.range(everything);
        this.#shared.revision = header.revision;
        return count === 0 ? header.revision : undefined;
      },
      SETTLE_MS,
    );
  }

  #startClients(base: number): RealClient[] {
    const { compactLag = 300, richShare = 0.3 } = this.#options;
    return Array.from(
      { length: CLIENT_COUNT },
      () =>
        new RealClient({
          number: ++this.#clientCount,
          clock: realClock,
          random: seededRandom(this.#options.seed * 1000 + this.#clientCount),
          own: this.cluster.client(rotated(this.cluster.endpoints, this.#clientCount)),
          pinned: this.#clients,
          operations: this.operations,
          shared: this.#shared,
          requestSettings: { leaseSeconds: LEASE_SECONDS, compactLag },
          richShare,
          base,
        }),
    );
  }

  /**
   * Starts one watch per member to record that member's whole history, and some more watches that switch
   * between members.
   */
  #watch(from: number, reportedHistory: ReportedHistory): RealWatch[] {
    const { random } = this;
    const options = { clock: realClock, random };
    const reporters = this.cluster.members.map(
      ({ name, clientUrl }) =>
        new RealWatch({
          ...options,
          urls: [clientUrl],
          ranges: [{ name: `all at ${name}`, ...EVERYTHING, hasPrevKv: true, from }],
          onReceived: (_, received) => reportedHistory.heard(name, received, realClock.monotonic()),
        }),
    );
    const urls = this.cluster.endpoints;
    const range = (name: string, start: string, end: string | undefined, hasPrevKv: boolean) => ({
      name,
      start,
      end,
      hasPrevKv,
      from,
    });
    const shared = ['k1', 'k2', 'k3', 'k4'].map((key) =>
      range(`${key}, shared stream`, key, undefined, true),
    );
    return [
      ...reporters,
      new RealWatch({ ...options, urls, ranges: [range('keys', 'k0', 'k9', true)] }),
      new RealWatch({ ...options, urls, ranges: [range('leased keys', 'e', 'f', false)] }),
      new RealWatch({
        ...options,
        urls,
        ranges: [range('k2..k5, shared stream', 'k2', 'k5', true), ...shared],
      }),
    ];
  }

  /** Makes watches switch members, read slowly and request progress at random times. */
  #disturbWatches(watches: readonly RealWatch[]): AbortController {
    const over = new AbortController();
    const { random } = this;
    const reporterCount = this.names.length;
    const next = (): void => {
      if (over.signal.aborted) return;
      const watch = watches[random.int(watches.length)];
      const dice = random.float();
      const isReporter = watches.indexOf(watch as RealWatch) < reporterCount;
      if (dice < 0.3 && !isReporter) watch?.switch();
      else if (dice < 0.5 && !isReporter) watch?.pauseReading(random.int(1500));
      else if (this.#options.asksProgress !== false) watch?.requestProgress();
      realClock.setTimer(random.int(200), next);
    };
    next();
    return over;
  }

  /**
   * Waits until all members are running, agree, and have reported everything. Resolves to the last revision.
   */
  async #settle(
    clients: readonly RealClient[],
    watches: readonly RealWatch[],
    reportedHistory: ReportedHistory,
  ): Promise<number> {
    const [client] = clients;
    if (client === undefined) throw new Error('no clients');
    for (const name of this.names) await this.answers(name);
    await eventually('leases have expired', () => this.#revokeLeases(client), SETTLE_MS);
    for (const name of this.names) {
      const takesWrites = async () => (await client.probe(this.client(name))).outcome === 'ok';
      await eventually(`${name} accepts writes`, takesWrites, SETTLE_MS);
    }
    const { header } = await this.client(this.names[0] ?? '').range({ key: bytesOf('k') });
    const last = header.revision;
    const reporters = watches.slice(0, this.names.length);
    await eventually(
      'all members have reported everything',
      () => reporters.every((watch) => watch.isCurrent(() => last)),
      SETTLE_MS,
    );
    await eventually(
      'all watches are current',
      () => watches.every((watch) => watch.isCurrent((range) => reportedHistory.lastChange(range, last))),
      SETTLE_MS,
    );
    await this.#compareHashes(last);
    return last;
  }

  async #revokeLeases(client: RealClient): Promise<boolean> {
    const store = this.client(this.names[0] ?? '');
    const { leases } = await store.leaseLeases();
    for (const { ID } of leases) await client.ask(store, { type: 'revoke', lease: Number(ID) });
    return leases.length === 0;
  }

  async #compareHashes(revision: number): Promise<void> {
    let reported = '';
    const agreed = await eventually(
      'hashes',
      async () => {
        const hashes = await Promise.all(
          this.cluster.endpoints.map((url, i) => this.client(this.names[i] ?? '').hashKv(url, revision)),
        );
        reported = hashes
          .map(({ hash, compactRevision }) => `${hash} compacted at ${compactRevision}`)
          .join(', ');
        const [first] = hashes;
        // The members do not all compact at the same time. Their hashes can only be compared once they have
        // all compacted to the same revision.
        if (!hashes.every(({ compactRevision }) => compactRevision === first?.compactRevision))
          return undefined;
        return { isSame: hashes.every(({ hash }) => hash === first?.hash) };
      },
      SETTLE_MS,
    );
    require(agreed.isSame, 'same-state', () => `hashes at ${revision}: ${reported}`);
  }

  async #contents(revision: number): Promise<Map<string, Seen[]>> {
    const contents = new Map<string, Seen[]>();
    for (const name of this.names) {
      const everything = { key: bytesOf('\0'), rangeEnd: FROM_KEY, serializable: true, revision };
      const { kvs } = await this.client(name).range(everything);
      contents.set(
        name,
        kvs.map((kv) => ({ ...kv, key: textOf(kv.key), value: textOf(kv.value) })),
      );
    }
    return contents;
  }
}

function pidsOf(cluster: ProcessCluster | undefined): Map<string, number> {
  const members = cluster?.members ?? [];
  return new Map(members.flatMap(({ name, child }) => (child?.pid === undefined ? [] : [[name, child.pid]])));
}

function rotated<T>(list: readonly T[], by: number): T[] {
  const at = by % list.length;
  return [...list.slice(at), ...list.slice(0, at)];
}
