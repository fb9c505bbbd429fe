/** `--runtime-config`: which versions and subresources of the published API are served. */
import { everyResource, isPreview, type ServedResource } from '@kubelab/api/server';
import { UsageError } from '@kubelab/component-base';

const STAGES: Readonly<Record<string, (resource: ServedResource) => boolean>> = {
  'api/all': () => true,
  'api/ga': (resource) => !isPreview(resource),
  'api/beta': ({ version }) => version.includes('beta'),
  'api/alpha': ({ version }) => version.includes('alpha'),
};

/**
 * Parses upstream's settings: `api/all=true`, `api/beta=true`, `resource.k8s.io/v1beta2=true`,
 * `batch/v1/cronjobs=false`. The most specific setting wins, regardless of order.
 */
export function enabledResources(settings: readonly string[]): readonly ServedResource[] {
  const wanted = new Map<string, boolean>();
  for (const setting of settings.filter(Boolean)) {
    const [given = '', text] = setting.split('=', 2).map((part) => part.trim());
    // Upstream ignores `api/legacy`, and has three spellings for the core group.
    if (given === 'api/legacy') continue;
    const key = given.replace(/^(api)?\/(?=v1(\/|$))/, '');
    const value = text || 'true';
    if (value !== 'true' && value !== 'false')
      throw new UsageError(`invalid value ${setting}: must be true or false`);
    const isKnown =
      Object.hasOwn(STAGES, key) ||
      everyResource.some((one) => one.apiVersion === key || nameOf(one) === key);
    if (!isKnown) throw new UsageError(`unknown api groups ${key}`);
    wanted.set(key, value === 'true');
  }
  return everyResource.filter((resource) => {
    const stage = Object.keys(STAGES).findLast((key) => wanted.has(key) && STAGES[key]?.(resource) === true);
    const byStage = stage === undefined ? undefined : wanted.get(stage);
    return wanted.get(nameOf(resource)) ?? wanted.get(resource.apiVersion) ?? byStage ?? !isPreview(resource);
  });
}

/** Removes the subresources of `--disable-pod-subresources`, and `dynamic`, which only alpha features use. */
export function withoutSubresources(resource: ServedResource, ofPods: readonly string[]): ServedResource {
  if (nameOf(resource) !== 'v1/pods') return resource;
  const subresources = resource.subresources.filter(
    ({ name }) => name !== 'dynamic' && !ofPods.includes(name),
  );
  return { ...resource, subresources };
}

const nameOf = ({ apiVersion, resource }: ServedResource): string => `${apiVersion}/${resource}`;
