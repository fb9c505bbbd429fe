import type { Running } from '../world/sim-node.ts';
import type { Change, Revisions, ReportedChange } from './revisions.ts';
import { require } from './violation.ts';

/** Reads what each running member has applied since the last call, and compares it with the other members. */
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
      // Do not compare the compacted revision. After a restart, a member only reports the changes in that revision that survived the
      // compaction.
      if (revision === store.compactRevision && this.#revisions.has(revision)) continue;
      if (!this.#revisions.report(name, revision, reported)) continue;
      for (const change of this.#revisions.at(revision)) this.#onNew(change);
    }
  }
}

/** Checks that Raft's configuration matches the member list in the applied state. */
function requireOneConfiguration(name: string, { member }: Running): void {
  const { conf, commit } = member.raft.status();
  // Only compare when the member has applied all committed entries. After a snapshot arrives, Raft is ahead until the applied state has
  // been restored from it.
  if (member.applied !== commit || commit === 0) return;
  const voters = member.clusterView.members.voters();
  const isSame =
    voters.length === conf.voters.length && voters.every(({ raftId }) => conf.voters.includes(raftId));
  require(isSame, 'configuration', () =>
    `${name} counts ${conf.voters.join(' ')}, the members are ${voters.map(({ raftId }) => raftId).join(' ')}`);
}
