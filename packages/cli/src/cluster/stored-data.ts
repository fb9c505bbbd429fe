/** Lists the data that would be lost with a node or a lab, for `remove` and `down`. */
import { setTimeout as delay } from 'node:timers/promises';
import { CronJob, Deployment, type KubeObject, PersistentVolume, Pod, StatefulSet } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { harmless } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { readApiText } from '@kubelab/lab/api';
import { declaredPaths, listData, type StoredData, userFoldersOf } from '@kubelab/lab/saves';
import { claimNameOf } from './local-claims.ts';

/** This timeout is short, because a paused API server never responds, and the wait delays `kubelab down`. */
const ANSWER_MS = 1500;

/** Returns the data on each node and in the shared folder, and the user's files on the node `removed`. */
export async function storedData(lab: OpenLab, client: KubeClient, removed: string): Promise<StoredData[]> {
  const lists = [PersistentVolume, Pod, Deployment, StatefulSet, CronJob].map(async (kind) =>
    (await client.list(kind as typeof Pod)).items.map((item): KubeObject => ({ ...item, kind: kind.kind })),
  );
  const objects = (await Promise.all(lists)).flat();
  return listData(await lab.driver.volumePlaces(lab), [...declaredPaths(objects), ...userFoldersOf(removed)]);
}

/** Names all of a lab's data, such as `default/db` or `node-1:/data`. The lab need not be running. */
export async function namesOfData(lab: OpenLab): Promise<string[]> {
  const volumes =
    (await listVolumes(lab).catch(harmless('the files decide, and this only names them'))) ?? [];
  const stored = await listData(await lab.driver.volumePlaces(lab), declaredPaths(volumes));

  const nameOf = (handle: string) => {
    const volume = volumes.find(({ spec }) => spec?.csi?.volumeHandle === handle);
    return volume === undefined ? `volume ${handle}` : claimNameOf(volume);
  };
  return stored
    .flatMap(({ place, handles, paths }) => [
      ...handles.map(nameOf),
      ...paths.map((path) => `${place}:${path}`),
    ])
    .toSorted();
}

async function listVolumes(lab: OpenLab): Promise<PersistentVolume[]> {
  const timeUp = delay(ANSWER_MS, '{"items":[]}', { ref: false });
  // The typed client retries refused connections, which would delay the removal of a stopped lab.
  const list = await Promise.race([readApiText(lab, '/api/v1/persistentvolumes'), timeUp]);
  const { items } = JSON.parse(list) as { items: PersistentVolume[] };
  return items.map((item) => ({ ...item, kind: 'PersistentVolume' }));
}
