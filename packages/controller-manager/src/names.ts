/**
 * Maps between the different names of each controller: upstream's current name, upstream's legacy name, and
 * the name in kubelab's logs and metrics.
 */

/**
 * Maps alternative controller names to the names in `controllers.ts`. In both keys and values, hyphens and
 * the word "controller" are removed.
 */
const ALIASES: ReadonlyMap<string, string> = new Map([
  ['csrapproving', 'certificatesigningrequestapproving'],
  ['csrcleaner', 'certificatesigningrequestcleaner'],
  ['csrsigning', 'certificatesigningrequestsigning'],
  ['endpoint', 'endpoints'],
  ['horizontalpodautoscaling', 'horizontalpodautoscaler'],
  ['persistentvolumeattachdetach', 'attachdetach'],
  ['podgc', 'podgarbagecollector'],
  ['pvcprotection', 'persistentvolumeclaimprotection'],
  ['pvprotection', 'persistentvolumeprotection'],
  ['rootcacertpublisher', 'rootcacertificatepublisher'],
  ['service', 'servicelb'],
]);

/** Upstream controllers that kubelab does not implement. */
const LEFT_OUT: readonly string[] = [
  'cloud-node-lifecycle-controller',
  'evictionrequest-controller',
  'imperative-eviction-responder-controller',
  'legacy-serviceaccount-token-cleaner-controller',
  'node-route-controller',
  'resourcepoolstatusrequest-controller',
  'route',
  'selinux-warning-controller',
  'service-serving-signer-controller',
  'storage-version-gc',
  'storageversion-garbage-collector-controller',
  'ttl-controller',
  'validatingadmissionpolicy-status-controller',
];

/** Normalizes a name, so that all spellings of one controller give the same key. */
export function controllerKey(name: string): string {
  const key = name.replace(/-controller$/, '').replaceAll('-', '');
  return ALIASES.get(key) ?? key;
}

export function isLeftOut(name: string): boolean {
  return LEFT_OUT.some((each) => controllerKey(each) === controllerKey(name));
}
