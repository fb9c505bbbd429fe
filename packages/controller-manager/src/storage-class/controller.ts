/**
 * Storage class installer — creates the classes `standard` and `shared` in a new cluster. This is done once,
 * so that they are not restored after a user has deleted them.
 * Reads: namespaces (cache).
 * Writes: storageclasses, an annotation on kube-system that records the installation.
 * Invariants
 *   SC-1  the classes are created only once in each cluster
 */
import { Namespace, StorageClass } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { classesFor } from '../persistent-volume/provisioner.ts';
import { refOf } from '../shared/objects.ts';
import { ifFree } from '../shared/writes.ts';

const SYSTEM = 'kube-system';
const INSTALLED = 'storage.kubelab.dev/classes-installed';

export function storageClassInstaller(
  { client, informers }: ControllerDeps,
  hasDefault = true,
  provisioner?: string,
): ControllerSpec {
  const namespaces = informers.of(Namespace);
  return {
    name: 'storage-class-installer',
    workers: 1,
    watch(enqueue) {
      namespaces.addHandler({ onAdd: ({ metadata: { name } }) => name === SYSTEM && enqueue(name) });
    },
    async reconcile(name) {
      const system = namespaces.get(name);
      if (system === undefined || system.metadata.annotations?.[INSTALLED] !== undefined) return done;
      for (const each of classesFor(provisioner)) {
        const metadata = hasDefault ? each.metadata : { ...each.metadata, annotations: {} };
        await ifFree(() => client.create(StorageClass, { ...each, metadata }));
      }
      const patch = { metadata: { annotations: { [INSTALLED]: 'true' } } }; // SC-1
      await client.patch(Namespace, refOf(system), patch, { type: 'merge' });
      return done;
    },
  };
}
