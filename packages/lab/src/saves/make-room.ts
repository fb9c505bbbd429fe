/**
 * Frees a full disk for a reset, which has to write to etcd before it can end the pods that fill the disk.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { harmless } from '@kubelab/component-base/errors';
import type { OpenLab } from '../drivers/driver.ts';
import { freePods, isDeletable, podsOn } from '../full-disk/free-pods.ts';
import { nodeFilesOf } from '../full-disk/node-script.ts';
import { type DiskUser, diskUsers, findFullDisk, FREE_BYTES_MIN } from '../full-disk/usage.ts';
import { type Objects, podOf, PODS } from './core/objects.ts';
import { labSite } from './lab-site.ts';
import { StoreGateway } from './store-gateway.ts';

/** If the disk lacks inodes, a pod with this many files counts as large. */
const FILES_MIN = 1000;
const ETCD_MS = 10_000;
const POLL_MS = 100;

/** Pods that this has stopped continue when it is disposed, in case the reset fails or is canceled. */
export class Room implements AsyncDisposable {
  readonly #lab: OpenLab;
  readonly #tell: (line: string) => void;
  readonly #stopped = new AsyncDisposableStack();
  #hasLargeUsers = false;

  constructor(lab: OpenLab, tell: (line: string) => void) {
    this.#lab = lab;
    this.#tell = tell;
  }

  /**
   * Frees the large pods that the save does not have. The reset deletes their files anyway, and no save keeps
   * such files, so this can come before the save for an undo, which needs the space.
   */
  async freeLaterPods(saved: Objects): Promise<void> {
    const users = await this.#largeUsers();
    this.#hasLargeUsers = users.length > 0;
    if (!this.#hasLargeUsers) return;

    for (const { node, pod } of new Map(users.map((user) => [user.pod?.uid, user])).values()) {
      if (node === undefined || pod === undefined || !isDeletable(pod)) continue;
      const name = `${pod.namespace}/${pod.name}`;
      if (podOf(saved.get(PODS + name))?.metadata.uid === pod.uid) continue;

      this.#tell(`the disk is full, so the temporary files of pod ${name} are deleted first`);
      this.#stopped.use(await freePods(node, [pod.uid]));
    }
    await this.#awaitEtcd();
  }

  /**
   * If pods or volumes still fill the disk, frees all pods and calls `restoreData`. Returns true if it did:
   * all pods then have to be recreated.
   */
  async freeEverything(restoreData: () => Promise<void>): Promise<boolean> {
    if (!this.#hasLargeUsers || (await this.#largeUsers()).length === 0) return false;

    this.#tell('the disk is full, so the volumes are restored first, and all pods are recreated');
    await this.#freeAllPods();
    await restoreData();
    // The pods may still have the deleted files open.
    await this.#freeAllPods();
    await this.#awaitEtcd();
    return true;
  }

  /**
   * If the disk is full, returns the files of pods and volumes that are large enough to make a difference.
   */
  async #largeUsers(): Promise<DiskUser[]> {
    const disk = await findFullDisk(this.#lab);
    if (disk === undefined) return [];

    const amountMin = disk.unit === 'bytes' ? FREE_BYTES_MIN : FILES_MIN;
    const users = await diskUsers(this.#lab, disk);
    return users.filter(({ kind, node, amount }) => node && kind !== 'images' && amount >= amountMin);
  }

  async #freeAllPods(): Promise<void> {
    for (const node of await nodeFilesOf(this.#lab)) {
      const uids = (await podsOn(node)).map(({ uid }) => uid);
      this.#stopped.use(await freePods(node, uids));
    }
  }

  /**
   * etcd rejects writes until it has noticed that there is space. The reset deals with an etcd that never
   * does.
   */
  async #awaitEtcd(): Promise<void> {
    if ((await findFullDisk(this.#lab)) !== undefined) return;

    using store = new StoreGateway(await labSite(this.#lab).access());
    const isFull = async (url: string) => {
      const asked = store.askMember<{ errors?: string[] }>(url, 'maintenance/status', {});
      return (await asked.catch(harmless('the reset checks etcd next')))?.errors
        ?.join()
        .includes('no space left');
    };
    for (const untilMs = performance.now() + ETCD_MS; performance.now() < untilMs; await delay(POLL_MS))
      if (!(await Promise.all(store.urls.map(isFull))).includes(true)) return;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stopped.disposeAsync();
  }
}
