import type { PlantedBug } from './planted.ts';

const CLUSTER_VIEW = 'etcd-lite/src/shell/membership/cluster-view.ts';
const WRITE = 'etcd-lite/src/core/write.ts';

/** Typical mistakes with membership changes and with complex requests. */
export const MEMBER_BUGS: readonly PlantedBug[] = [
  {
    name: "a learner's entries count towards the quorum",
    seed: 64,
    file: 'raft-consensus/src/leader.ts',
    from: '(id) => leading.progress.get(id)?.match ?? 0);',
    to: '(id) => Math.max(...[id, ...core.conf.learners].map((each) => leading.progress.get(each)?.match ?? 0)));',
  },
  {
    name: 'a removed member stays a voter',
    file: 'raft-consensus/src/conf-change.ts',
    from: 'voters.delete(step.node);',
    to: "if (step.type !== 'remove') voters.delete(step.node);",
  },
  {
    name: 'a membership change takes effect as soon as it is proposed',
    file: 'raft-consensus/src/raft.ts',
    from: "return propose(this.#core, 'conf-change', encodeConfChange(change));",
    to: "const outcome = propose(this.#core, 'conf-change', encodeConfChange(change)); if (outcome === 'accepted') this.#core.conf = nextConf(this.#core.conf, change); return outcome;",
  },
  {
    name: 'a member that has moved is contacted at its old address',
    seed: 26,
    file: 'etcd-lite/src/shell/member.ts',
    from: 'if (request.memberUpdate !== null) this.clusterView.changed();',
    to: '',
  },
  {
    name: 'a member that lost its data gets its old id back',
    file: 'etcd-lite/src/shell/membership/join-requests.ts',
    from: 'const isNew = this.#hasNeverVoted(member);',
    to: 'const isNew = true;',
  },
  {
    name: 'a write torn within the header of a record counts as damage',
    file: 'etcd-lite/src/wal/frame.ts',
    from: "if (isHeaderSplit(file, offset)) return { type: 'torn' };",
    to: '',
  },
  {
    name: 'a checkpoint omits the removed members',
    file: 'etcd-lite/src/checkpoint/checkpoint-state.ts',
    from: 'removedMembers: state.members.removed,',
    to: 'removedMembers: [],',
  },
  {
    name: 'a checkpoint omits the NOSPACE alarm',
    seed: 7,
    file: 'etcd-lite/src/checkpoint/checkpoint-state.ts',
    from: 'alarms: [...state.alarms.values()],',
    to: 'alarms: [],',
  },
  {
    name: 'a full store keeps accepting puts',
    seed: 16,
    file: 'etcd-lite/src/core/state-machine.ts',
    from: "if (needsSpace(request)) throw new EtcdError('noSpace');",
    to: '',
  },
  {
    name: 'a late request is applied in a later term',
    seed: 21,
    file: 'etcd-lite/src/core/state-machine.ts',
    from: 'if (request.term !== term) return undefined;',
    to: '',
  },
  {
    name: 'a transaction is not checked before it writes',
    file: WRITE,
    from: 'checkPlan(plan, writes, lessor);\n  const response',
    to: 'const response',
  },
  {
    name: "a nested transaction's comparisons see earlier writes",
    seed: 80,
    file: WRITE,
    from: 'responseTxn: run(nested, writes, lessor)',
    to: 'responseTxn: run(planTxn(writes, op.requestTxn), writes, lessor)',
  },
  {
    name: 'a put that keeps its lease loses it',
    seed: 7,
    file: WRITE,
    from: 'request.ignoreLease && previous !== undefined ? previous.lease : request.lease',
    to: 'request.lease',
  },
  {
    name: 'an expired lease deletes only one of its keys',
    file: 'etcd-lite/src/core/state-machine.ts',
    from: 'of lessor.revoke(request.leaseRevoke.ID)) {',
    to: 'of lessor.revoke(request.leaseRevoke.ID).slice(0, 1)) {',
  },
  {
    name: 'the first event of a watch response fragment is lost',
    file: 'etcd-lite/src/services/watch.ts',
    from: 'pieces.push([]);\n      bytes = 0;',
    to: 'pieces.push([]);\n      bytes = 0;\n      continue;',
  },
  {
    name: 'the last fragment of a watch response is not marked as the last',
    file: 'etcd-lite/src/services/watch.ts',
    from: 'i < pieces.length - 1',
    to: 'i < pieces.length',
  },
];

/**
 * Bugs that only a specific test scenario triggers reliably. `title` identifies that scenario in
 * `transfer.test.ts`.
 */
export const SCENARIO_BUGS: readonly (PlantedBug & { readonly title: string })[] = [
  {
    name: 'a member cannot respond to a leader that was added after its last applied entry',
    file: CLUSTER_VIEW,
    from: 'this.#met.set(raftId, urls);',
    to: '',
    title: 'never heard of',
  },
  {
    name: 'writes that arrive during a leadership transfer hang if the transfer fails',
    file: 'etcd-lite/src/shell/replication/handover.ts',
    from: 'onOver();',
    to: '',
    title: 'delays a write by only two election timeouts',
  },
  {
    name: 'a membership change that finishes early crashes the process',
    file: 'etcd-lite/src/shell/membership/member-changes.ts',
    from: "applied.promise.catch(harmless('the promise is awaited below'));",
    to: '',
    title: 'delays a membership change',
  },
];
