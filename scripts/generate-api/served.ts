/** Facts about the served resources that upstream's published files lack. */

/**
 * Upstream's storage prefixes under `/registry/` that differ from the plural, keyed by `group/plural` (or the
 * plural in the core group).
 */
export const STORAGE_PREFIXES: Readonly<Record<string, string>> = {
  endpoints: 'services/endpoints',
  nodes: 'minions',
  replicationcontrollers: 'controllers',
  services: 'services/specs',
  'apiextensions.k8s.io/customresourcedefinitions': 'apiextensions.k8s.io/customresourcedefinitions',
  'apiregistration.k8s.io/apiservices': 'apiregistration.k8s.io/apiservices',
  'events.k8s.io/events': 'events',
  'networking.k8s.io/ingresses': 'ingress',
};

/** Subresources that upstream publishes, but only serves with a feature gate that is off by default. */
export const GATED_SUBRESOURCES: readonly string[] = ['pods/dynamic'];

/** Definitions that are not named in any served path but are needed for requests and responses. */
export const EXTRA_ROOTS: readonly string[] = [
  'io.k8s.apimachinery.pkg.apis.meta.v1.APIGroupList',
  'io.k8s.apimachinery.pkg.apis.meta.v1.APIResourceList',
  'io.k8s.apimachinery.pkg.apis.meta.v1.APIVersions',
  'io.k8s.apimachinery.pkg.apis.meta.v1.Condition',
  'io.k8s.apimachinery.pkg.apis.meta.v1.DeleteOptions',
  'io.k8s.apimachinery.pkg.apis.meta.v1.Status',
  'io.k8s.apimachinery.pkg.apis.meta.v1.WatchEvent',
  'io.k8s.apimachinery.pkg.version.Info',
];
