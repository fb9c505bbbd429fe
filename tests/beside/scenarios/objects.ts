/**
 * The initial objects of the scenarios. They omit `kind`, because the server infers it from the request path.
 */
export const named = (name: string) => ({ metadata: { name } });

export function podSpec(image = 'web:1', container: object = {}) {
  return { terminationGracePeriodSeconds: 1, containers: [{ name: 'main', image, ...container }] };
}

export function pod(name: string, spec: object = {}, container: object = {}) {
  return { metadata: { name, labels: { app: name } }, spec: { ...podSpec('web:1', container), ...spec } };
}

/** Builds a Deployment, ReplicaSet, StatefulSet or DaemonSet. */
export function workload(name: string, spec: object = {}, container: object = {}) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: podSpec('web:1', container) };
  return { ...named(name), spec: { selector: { matchLabels: labels }, template, ...spec } };
}

export const newImage = (image: string) => ({
  spec: { template: { spec: { containers: [{ name: 'main', image }] } } },
});

/** Builds a Job whose pods exit with `exitCode` after `seconds` when they run on a hollow node. */
export function job(name: string, spec: object = {}, { exitCode = 0, seconds = 1 } = {}) {
  const annotations = {
    'hollow.kubelab.dev/exit-code': String(exitCode),
    'hollow.kubelab.dev/run-seconds': String(seconds),
  };
  return {
    ...named(name),
    spec: {
      template: { metadata: { annotations }, spec: { ...podSpec(), restartPolicy: 'Never' } },
      ...spec,
    },
  };
}

export function claim(name: string, spec: object = {}) {
  return {
    ...named(name),
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
  };
}

export const quota = (hard: object) => ({ ...named('quota'), spec: { hard } });

/** A CustomResourceDefinition. */
export function definition(kind: string, group: string, spec: object, plural = `${kind.toLowerCase()}s`) {
  return {
    metadata: { name: `${plural}.${group}`, annotations: { 'api-approved.kubernetes.io': 'unapproved' } },
    spec: { group, scope: 'Namespaced', names: { plural, kind }, ...spec },
  };
}
