import { once } from 'node:events';
import type { Disk } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { Init } from '@kubelab/rpc';
import type { Message, SnapshotMessage, SnapshotMetadata } from 'raft-consensus';
import { EtcdError } from '../core/errors.ts';
import type { SnapshotChunk, WireMessage } from '../wire.ts';
import { messageToWire } from './message-codec.ts';
import { PeerLink, type PeerLinkOptions, type SnapshotStream } from './peer-link.ts';
import type { PeerQuestion } from './peer-types.ts';

/** The newest checkpoint, which is sent to a member that is far behind. */
export interface SnapshotSource {
  readonly path: string;
  readonly metadata: SnapshotMetadata;
}

export interface PeersOptions extends PeerLinkOptions {
  /** The peer URLs of all other members, by Raft id. */
  readonly peers: PeerUrls;
  readonly disk: Disk;
  /**
   * Returns the newest checkpoint. If it is older than the start of the in-memory log, a new checkpoint is
   * written first.
   */
  readonly newestSnapshot: () => Promise<SnapshotSource | undefined>;
  readonly onSnapshotSent: (id: string, ok: boolean) => void;
}

/** Raft id → the URLs at which that member may be reached, most likely first. */
export type PeerUrls = ReadonlyMap<string, readonly string[]>;

/** Counters of the traffic to one other member. */
export type PeerTraffic = Pick<PeerLink, 'sentBytes' | 'sendFailures'>;

/** The connections to the other members. */
export interface PeerTransport {
  /** Messages may be lost, delayed and reordered, but a forwarded proposal arrives at most once. */
  send(messages: readonly Message[]): void;
  ask<T>(id: string, question: PeerQuestion, request: object, timeoutMs: number): Promise<T>;
  /** Replaces the list of the other members. */
  setPeers(peers: PeerUrls): void;
  /** The traffic to each member by Raft id, for metrics. */
  readonly traffic?: () => ReadonlyMap<string, PeerTraffic>;
  /**
   * The monotonic time in ms at which that member last became reachable; undefined while it is not accepting
   * messages.
   */
  activeSinceMs(id: string): number | undefined;
  close(): void;
}

const CHUNK_BYTES = 256 * 1024;
const BATCH_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Sends this member's messages to the others: one stream for each member, and separate streams for snapshots.
 */
export class Peers implements PeerTransport {
  readonly #options: PeersOptions;
  readonly #links = new Map<string, PeerLink>();

  constructor(options: PeersOptions) {
    this.#options = options;
    this.setPeers(options.peers);
  }

  setPeers(peers: PeerUrls): void {
    for (const [id, link] of this.#links) {
      if (peers.has(id)) continue;
      link.close();
      this.#links.delete(id);
    }
    for (const [to, urls] of peers) {
      const link = this.#links.get(to);
      if (link === undefined) this.#links.set(to, new PeerLink(to, urls, this.#options));
      else link.setUrls(urls);
    }
  }

  traffic = (): ReadonlyMap<string, PeerTraffic> => this.#links;

  activeSinceMs(id: string): number | undefined {
    return this.#links.get(id)?.activeSinceMs;
  }

  async ask<T>(id: string, question: PeerQuestion, request: object, timeoutMs: number): Promise<T> {
    const link = this.#links.get(id);
    if (link === undefined) throw new EtcdError('noLeader');
    return link.ask<T>(question, request, timeoutMs);
  }

  /** Sends each member's messages in one frame, unless that would be too large. */
  send(messages: readonly Message[]): void {
    const batches = new Map<string, { wires: Init<WireMessage>[]; bytes: number }>();
    const flush = (to: string): void => {
      const batch = batches.get(to);
      batches.delete(to);
      if (batch !== undefined) this.#links.get(to)?.send(batch.wires);
    };
    for (const message of messages) {
      if (message.type === 'snapshot') {
        void this.#sendSnapshot(message);
        continue;
      }
      const batch = batches.getOrInsertComputed(message.to, () => ({ wires: [], bytes: 0 }));
      batch.wires.push(messageToWire(message));
      batch.bytes += sizeOf(message);
      if (batch.bytes > BATCH_BYTES_MAX) flush(message.to);
    }
    for (const to of [...batches.keys()]) flush(to);
  }

  close(): void {
    for (const link of this.#links.values()) link.close();
  }

  async #sendSnapshot(message: SnapshotMessage): Promise<void> {
    const { log, onSnapshotSent } = this.#options;
    const { to } = message;
    try {
      const source = await this.#options.newestSnapshot();
      const link = this.#links.get(to);
      if (source === undefined || link === undefined)
        throw new Error('no snapshot to send, or no connection to the member');
      log.info('sending a snapshot', { peer: to, index: source.metadata.index });
      // The checkpoint on disk is what gets sent, so the message must carry that checkpoint's metadata.
      const wire = messageToWire({ ...message, snapshot: { metadata: source.metadata } });
      await this.#stream(link, wire, source.path);
      onSnapshotSent(to, true);
    } catch (err) {
      log.warn('sending a snapshot failed', { peer: to, err });
      onSnapshotSent(to, false);
    }
  }

  async #stream(link: PeerLink, message: Init<WireMessage>, path: string): Promise<void> {
    const file = await this.#options.disk.open(path);
    let stream: SnapshotStream | undefined;
    try {
      stream = await link.snapshotStream();
      const acknowledged = once(stream, 'data');
      acknowledged.catch(harmless('each write below awaits the promise'));
      stream.on('error', harmless('an error before the acknowledgement rejects that promise'));
      await write(stream, { message }, acknowledged);
      const size = await file.size();
      for (let offset = 0; offset < size; offset += CHUNK_BYTES) {
        const data = await file.read(offset, Math.min(CHUNK_BYTES, size - offset));
        await write(stream, { data }, acknowledged);
      }
      await write(stream, { isLast: true }, acknowledged);
      stream.end();
      await acknowledged;
    } finally {
      // Cancel the stream, or the other member would keep waiting for the rest of a file that this member
      // cannot read.
      stream?.cancel();
      await file.close();
    }
  }
}

async function write(
  stream: SnapshotStream,
  chunk: Init<SnapshotChunk>,
  end: Promise<unknown>,
): Promise<void> {
  // `once` rejects if the stream fails before it has drained.
  if (!stream.write(chunk)) await Promise.race([once(stream, 'drain'), end]);
}

function sizeOf(message: Message): number {
  if (message.type === 'append') return message.entries.reduce((sum, { data }) => sum + data.length + 32, 64);
  return message.type === 'propose' ? message.data.length + 64 : 64;
}
