import { setTimeout as delay } from 'node:timers/promises';
import { isNodeReady } from '@kubelab/api/conditions';
import { errorMessage } from '@kubelab/component-base';
import { readApiText } from '../api.ts';
import { listNames } from '../core/member-ranges.ts';
import { describeLab } from '../core/description.ts';
import type { MemberPlan } from '../core/plan.ts';
import { forgetDiscovery } from '../discovery-cache.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { nodeOf, NODES, type Objects } from './core/objects.ts';
import { dataObjects } from './core/volume-users.ts';
import { labSite } from './lab-site.ts';
import { Room } from './make-room.ts';
import { changedCnis, restoreCnis } from './node-cni.ts';
import { changedNodes, restoreConfigurations } from './node-configuration.ts';
import { findEtcdProblem, renewStore } from './renew-store.ts';
import { Reset, type ResetOptions, type ResetOutcome } from './reset.ts';
import { DataRestore } from './restore-data.ts';
import type { Save } from './save-folder.ts';
import {
  laterNodes,
  removedNodes,
  requireSavedNodes,
  restoreMarks,
  withoutLaterNodes,
  withPresentNodes,
  withRemovedNodes,
} from './saved-nodes.ts';
import type { Revived } from './site.ts';
import { StoreCopy } from './store-copy.ts';
import { StoreGateway, StoreRefusal } from './store-gateway.ts';
import { type UndoOptions, withUndo } from './undo.ts';

export interface ResetLabOptions extends Pick<ResetOptions, 'restartsPods' | 'waitMs'> {
  readonly tell: (line: string) => void;
  /** If absent, the current state is not saved first. */
  readonly undo?: UndoOptions | undefined;
  /** Adds to the saved objects. `live` has the values of the keys that `needs` selects, if etcd works. */
  readonly completion?: {
    needs(this: void, key: string): boolean;
    complete(saved: Objects, live: Objects): Promise<Objects>;
  };
  /** Called before these members are killed. The result is disposed after they have been started again. */
  readonly onHold?: (members: readonly MemberPlan[]) => Promise<Disposable | undefined>;
}

/**
 * Resets a lab to a save, whatever state the lab is in. Nothing is discarded until the save is validated, the
 * members are started, the volumes are unpacked and the current state is saved for an undo. On a full disk,
 * pods lose their temporary files earlier.
 */
export async function resetLab(
  opened: OpenLab,
  save: Save,
  { tell, undo, completion, onHold, ...options }: ResetLabOptions,
): Promise<ResetOutcome & { readonly undo: string | undefined }> {
  requireSavedNodes(opened, save);
  const site = labSite(opened);
  let saved = await site.saves.objectsOf(save);
  await using room = new Room(opened, tell);
  await room.freeLaterPods(saved);

  const sinceMs = Date.now();
  let lab = opened;
  // Nodes that were added after the save are about to be removed, so it does not matter whether they can
  // start.
  const later = laterNodes(lab, save);
  const revived: Revived[] = [...(await site.revive(later.map(({ name }) => name)))];
  if (revived.length > 0) tell(`started again: ${listNames(revived.map(({ name }) => name))}`);
  await using files = new DataRestore(save, site.saves.dataOf(save), dataObjects(saved));
  const members = lab.plan.members.filter((member) => !later.includes(member));
  const places = await labSite({ ...lab, plan: { ...lab.plan, members } }).places();
  const changed = await files.stage(places).catch((error: unknown) => {
    throw new Error(`cannot unpack the save, so nothing was reset: ${errorMessage(error)}`, { cause: error });
  });
  using store = new StoreGateway(await labSite(lab).access());
  let { restartsPods } = options;
  const cnis = await changedCnis({ ...lab, plan: { ...lab.plan, members } }, save.cnis, saved);
  const cniNodes = [...cnis.keys()].map(({ name }) => name);

  const renew = async (fault: string) => {
    tell(`rebuilding etcd from the save: ${fault}`);
    if (!(await renewStore(lab, store, { objects: saved, revision: save.revision }, fault)))
      restartsPods = true;
    revived.push(...(await labSite(lab).revive()));
  };
  const reconfigure = async (nodes: readonly MemberPlan[]) => {
    if (nodes.length === 0) return;
    const names = await restoreConfigurations(lab, nodes, save);
    if (names.length > 0) tell(`restored the configuration of ${listNames(names)}`);
    // Only wait for nodes that were Ready in the save, because a node may have been saved in a broken state.
    const wereReady = names.filter((name) => isNodeReady(nodeOf(saved.get(NODES + name))));
    revived.push(...wereReady.map((name) => ({ name, wasDown: false })));
  };
  const keepPresentNodes = async () => {
    if (!describeLab(lab.plan).managesMembers)
      saved = withPresentNodes(saved, await new StoreCopy(store).read(NODES));
  };
  const putBack = async () => {
    await keepPresentNodes();
    const removed = removedNodes(lab, save);
    if (removed.length > 0) {
      // The Node objects are restored first, so that the nodes get their former pod CIDRs.
      await store.write(removed.map((name) => ({ key: NODES + name, ...saved.get(NODES + name) })));
      lab = await withRemovedNodes(lab, save);
      revived.push(...(await labSite(lab).revive()));
      await reconfigure(await changedNodes(lab, save.configurations));
    }
    const reset = new Reset({
      ...options,
      site: labSite(lab, onHold),
      store,
      saved,
      files,
      revived,
      sinceMs,
      restartsPods,
      cni: {
        nodes: cniNodes,
        restore() {
          tell(`restarting ${listNames(cniNodes)}, because the CNI plugin has changed since the save`);
          return restoreCnis(lab, cnis);
        },
      },
    });
    const outcome = await reset.run();
    await reset.settled();
    return outcome;
  };

  // Check etcd now if no node's configuration was edited, or if the current state has to be saved for an
  // undo. Otherwise check it after the configuration is restored, because the edit may be the reason that
  // etcd is down.
  const edited = await changedNodes(lab, save.configurations);
  const checksNow = edited.length === 0 || undo !== undefined;
  let fault = checksNow ? await findEtcdProblem(lab, store) : undefined;
  if (completion !== undefined) {
    const live =
      checksNow && fault === undefined ? await new StoreCopy(store, completion.needs).read() : new Map();
    saved = await completion.complete(saved, live);
  }
  if (checksNow && fault === undefined) await keepPresentNodes();

  const dataCount = changed.volumes.length + changed.folders.length;
  const discarded = later.map(({ name }) => name);
  const changesMore =
    dataCount + later.length + removedNodes(lab, save).length + edited.length + cnis.size > 0;
  const target = { name: save.name, objects: saved, folders: save.folders, changesMore, discarded };
  return await withUndo(site, target, undo, async () => {
    if (await room.freeEverything(() => files.swap(changed))) {
      restartsPods = true;
      fault = await findEtcdProblem(lab, store);
    }

    lab = await withoutLaterNodes(lab, save);
    await reconfigure(edited);
    // If this lab does not support rebuilding etcd, allow the reset's full timeout for etcd to respond,
    // because its static pod may have to restart.
    const etcdMs = describeLab(lab.plan).canRebuildEtcd ? undefined : options.waitMs;
    if (edited.length > 0) fault = await findEtcdProblem(lab, store, etcdMs);
    if (fault !== undefined) await renew(fault);
    const outcome = await putBack().catch(async (error: unknown) => {
      // A nearly full etcd has no room for the reset's writes, so rebuild it and retry.
      if (!(error instanceof StoreRefusal && error.message.includes('space exceeded'))) throw error;
      await renew(error.message);
      return putBack();
    });
    await restoreMarks(lab, save);
    await apiAnswers(lab, options.waitMs);
    await forgetDiscovery(lab.plan, tell);
    return outcome;
  });
}

/**
 * Waits for a list request to succeed, which happens once the API server's cache contains the reset's writes.
 * After that, deleted webhooks are no longer called.
 */
async function apiAnswers(lab: OpenLab, waitMs: number): Promise<void> {
  for (const untilMs = performance.now() + waitMs; ; await delay(50)) {
    const failure = await readApiText(lab, '/api/v1/namespaces?limit=1').then(() => undefined, errorMessage);
    if (failure === undefined) return;
    if (performance.now() > untilMs)
      throw new Error(`the objects were restored, but the API is not responding: ${failure}`);
  }
}
