/** Helpers that build the objects for the test cases of `kubelab why`. */
import { TEST_IMAGE } from '../support/test-image.ts';

export const object = (
  apiVersion: string,
  kind: string,
  name: string,
  fields: object = {},
  metadata: object = {},
) => ({ apiVersion, kind, metadata: { name, ...metadata }, ...fields });

export const podSpec = (container: object = {}, spec: object = {}) => ({
  terminationGracePeriodSeconds: 1,
  containers: [{ name: 'c', image: TEST_IMAGE, ...container }],
  ...spec,
});
export const labels = { app: 'x' };
export const pod = (spec: object = podSpec(), metadata: object = {}) =>
  object('v1', 'Pod', 'x', { spec }, { labels, ...metadata });
export const workload = (kind: string, spec: object = podSpec(), more: object = {}) =>
  object('apps/v1', kind, 'x', {
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec }, ...more },
  });
export const jobSpec = (spec: object = {}, more: object = {}, annotations: object = {}) => ({
  template: { metadata: { annotations }, spec: podSpec({}, { restartPolicy: 'Never', ...spec }) },
  ...more,
});
export const job = (...words: Parameters<typeof jobSpec>) =>
  object('batch/v1', 'Job', 'x', { spec: jobSpec(...words) });
export const service = (spec: object = {}) =>
  object('v1', 'Service', 'x', { spec: { selector: labels, ports: [{ port: 80 }], ...spec } });
export const claimSpec = (spec: object = {}) => ({
  storageClassName: 'shared',
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Mi' } },
  ...spec,
});
export const claim = (spec: object = {}) =>
  object('v1', 'PersistentVolumeClaim', 'x', { spec: claimSpec(spec) });
export const usesClaim = { volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'x' } }] };
export const cpu = (amount: string) => ({ resources: { requests: { cpu: amount } } });

export const merge = (what: string, change: object, ...flags: string[]) =>
  `k patch ${what} --type=merge -p '${JSON.stringify(change)}' ${flags.join(' ')}`;
export const editTemplate = (what: string, spec: object) => merge(what, { spec: { template: { spec } } });
/** Returns the steps that delete and recreate an object, for changes to immutable fields. */
export const recreate = (replacement: ReturnType<typeof object>) => [
  `k delete ${replacement.kind} ${replacement.metadata.name}`,
  replacement,
];
