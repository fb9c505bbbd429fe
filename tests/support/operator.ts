/**
 * A typical operator written with the JavaScript client. For each Site (`example.com/v1`) it maintains a
 * ConfigMap with the site's text, reports its work in the status, and cleans up before a Site is deleted.
 * Several instances may run; a lease decides which one is active.
 *
 *   KUBECONFIG=… node tests/support/operator.ts IDENTITY
 */
import {
  CoordinationV1Api,
  CoreV1Api,
  CustomObjectsApi,
  KubeConfig,
  makeInformer,
  type KubernetesObject,
  type V1Lease,
  V1MicroTime,
} from '@kubernetes/client-node';

interface Site extends KubernetesObject {
  readonly spec?: { readonly text?: string };
  readonly status?: { readonly observedGeneration?: number };
}

const SITES = { group: 'example.com', version: 'v1', namespace: 'default', plural: 'sites' };
const FINALIZER = 'example.com/cleanup';
const LOCK = { name: 'site-operator', namespace: 'default' };
const LEASE_SECONDS = 3;
const RETRY_MS = 700;

const identity = process.argv[2] ?? 'operator';
const config = new KubeConfig();
config.loadFromDefault();
const core = config.makeApiClient(CoreV1Api);
const leases = config.makeApiClient(CoordinationV1Api);
const custom = config.makeApiClient(CustomObjectsApi);

const say = (text: string) => process.stdout.write(`${identity}: ${text}\n`);
const codeOf = (error: unknown) => (error as { code?: number }).code;

/** Tries to acquire or renew the Lease, and returns whether this instance holds it. */
async function lead(): Promise<boolean> {
  const now = new V1MicroTime();
  const spec = {
    holderIdentity: identity,
    leaseDurationSeconds: LEASE_SECONDS,
    renewTime: now,
    acquireTime: now,
  };
  try {
    const lease = await leases.readNamespacedLease(LOCK);
    if (lease.spec?.holderIdentity !== identity && !isOver(lease)) return false;
    // The update contains the Lease's resourceVersion, so if two instances compete, only one succeeds.
    await leases.replaceNamespacedLease({ ...LOCK, body: Object.assign(lease, { spec }) });
    return true;
  } catch (error) {
    if (codeOf(error) !== 404) return false;
    const body = { metadata: { name: LOCK.name }, spec };
    return leases.createNamespacedLease({ namespace: LOCK.namespace, body }).then(
      () => true,
      () => false,
    );
  }
}

function isOver({ spec }: V1Lease): boolean {
  // The field is declared as a Date, but the client returns timestamps with microseconds as strings.
  const renewedMs = new Date(spec?.renewTime ?? 0).getTime();
  return Date.now() - renewedMs > LEASE_SECONDS * 1000;
}

async function reconcile(site: Site): Promise<void> {
  const { name = '', generation, finalizers = [], deletionTimestamp } = site.metadata ?? {};
  const page = { name: `site-${name}`, namespace: SITES.namespace };
  const patch = (body: object) => custom.patchNamespacedCustomObject({ ...SITES, name, body: [body] });

  if (deletionTimestamp !== undefined) {
    if (!finalizers.includes(FINALIZER)) return;
    await core.deleteNamespacedConfigMap(page).catch((error: unknown) => {
      if (codeOf(error) !== 404) throw error;
    });
    await patch({ op: 'remove', path: `/metadata/finalizers/${finalizers.indexOf(FINALIZER)}` });
    say(`cleaned up after ${name}`);
    return;
  }
  if (!finalizers.includes(FINALIZER)) {
    await patch({ op: 'add', path: '/metadata/finalizers', value: [...finalizers, FINALIZER] });
    return;
  }
  if (site.status?.observedGeneration === generation) return;
  const body = { metadata: { name: page.name }, data: { text: site.spec?.text ?? '' } };
  await core.replaceNamespacedConfigMap({ ...page, body }).catch((error: unknown) => {
    if (codeOf(error) !== 404) throw error;
    return core.createNamespacedConfigMap({ namespace: page.namespace, body });
  });
  await custom.patchNamespacedCustomObjectStatus({
    ...SITES,
    name,
    body: [{ op: 'add', path: '/status', value: { observedGeneration: generation, by: identity } }],
  });
  say(`wrote ${name}`);
}

const informer = makeInformer<Site>(
  config,
  `/apis/${SITES.group}/${SITES.version}/namespaces/${SITES.namespace}/${SITES.plural}`,
  async () => (await custom.listNamespacedCustomObject(SITES)) as { items: Site[] },
);
/** Starts the informer, and restarts it whenever the watch fails or cannot be started. */
function follow(): void {
  informer.start().catch(() => setTimeout(follow, RETRY_MS));
}
informer.on('error', () => setTimeout(follow, RETRY_MS));
follow();

for (;;) {
  if (await lead())
    for (const site of informer.list())
      await reconcile(site).catch((error: unknown) => say(`again later: ${String(codeOf(error) ?? error)}`));
  await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
}
