import { setTimeout as delay } from 'node:timers/promises';
import { saveFiles } from './claim-files.ts';
import { objectOf, toSave } from './core/objects.ts';
import { takeTurn } from './lock.ts';
import { FIRST_READY, requireSaveName, type Save } from './save-folder.ts';
import type { Site } from './site.ts';
import { StoreCopy } from './store-copy.ts';
import { StoreGateway } from './store-gateway.ts';

const NAMESPACES = '/registry/namespaces/';
/** The controller that installs them may be turned off. */
const GATEWAYS_MS = 15_000;
const POLL_MS = 50;

/** Saves the objects of one revision, the list of nodes, and then the files of claims. Of the members only the store has to run. */
export async function saveLab(site: Site, name: string, onWait?: () => void): Promise<Save> {
  requireSaveName(name);
  await using _turn = await takeTurn(site.saves.path, onWait);
  return await write(site, name, true);
}

/** Makes the save that `reset` takes without a name. A new lab has no claims, which spares the look at its nodes. */
export async function saveFirstReady(site: Site, hasGateways: boolean): Promise<void> {
  await using _turn = await takeTurn(site.saves.path);
  // After a failure there is no second try, which would save a lab that has been used.
  await site.saves.setFirstDue(false);
  if (hasGateways) await gatewaysInstalled(site);
  await write(site, FIRST_READY, false);
}

/** The kinds of the Gateway API come when the first node is Ready. Without them in the save, each reset would have them installed anew. */
async function gatewaysInstalled(site: Site): Promise<void> {
  using store = new StoreGateway(await site.access());
  await store.connect();
  const copy = new StoreCopy(store);
  for (const untilMs = performance.now() + GATEWAYS_MS; performance.now() < untilMs; await delay(POLL_MS)) {
    const system = objectOf((await copy.read(NAMESPACES)).get(`${NAMESPACES}kube-system`));
    if (system?.metadata.annotations?.['gateway.kubelab.dev/definitions-installed'] !== undefined) return;
  }
}

async function write(site: Site, name: string, mayHaveFiles: boolean): Promise<Save> {
  using store = new StoreGateway(await site.access());
  await store.connect();
  const copy = new StoreCopy(store);
  const objects = toSave(await copy.read());
  const places = mayHaveFiles ? await site.places() : [];
  const facts = { name, objects, revision: copy.revision, nodes: await site.nodes() };
  return await site.saves.write(facts, (folder) => saveFiles(places, folder));
}
