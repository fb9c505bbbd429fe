import type { Running } from '../world/sim-node.ts';
import type { Change, Revisions, ReportedChange } from './revisions.ts';
import { require } from './violation.ts';

/**
 * Checks that the running members have applied the same changes. Each call reads only what a member has
 * applied since the previous call.
 */
export class Observed {
  readonly #revisions: Revisions;
  readonly #onNew: (change: Change) => void;
  /** The revision up to which each running member's store was read. */
  readonly #readUpTo = new WeakMap<Running, number>();

  constructor(revisions: Revisions, onNew: (change: Change) => void) {
    this.#revisions = revisions;
    this.#onNew = onNew;
  }

  look(name: string, running: Running): void {
    requireOneConfiguration(name, running);
    const { store } = running.member.machine;
    const from = (this.#readUpTo.get(running) ?? 1) + 1;
    if (store.revision < from) {
      require(store.revision === from - 1, 'revision-forward', () =>
        `${name}: revision ${from - 1} → ${store.revision}`);
      return;
    }
    this.#readUpTo.set(running, store.revision);
    const { log, start } = store.changesSince(Math.max(from, store.compactRevision));
    const changes = log.slice(start).map(
      (version): ReportedChange => ({
        key: version.history.text,
        value: version.version === 0 ? undefined : Buffer.from(version.value).toString('latin1'),
        revision: version.modRevision,
        createRevision: version.createRevision,
        version: version.version,
        lease: Number(version.lease),
      }),
    );
    for (const [revision, reported] of Map.groupBy(changes, (change) => change.revision)) {
      // Skip the revision at which the store was compacted. Compaction may have removed some of that
      // revision's changes, so a restarted member can report an incomplete set.
      if (revision === store.compactRevision && this.#revisions.has(revision)) continue;
      if (!this.#revisions.report(name, revision, reported)) continue;
      for (const change of this.#revisions.at(revision)) this.#onNew(change);
    }
  }
}

/** Checks that Raft's configuration matches the member list in the applied state. */
function requireOneConfiguration(name: string, { member }: Running): void {
  const { conf, commit } = member.raft.status();
  // Skip the check until the member has applied all committed entries. For example, after a snapshot arrives,
  // Raft has the new configuration before the applied state does.
  if (member.applied !== commit || commit === 0) return;
  const voters = member.clusterView.members.voters();
  const isSame =
    voters.length === conf.voters.length && voters.every(({ raftId }) => conf.voters.includes(raftId));
  require(isSame, 'configuration', () =>
    `${name} counts ${conf.voters.join(' ')}, the members are ${voters.map(({ raftId }) => raftId).join(' ')}`);
}
