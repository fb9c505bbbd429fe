/**
 * The guards against races in the controllers and the scheduler: explicit preconditions, and code whose
 * comment names a stale cache, another writer, a reused name or an unknown result. Each edit disables one
 * while `BUG` is true.
 */

/**
 * Replacements by file and by name. In `to`, `$&` stands for `from`, and the code must behave as before while
 * `BUG` is false. `seed` is a seed that finds the bug, and is tried first.
 */
export type Edits = Record<string, Record<string, readonly [from: string, to: string, seed?: number]>>;

const NO_UID = '{ preconditions: BUG ? {} : { uid: pod.metadata.uid } }';
const WITH_UID = '{ preconditions: { uid: pod.metadata.uid } }';
const NO_VERSION = '{ uid, resourceVersion: BUG ? undefined : resourceVersion, annotations }';

export const CONTROLLER_GUARDS: Edits = {
  'member.ts': { 'manager-exits': ["fatal('leader election lost')", 'BUG || $&', 69] },
  'shared/claim.ts': { 'adopter-is-alive': ['await assertOwnerLives(owner)', 'BUG || $&', 12] },
  'shared/writes.ts': {
    'patch-version': ['{ uid, resourceVersion, ...', '{ uid, ...(!BUG && { resourceVersion }), ...', 21],
    'delete-version': [
      'preconditions = { uid, resourceVersion }',
      'preconditions = BUG ? { uid } : { uid, resourceVersion }',
      36,
    ],
  },
  'shared/owned-pods.ts': {
    'deletions-expected': ['this.#expectations.expectDeletions(', 'if (!BUG) $&', 3],
    'expectations-expire': [
      '(ms) => ms !== undefined',
      '(ms, at) => ms !== undefined && !(at === delaysMs.length && BUG)',
      18,
    ],
    'orphan-deletion-seen': [
      'if (owner === undefined) return undefined;',
      '$& if (!controllerOf(arguments[0]) && BUG) return undefined;',
      15,
    ],
    'owned-pod-uid': [WITH_UID, NO_UID, 15],
  },
  'shared/pod-condition.ts': {
    'condition-uid': [
      'metadata: { uid: pod.metadata.uid }',
      'metadata: BUG ? {} : { uid: pod.metadata.uid }',
      66,
    ],
    'evicted-pod-uid': [WITH_UID, NO_UID, 66],
  },
  'shared/history.ts': {
    'revision-tie': ['found?.revision !== sorted.at(-2)?.revision', '($& || (found && BUG))', 6],
  },
  'replica-set/controller.ts': {
    'replicas-expected': ['mayWrite = !isResizing', 'mayWrite = (!isResizing || BUG)', 3],
    'expectations-first': ['if (mayWrite', '$& || (isResizing && ownedPods.areMet(set) && BUG)', 12],
  },
  'deployment/controller.ts': {
    'own-set-is-no-collision': ['hasTemplate(live, deployment.spec.template)', '$& && !BUG', 6],
  },
  'daemon-set/controller.ts': { 'daemons-expected': ['ownedPods.areMet(set)', '($& || BUG)', 3] },
  'stateful-set/controller.ts': {
    'member-uid': [WITH_UID, NO_UID, 15],
    'claims-owned-first': ['await ownClaims(set, members)', 'if (plan.remove.length === 0 || !BUG) $&', 57],
    'claim-is-leaving': ['if (leaving !== undefined', '$& && !BUG', 57],
    'claim-recreated': ['await createClaims(set, ordinal);\n    }', 'if (!BUG) $&', 54],
    'name-is-free': [
      'if (sets.get(key) !== undefined',
      '$& && (pod.metadata.ownerReferences?.[0]?.uid === sets.get(key).metadata.uid || !BUG)',
      15,
    ],
  },
  'job/controller.ts': {
    'job-pods-expected': ['ownedPods.areMet(job)', '$& || BUG', 3],
    'job-status-seen': ['=== job.metadata.resourceVersion', '$& && !BUG', 21],
    'counted-by-other-leader': ['leftovers.length > 0', '$& && !BUG', 24],
    'job-is-gone': ['live?.metadata.uid === ref.uid', '$& && !BUG', 27],
    'status-before-finalizer': [
      'await writeStatus(job,',
      'if (plan.release.length > 0 && BUG) await allOrThrow(plan.release.map(release)); $&',
      24,
    ],
    'surplus-released-first': ['if (!plan.isFailing', '$& && !(plan.remove.length > 0 && BUG)', 21],
  },
  'cron-job/controller.ts': {
    'schedule-recorded-first': ['if (wasUpToDate', '$& || (plan.forget.length > 0 && BUG)', 30],
  },
  'cron-job/plan.ts': {
    'job-named-by-time': [
      'name: jobName(cron, scheduledMs)',
      "[BUG ? 'generateName' : 'name']: jobName(cron, scheduledMs)",
      30,
    ],
    'due-job-is-running': ['=== jobName(cron, dueMs)', '$& && !BUG', 30],
  },
  'ttl-after-finished/controller.ts': {
    'ttl-is-current': [
      'const live =',
      "if (BUG) return client.delete(Job, refOf(job), { propagationPolicy: 'Foreground' }).then(() => done); $&",
      21,
    ],
  },
  'garbage-collector/controller.ts': {
    'owner-is-gone': [
      "if (absent.has(owner, namespace)) return 'absent';",
      "$& if (!graph.get(owner.uid) && BUG) return 'absent';",
      36,
    ],
    'owner-uid': ['found.metadata.uid !== owner.uid', '($& && !BUG)', 36],
    'dependent-uid': ['live?.metadata.uid === node.uid', '$& || (live && BUG)', 36],
    'listed-before-foreground': [
      ') return { requeueAfterMs: SYNC_RETRY_MS };\n    const waitingFor',
      ' && !BUG$&',
      39,
    ],
    'listed-before-orphaning': [
      ') return { requeueAfterMs: SYNC_RETRY_MS };\n    await allOrThrow',
      ' && !BUG$&',
      39,
    ],
    'unlisted-owner': ['return mayMissOwner', '$& && !BUG', 39],
  },
  'namespace/controller.ts': {
    'discovery-is-recent': ['known?.terminating.has(metadata.uid) === true', '($& || (known && BUG))', 42],
  },
  'namespace/content.ts': {
    'content-listed-again': [
      'const { items } = fresh',
      'if (fresh.length > 0 && BUG) return undefined; $&',
      42,
    ],
    'content-uid': ['{ uid: metadata.uid }', 'BUG ? {} : $&'],
  },
  'persistent-volume/controller.ts': {
    'volume-version': [
      '...volume.metadata, annotations: {',
      '...volume.metadata, ...(BUG && { resourceVersion: undefined }), annotations: {',
      51,
    ],
    'claim-is-gone': ['const live =', 'if (BUG) return undefined; $&', 54],
    'recycler-uid': ['{ uid: seen.metadata.uid }', 'BUG ? {} : $&'],
  },
  'volume-protection/controller.ts': {
    'claim-is-unused': ['!used.has(claim.metadata.name)', '($& || BUG)', 57],
  },
  'node-lifecycle/controller.ts': {
    'lease-is-old': ['items[0].spec.renewTime !== cachedRenewTime', '$& && !BUG', 60],
  },
  'node-lifecycle/heartbeats.ts': { 'own-outage': ['gapMs <= this.contactGapMs', '$& || BUG', 60] },
  'taint-eviction/controller.ts': {
    'countdown-uid': ['countdown?.uid !== uid', '$& && !(countdown && BUG)'],
  },
  'pod-gc/controller.ts': {
    'node-is-gone': ['(await isGone(name))', '(BUG || $&)', 63],
    'collected-pod-uid': ['{ uid: pod.metadata.uid }', 'BUG ? {} : $&', 63],
  },
  'node-ipam/controller.ts': {
    'cidr-reserved': ['justAssigned.set(name, podCIDRs)', 'BUG || $&', 1],
    'cidr-node-uid': ['{ uid: node.metadata.uid }', 'BUG ? {} : $&', 63],
  },
  'disruption/plan.ts': {
    'evicted-is-unhealthy': ['disruptedPods[pod.metadata.name] === undefined', '($& || BUG)', 9],
  },
  'endpoint-slice/controller.ts': {
    'slice-named-by-number': ['name,\n          generateName', 'name: BUG ? undefined : $&', 6],
  },
  'endpoints/controller.ts': {
    'own-endpoints-seen': [
      'enqueueSelf(endpoints, enqueue)',
      'enqueueSelf(endpoints, (key) => BUG || enqueue(key))',
      6,
    ],
  },
  'resource-quota/controller.ts': {
    'quota-version': [
      '{ ...quota, status }',
      '{ ...quota, status, ...(BUG && { metadata: { namespace, name } }) }',
      48,
    ],
    'quota-counted-twice': ['!semanticEqual(quota.status?.hard ?? {}, hard)', '$& && !BUG', 45],
  },
  'optional/csi/attach-detach/controller.ts': {
    'claims-are-known': ['< claimNamesOf(pod).length', '$& && !BUG'],
  },
  'optional/devices/resource-claim/pod-claims.ts': {
    'device-claim-created': ['unseen.set(objectKey(claim), claim)', 'BUG || $&'],
  },
  'optional/devices/resource-claim/unused-claims.ts': {
    'device-claim-uid': ['{ uid: claim.metadata.uid }', 'BUG ? {} : $&'],
    'consumer-is-gone': ['seen?.metadata.uid === uid', '$& || BUG'],
  },
};

export const SCHEDULER_GUARDS: Edits = {
  'member.ts': { 'scheduler-exits': ["fatal('leaderelection lost')", 'BUG || $&', 69] },
  'attempt/binding.ts': { 'pod-assumed': ['state.cache.assume(info, node.name)', 'BUG || $&', 72] },
  'attempt/failure.ts': {
    'retry-only-if-waiting': ['if (isWaiting', 'if ((isWaiting || BUG)', 75],
    'room-nominated': ['state.nominator.nominate(info, nodeName)', 'BUG || $&'],
  },
  'attempt/extenders.ts': {
    'events-during-extenders': ['state.changeCount !== changesBefore', '$& && !BUG'],
    'fit-after-extenders': ['throw new Error(`node ${node.name} changed', 'if (!BUG) $&'],
  },
  'core/cache.ts': {
    'forget-only-assumed': [
      'placed?.isAssumed === true && placed.info.pod.metadata.uid === uid',
      '($&) || (placed && BUG)',
      75,
    ],
  },
  'core/assumed-writes.ts': { 'volume-assumed': ['this.#written.set(cached, changed)', 'BUG || $&', 54] },
  'shell/events.ts': {
    'assumed-not-queued': ['cache.isAssumed(key)', '$& && !BUG', 75],
    'bound-elsewhere': ['left(before)', 'BUG || $&', 75],
  },
  'shell/bind.ts': {
    'binding-uid': [
      '{ name, namespace, uid }, target',
      '{ name, namespace, uid: BUG ? undefined : uid }, target',
      75,
    ],
    'binding-looked-up': ['!(await isBoundTo(client, clock, pod, nodeName))', 'BUG || $&', 72],
  },
  'shell/bind-volumes.ts': {
    'volume-chosen-again': ['why !== undefined', '$& && !BUG'],
    'reservation-version': ['{ uid, resourceVersion, annotations }, spec', `${NO_VERSION}, spec`, 51],
    'selection-version': ['{ uid, resourceVersion, annotations } }', `${NO_VERSION} }`, 51],
    'claim-uid': ['claim?.metadata.uid !== uid', '$& && !(claim && BUG)', 54],
    'reservation-kept': ['?.spec?.claimRef?.uid !== uid', '$& && !BUG', 54],
  },
  'shell/pod-status.ts': { 'pod-status-uid': ['metadata: { uid }', 'metadata: BUG ? {} : { uid }', 75] },
  'shell/preempt.ts': { 'victim-uid': ['preconditions: { uid }', 'preconditions: BUG ? {} : { uid }', 78] },
  'optional/devices/ledger.ts': {
    'devices-promised': ['this.#promised.set(metadata.uid, allocation)', 'BUG || $&'],
  },
  'optional/devices/claim-cache.ts': {
    'device-claim-written': ['this.#written.set(key, claim)', 'BUG || $&'],
  },
  'optional/devices/claim-writer.ts': {
    'unreserved-claim-uid': ['metadata: { uid }', 'metadata: BUG ? {} : { uid }'],
  },
};
