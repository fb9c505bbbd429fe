# Mutants that no user could notice, or only as a slightly different time or cost. `npm run mutate` counts them
# separately. Under each file, a key is a change as the command prints it, and the value is the reason.

packages/apiserver/src/objects/objects.ts:
  "return «cached?.revision === revision → false» ? cached : CacheEntry.fromS": The cached entry only saves decoding the same bytes again.
  "r (let attempt = 0; attempt «< → <=» UPDATE_ATTEMPTS_MAX; attemp": One more attempt.
  "e !== undefined && revision «> → >=» this.cache.revision)": Both branches return an entry with the same content.
  "if («amend === undefined || amend.length === 0 → false») return relatedKeys;": Empty lists of keys are the same as none.
  "ore.range({ key, countOnly: «true → false» });": Only avoids reading the value.
  "«isFresh = true → undefined»;": At most one more read from etcd.
  "const mustPause = attempt «>= → >» ATTEMPTS_WITHOUT_PAUSE;": The pauses begin one attempt later.
  "for (let attempt = «0 → 1»; attempt < UPDATE_ATTEMPTS_": One attempt fewer.
  "isFresh = «true → false»;": At most one more read from etcd.
  "if («cache !== undefined && revision > this.cache.revision → false»)": Only saves decoding the same bytes again when the watch event arrives.
  "if («resource.conversion === undefined → false») return current;": A shortcut. Without a conversion, the lines below return the same entry.

packages/apiserver/src/pipeline.ts:
  "('abort', complete, { once: «true → false» });": A signal aborts only once.

packages/apiserver/src/registry/create.ts:
  "if («namespace === '' → false») throw errors.badRequest('a": Routing rejects such a path earlier.
  "«delete metadata.resourceVersion → undefined»;": The stored form never has a resourceVersion.
  "if («allocator === undefined → false») return write(undefined);": A shortcut. Without an allocator, the lines below make the same call.
  "for (let attempt = «1 → 0»; ; attempt++) { (2)": One more attempt.

packages/client/src/controller/work-queue.ts:
  "undefined && delayed.dueMs «<= → <» dueMs) return;": Replacing a timer with an equal one changes nothing.
  "«this.#dirty.clear() → undefined»;": A queue that has shut down hands out no keys.

packages/controller-manager/src/deployment/rolling.ts:
  "if (room «<= → <» 0) return newReplicas;": With no room, both branches keep the size.
  "onst size = newSet.replicas «> → >=» wanted ? wanted : newSetRep": At the desired size, both branches keep it.
  "r((draft) => draft.replicas «> → >=» 0),": An empty ReplicaSet has no pods to remove.
  "if (removable «<= → <» 0) return;": A shortcut. With nothing to remove, the loops below change nothing.
  "if («removable <= 0 → false») return;": A shortcut. With nothing to remove, the loops below change nothing.
  "if («oldSets.length === 0 → false») return;": A shortcut. Without old ReplicaSets, the loops below do nothing.

packages/controller-manager/src/node-lifecycle/controller.ts:
  "ta.name, clock.monotonic(), «false → true»);": The first sighting of a node is never a heartbeat, whatever this argument says.
  "diness(node) || zoneOf(old) «!== → ===» zoneOf(node))": The controller's own update of the node's taints then causes the same check.
  "if (readiness(old) «!== → ===» readiness(node) || zoneOf(o": The controller's own update of the node's taints then causes the same check.
  ".monotonic(), isHeartbeat)) «enqueue(name) → undefined»;": Until its first heartbeat, a node is checked four times per grace period anyway.
  "beats.msSinceContact(nowMs) «> → >=» checkIntervalMs)) {": At most one more read of the Lease.
  "«nowMs = clock.monotonic() → undefined»;": The decision moves to the next check.
  "const nextMs = graceLeftMs «> → >=» 0 ? msUntilNextCheck(graceL": A difference of one millisecond.
  "{ requeueAfterMs: Math.max(«1 → 0», Math.min(nextMs, waitMs ??": A difference of one millisecond.
  "ilent && remainingGraceMs > «0 → 1») return { decision: 'hold',": A difference of one millisecond.
  "if (tokenMs > «0 → 1») return { decision: 'hold',": A difference of one millisecond.
  "if («tokenMs > 0 → false») return { decision: 'hold',": A shortcut. Taking the token gives the same answer.
  "const waitMs = «zone === undefined → false» ? undefined : evictionRate.": A cached node always has a zone.
  "return «waitMs === undefined → false» ? { decision: 'hold' } : {": An undefined waitMs is the same as none.
  "return waitMs «=== → !==» undefined ? { decision: 'ho": An unhealthy zone has at least three failed nodes, and the others wait for the token.
  "odes.list().map((other) => («other.metadata.name === node.metadata.name → false» ? node : other));": A node that was just marked Unknown does not count as healthy in the cached version either.
  "if («states === lastZoneStates → false») return;": Only avoids checking the unhealthy nodes once more.
  "«lastZoneStates = states → undefined»;": Only avoids checking the unhealthy nodes once more.

packages/controller-manager/src/optional/adaptive-grace/adaptive-grace.ts:
  "NEGATIVE_INFINITY, pauseMs: «0 → 1» };": A value of one millisecond is far below every threshold.
  "return { lastPauseMs: «0 → 1», pauses: new RecentMaximum(": A value of one millisecond is far below every threshold.
  "wn.isKnownAlive ? pauseMs : «0 → 1»;": A value of one millisecond is far below every threshold.
  ".pauses.longestMs(nowMs) ?? «0 → 1», this.#commonPauseMs(nowMs)": A value of one millisecond is far below every threshold.
  "pace.lastPauseMs «<= → <» graceMs / 2 &&": A difference of one millisecond in a heuristic.
  ".#seen.msSinceOutage(nowMs) «>= → >» pauseMs) ||": A difference of one millisecond in a heuristic.
  "((pauseMs «> → >=» graceMs && this.#seen.msSin": A difference of one millisecond in a heuristic.
  "e).pauses.longestMs(nowMs)) «<= → <» this.#configuredMs,": A difference of one millisecond in a heuristic.
  "(nowMs - this.#median.atMs «> → >=» PACE_AGE_MAX_MS) {": A difference of one millisecond in a heuristic.

packages/controller-manager/src/optional/adaptive-grace/recent-values.ts:
  "#newest = { tookMs: «0 → 1», endMs: Number.NEGATIVE_INF": A value of one millisecond is far below every threshold.
  "#sinceMs = «0 → 1»;": A value of one millisecond is far below every threshold.
  "if (ageMs «< → <=» PACE_WINDOW_MS) return;": A difference of one millisecond in a heuristic.
  "this.#previousMs = ageMs «< → <=» 2 * PACE_WINDOW_MS ? this.#": A difference of one millisecond in a heuristic.
  "«this.#turn(nowMs) → undefined»;": Reading the maximum, which happens for every check of a node, starts the new window too.

packages/controller-manager/src/node-lifecycle/zones.ts:
  "tokenMs : (last?.nextMs ?? «0 → 1»);": A difference of one millisecond.

packages/controller-manager/src/pod-gc/controller.ts:
  "} }) => podsOn(name).length «> → >=» 0 && enqueue(SWEEP),": At most one more sweep.
  "return Math.max(«1 → 0», Math.min(Number.POSITIVE_I": The waits are positive.
  "...waits.filter((ms) => ms «> → >=» 0)));": At most one more sweep.
  "..waits.filter((ms) => ms > «0 → 1»)));": If exactly one millisecond is left, the next regular sweep collects the pod.

packages/controller-manager/src/replica-set/controller.ts:
  "turn restAfter(isResizing ? «0 → 1» : owned.length, ownedPods.n": One pod is far below the size at which a ReplicaSet pauses.
  "defined && plan.createCount «> → >=» 0) {": Validation requires a template, and creating no pods does nothing.
  "if (template !== undefined «&& → ||» plan.createCount > 0) {": Validation requires a template, and creating no pods does nothing.

packages/controller-manager/src/replica-set/plan.ts:
  "if (missing >= «0 → 1») return { createCount: Math": With no pods missing, both branches plan nothing.
  "if (missing «>= → >» 0) return { createCount: Ma": With no pods missing, both branches plan nothing.
  "wner.metadata.generation ?? «0 → 1»,": The API server always sets a generation.

packages/controller-manager/src/taint-eviction/controller.ts:
  "«countdowns.delete(key) → undefined»;": The countdown is also dropped when the pod is removed, and a terminating pod ignores it.
  "«countdowns.delete(key) → undefined»; (2)": The countdown is also dropped when the pod is removed, and a terminating pod ignores it.

packages/etcd-lite/src/core/auth/auth-store.ts:
  "«this.#merged.set(user.name, merged) → undefined»;": The cache only saves time.
  "«this.#checkRoot() → undefined»;": The method only has assertions.

packages/kube-proxy/src/core/nftables.ts:
  "if («cached?.settings === settings → false») return cached.rules;": The cache only saves time.
  "«rulesCache.set(port, { settings, rules }) → undefined»;": The cache only saves time.
  "rt.protocol}/${name}`.slice(«0 → 1», 180);": The name is still unique.
  "e(text).digest('hex').slice(«0 → 1», 10);": The name is still unique.

packages/kubelet/src/core/plan-pod.ts:
  "d, spec, record.exitCode ?? «0 → 1»)) return { ...waiting, hasF": An exited container always has an exit code.

packages/kubelet/src/node/node-lease.ts:
  "let slowestMs = «0 → 1»;": A value of one millisecond is far below the shortest timeout.

packages/kubelet/src/pods/pod-worker.ts:
  "t.length + plan.kill.length «> → >=» 0) await this.#carryOut(con": Carrying out an empty plan does nothing.
  "«this.#podState.snapshot = emptySnapshot → undefined»;": The removed containers are only listed until the pod's cleanup ends.
  "«this.#volumeRefresher.stop() → undefined»; (3)": The worker stops the refresher again when the pod is gone, and released volumes are not refreshed.

packages/kubelet/src/volumes/atomic-writer.ts:
  "chownSync(file, userId ?? -«1 → 0», groupId ?? -1);": The kubelet runs as root, which already owns the file.

packages/raft-consensus/src/core.ts:
  "electionElapsed = «0 → 1»;": A difference of one tick in a timer.
  "this.heartbeatElapsed = «0 → 1»;": A difference of one tick in a timer.

packages/raft-consensus/src/election.ts:
  "core.log.termAt(commit) ?? «0 → 1» });": The log always has the term of its commit index.
  "if (commit «> → >=» core.log.commit && core.log": Committing the same index again changes nothing.

packages/raft-consensus/src/leader-reads.ts:
  "ress.get(id)?.ackedRound ?? «0 → 1»)));": Every voter has a progress record.

packages/raft-consensus/src/leader.ts:
  "log.stable, log.lastIndex + «1 → 0», progressLimits(core));": The next line overwrites the value.
  ".progress.get(id)?.match ?? «0 → 1»);": Every voter has a progress record.
  "if (index «<= → <» log.commit || log.termAt(in": Committing the same index again changes nothing.
  "if (message.round «<= → <» progress.ackedRound) return": Recording the same round again changes nothing.
  "isAppendDue: «true → false»,": Appending the leader's first entry sets it again.
  "s(log.stable, log.lastIndex «+ → -» 1, progressLimits(core));": The next line overwrites the value.
  "if («progress.state === 'probe' → false») progress.becomeReplicate()": The last branch does the same, unless the member needs a snapshot, which it gets in either state.

packages/raft-consensus/src/progress.ts:
  "head > 64 && this.#head * 2 «> → >=» this.#queue.length) {": Only changes when an array is compacted.

packages/scheduler/src/core/select-node.ts:
  "defined && nominated.length «> → >=» 0) {": Checking a node with no added pods gives the same result.
  ") total += scores[index] ?? «0 → 1»;": Every node has a score.
  "if (nodeCount «< → <=» NODES_MIN || percentage >=": The formula gives all nodes at this boundary too.
  "t < NODES_MIN || percentage «>= → >» 100) return nodeCount;": The formula gives all nodes at this boundary too.
