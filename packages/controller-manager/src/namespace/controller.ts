/**
 * Namespace controller — deletes the content of a namespace that is being deleted, and then the namespace
 * itself.
 * Reads: namespaces, pods (cache), discovery, whatever the namespace holds (live).
 * Writes: deletions, namespaces/finalize and /status.
 * Invariants
 *   NS-1  the finalizer `kubernetes` is removed only after no objects of any resource type were found
 *   NS-2  if a resource cannot be checked (its group fails discovery), the namespace stays
 *   NS-3  other objects are deleted only after all pods are gone
 */
import { isTerminating, Namespace, Pod, qualifiedResource, semanticEqual } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { assert, rfc3339 } from '@kubelab/component-base';
import { type Discovery, discover, type ServedType } from '../shared/discovery.ts';
import type { Cached } from '../shared/objects.ts';
import { enqueueSelf } from '../shared/watching.ts';
import { deleteContent } from './content.ts';
import { deletionStatus, isEmptied } from './plan.ts';

const FINALIZER = 'kubernetes';
const DISCOVERY_MAX_AGE_MS = 30_000;
/**
 * How often to check again while a terminating namespace still contains objects. The deletion of a pod
 * triggers a check without waiting for this interval.
 */
const REMAINING_RETRY_MS = 1_000;
const POD_GONE_DELAY_MS = 50;

export function namespaceController({ client, informers, clock }: ControllerDeps): ControllerSpec {
  const namespaces = informers.of(Namespace);
  const pods = informers.of(Pod);
  /**
   * The cached discovery result. `terminating` holds the uids of the namespaces that were already terminating
   * when discovery began.
   */
  let known:
    | { readonly discovery: Discovery; readonly atMs: number; readonly terminating: ReadonlySet<string> }
    | undefined;

  return {
    name: 'namespace',
    workers: 3,
    watch(enqueue) {
      enqueueSelf(namespaces, enqueue);
      pods.addHandler({
        onDelete: ({ metadata: { namespace = '' } }) => {
          if (namespaces.get(namespace)?.metadata.deletionTimestamp !== undefined)
            enqueue(namespace, POD_GONE_DELAY_MS);
        },
      });
    },
    async reconcile(name, { log }) {
      const namespace = namespaces.get(name);
      if (namespace === undefined || !isTerminating(namespace)) return done;
      if (!(namespace.spec.finalizers ?? []).includes(FINALIZER)) return done;

      const report = await deleteContent(client, name, await discoveryFor(namespace));
      if (await mayHaveMoved(namespace, report.notServed)) return { requeueAfterMs: REMAINING_RETRY_MS };
      if (isEmptied(report)) {
        await finalize(namespace);
        return done;
      }
      log.info('waiting for namespace content to be deleted', {
        remaining: report.remaining.map(({ resource }) => resource),
      });
      const status = deletionStatus(namespace, report, rfc3339(clock.now()));
      if (!semanticEqual(namespace.status, status))
        await client.updateStatus(Namespace, { ...namespace, status });
      return { requeueAfterMs: REMAINING_RETRY_MS };
    },
  };

  /**
   * Returns a discovery result obtained after the namespace started terminating, because an older result may
   * lack kinds that the namespace contains (NS-1).
   */
  async function discoveryFor({ metadata }: Cached<Namespace>): Promise<Discovery> {
    const nowMs = clock.monotonic();
    const isFresh =
      known?.terminating.has(metadata.uid) === true && nowMs - known.atMs < DISCOVERY_MAX_AGE_MS;
    if (known === undefined || !isFresh || known.discovery.failures.length > 0) {
      const terminating = new Set(
        namespaces
          .list()
          .filter(isTerminating)
          .map((each) => each.metadata.uid),
      );
      known = { discovery: await discover(client), atMs: nowMs, terminating };
    }
    return known.discovery;
  }

  /**
   * `missing` lists resources that are no longer served under the API version that was discovered for them.
   * Repeats discovery to check whether any of them may still have objects under another version (NS-1).
   */
  async function mayHaveMoved(
    namespace: Cached<Namespace>,
    missing: readonly ServedType[] = [],
  ): Promise<boolean> {
    if (missing.length === 0) return false;
    known = undefined;
    const { resources, failures } = await discoveryFor(namespace);
    const versions = new Map(resources.map((type) => [qualifiedResource(type), type.version]));
    return missing.some((type) => {
      const version = versions.get(qualifiedResource(type));
      return version === undefined
        ? failures.some(({ groupVersion }) => groupVersion.startsWith(`${type.group}/`))
        : version !== type.version;
    });
  }

  async function finalize(namespace: Cached<Namespace>): Promise<void> {
    assert(isTerminating(namespace), 'NS-1');
    const finalizers = (namespace.spec.finalizers ?? []).filter((finalizer) => finalizer !== FINALIZER);
    const finalized = { ...namespace, spec: { ...namespace.spec, finalizers } };
    await client.update(Namespace, finalized, { subresource: 'finalize' });
  }
}
