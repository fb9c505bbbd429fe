/** The spellings of controllers' names: upstream's present ones, its earlier ones, and those in this process's log and metrics. */

/** Keys of names that differ in more than hyphens and the word "controller", each with the key of the name in `controllers.ts`. */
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

/** Upstream's controllers that this process does not have. */
const LEFT_OUT: readonly string[] = [
  'cloud-node-lifecycle-controller',
  'kube-apiserver-serving-clustertrustbundle-publisher-controller',
  'legacy-serviceaccount-token-cleaner-controller',
  'node-route-controller',
  'podcertificaterequest-cleaner-controller',
  'route',
  'selinux-warning-controller',
  'storage-version-gc',
  'storageversion-garbage-collector-controller',
  'ttl-controller',
  'validatingadmissionpolicy-status-controller',
];

/** The same text for all names of one controller. */
export function controllerKey(name: string): string {
  const key = name.replace(/-controller$/, '').replaceAll('-', '');
  return ALIASES.get(key) ?? key;
}

export function isLeftOut(name: string): boolean {
  return LEFT_OUT.some((each) => controllerKey(each) === controllerKey(name));
}
