import { setTimeout as delay } from 'node:timers/promises';
import type { KubeObject } from '@kubelab/api';
import { isNodeReady } from '@kubelab/api/conditions';
import { harmless } from '@kubelab/component-base/errors';
import { marksPatch } from '../core/node-marks.ts';
import { copyData, requireCopyable } from './copy-data.ts';
import { type DeclaredPath, declaredPaths, isDataPath } from './core/data-folders.ts';
import {
  EVENTS,
  LEASES,
  nodeOf,
  NODES,
  objectOf,
  type Objects,
  type Stored,
  toSave,
  under,
  VOLUMES,
} from './core/objects.ts';
import { dataObjects, mayNameData } from './core/volume-users.ts';
import { takeTurn } from '../lock.ts';
import { FIRST_READY, requireSaveName, type Save, type SaveContents } from './save-folder.ts';
import type { Site } from './site.ts';
import { StoreCopy } from './store-copy.ts';
import { type GatewayAccess, StoreGateway } from './store-gateway.ts';
import type { Place } from '../drivers/volume-archive.ts';

const NAMESPACES = '/registry/namespaces/';
/**
 * How long to wait for the Gateway API CRDs to be installed. They may never appear, because the controller
 * that installs them can be disabled.
 */
const GATEWAYS_MS = 15_000;
/** A new lab has settled when nothing has changed for this long. */
const QUIET = { share: 1 / 30, minMs: 50, maxMs: 1000 };
/** A lab whose first `up` was interrupted may have workloads that never settle. */
const SETTLE_MS = 5000;
const POLL_MS = 50;
const NODES_POLL_MS = 250;
const RETRY_MS = 1000;

export interface SaveOptions {
  readonly onWait?: () => void;
  /** If true, the save leaves out the volumes that cannot be copied, instead of failing. */
  readonly isPartial?: boolean | undefined;
}

/**
 * Saves the API objects as of a single etcd revision and the list of nodes, and then saves the volume data.
 * Only etcd has to be running.
 */
export async function saveLab(
  site: Site,
  name: string,
  { onWait, isPartial = false }: SaveOptions = {},
): Promise<Save> {
  requireSaveName(name);
  await using _turn = await takeTurn(site.saves.path, onWait);
  const [state, places] = await Promise.all([readState(site), site.places()]);
  if (!isPartial) requireCopyable(places, dataObjects(state.objects), 'kubelab save');
  return await writeState(site, { ...state, name }, places);
}

/** Creates the save that `reset` uses by default. */
export async function saveFirstReady(site: Site, hasGateways: boolean): Promise<void> {
  await using _turn = await takeTurn(site.saves.path);
  // A failed save is not retried, because the user goes on to change the lab. If the process is killed, the
  // next `kubelab up` creates the save.
  await using _due = { [Symbol.asyncDispose]: () => site.saves.setFirstDue(false) };
  using store = new StoreGateway(await site.access());
  await store.connect();
  const copy = new StoreCopy(store);
  if (hasGateways) await gatewaysInstalled(copy);
  const state = { objects: await settledObjects(copy), revision: copy.revision, nodes: await site.nodes() };

  // Skip the slow search for data on the nodes, unless an object names some. Even a new lab can have such
  // objects, if its first `kubelab up` was interrupted.
  const hasData =
    under(VOLUMES, state.objects).length +
      declaredPaths(dataObjects(state.objects)).filter(({ path }) => isDataPath(path)).length >
    0;
  const places = hasData ? await site.places() : [];
  await writeState(site, { ...state, name: FIRST_READY }, places);
}

/** Waits for the Gateway API CRDs. If the save lacked them, every reset would reinstall them. */
async function gatewaysInstalled(copy: StoreCopy): Promise<void> {
  for (const untilMs = performance.now() + GATEWAYS_MS; performance.now() < untilMs; await delay(POLL_MS)) {
    const system = objectOf((await copy.read(NAMESPACES)).get(`${NAMESPACES}kube-system`));
    if (system?.metadata.annotations?.['gateway.kubelab.dev/definitions-installed'] !== undefined) return;
  }
}

/**
 * Reads the objects once the controllers have stopped changing them. Otherwise the first reset would
 * have to undo the writes that followed the save.
 */
async function settledObjects(copy: StoreCopy): Promise<Objects> {
  // A slow startup indicates a slow machine, which needs a longer quiet period.
  const quietMs = Math.min(Math.max(QUIET.minMs, performance.now() * QUIET.share), QUIET.maxMs);
  const untilMs = performance.now() + SETTLE_MS;

  await copy.read();
  for (;;) {
    const { revision } = copy;
    await delay(quietMs);
    const objects = toSave(await copy.read());
    const isChanged = ([key, stored]: [string, Stored]) =>
      (stored.revision ?? 0) > revision && !key.startsWith(EVENTS) && !key.startsWith(LEASES);
    if (![...objects].some(isChanged) || performance.now() > untilMs) return objects;
  }
}

export async function readState(site: Site): Promise<Omit<SaveContents, 'name'>> {
  using store = new StoreGateway(await site.access());
  await store.connect();
  const copy = new StoreCopy(store);
  const objects = toSave(await copy.read());
  return { objects, revision: copy.revision, nodes: await site.nodes() };
}

/** Reads the objects that can name a lab's data. */
export async function readDataObjects(access: GatewayAccess): Promise<KubeObject[]> {
  using store = new StoreGateway(access);
  await store.connect();
  return dataObjects(await new StoreCopy(store, mayNameData).read());
}

/** `others` are saved too, although the objects may not name them. */
export async function writeState(
  site: Site,
  contents: SaveContents,
  places: readonly Place[],
  others: readonly DeclaredPath[] = [],
): Promise<Save> {
  const configurations = await site.configurations?.();
  const cnis = await site.cnis?.();
  const ofNodes = { ...(configurations && { configurations }), ...(cnis && { cnis }) };
  return site.saves.write({ ...contents, ...ofNodes }, (folder) =>
    copyData(places, dataObjects(contents.objects), folder, others),
  );
}

/**
 * Creates the first save as soon as all nodes are Ready and have their labels. Used for labs that were not
 * started by `kubelab up`. `open` is called again for the save, because the lab may have been incomplete.
 */
export async function saveWhenReady(open: () => Promise<Site>, signal: AbortSignal): Promise<void> {
  const areReady = async () => nodesReady(await open(), signal);
  while (!(await areReady().catch(harmless('etcd may start later, so this is retried'))))
    await delay(RETRY_MS, undefined, { signal });

  const site = await open();
  if (site.saves.isFirstDue) await saveFirstReady(site, true);
}

async function nodesReady(site: Site, signal: AbortSignal): Promise<true> {
  using store = new StoreGateway(await site.access());
  const copy = new StoreCopy(store);
  const isDone = (node: ReturnType<typeof nodeOf>) =>
    node !== undefined && isNodeReady(node) && marksPatch(node, {}) === undefined;
  for (const names = Object.keys(await site.nodes()); ; await delay(NODES_POLL_MS, undefined, { signal })) {
    const nodes = await copy.read(NODES);
    if (names.every((name) => isDone(nodeOf(nodes.get(NODES + name))))) return true;
  }
}
