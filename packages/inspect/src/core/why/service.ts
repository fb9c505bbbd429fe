/** Why a Service has no endpoints. Pure. */
import type { EndpointSlice, Service } from '@kubelab/api';
import { isEndpointReady } from '@kubelab/api/endpoints';
import { because, type Explanation, type Facts, kubectl, through, title } from './facts.ts';

export function selectorText(labels: Readonly<Record<string, string>> = {}): string {
  return Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
}

/** Whether each port of the Service has a ready endpoint, or the Service needs none. */
export function isServed({ spec }: Service, slices: readonly EndpointSlice[]): boolean {
  const ready = slices.filter(({ endpoints }) => endpoints?.some((endpoint) => isEndpointReady(endpoint)));
  const names = new Set(ready.flatMap(({ ports }) => ports ?? []).map(({ name = '' }) => name));
  const hasPorts = (spec?.ports ?? []).every(({ name = '' }) => names.has(name));
  return spec?.type === 'ExternalName' || (ready.length > 0 && hasPorts);
}

/** `pod` explains the newest selected pod that is not ready. */
export function whyNoEndpoints(facts: Facts, service: Service, pod?: Explanation): Explanation | undefined {
  const { slices = [], pods = [] } = facts;
  if (isServed(service, slices)) return undefined;
  const without = `${title(facts)} has no endpoints`;
  const selector = selectorText(service.spec?.selector);
  if (selector === '') {
    const next =
      "Give it a selector, or write an EndpointSlice with its ports' names and the label `kubernetes.io/service-name`.";
    return because(
      'selector',
      `${without} because it has no selector.`,
      [`EndpointSlices: ${slices.length}`],
      next,
    );
  }
  const selected = `selector ${selector} matches ${pods.length} of the namespace's pods`;
  if (pods.length === 0) {
    const next = `Compare the selector with ${kubectl(facts, 'get', 'pods', '--show-labels')}.`;
    return because('selector', `${without} because no pod has the labels that it selects.`, [selected], next);
  }
  const containers = pods.flatMap(({ spec }) => [...spec.containers, ...(spec.initContainers ?? [])]);
  const named = new Set(containers.flatMap(({ ports = [] }) => ports.map(({ name }) => name)));
  const port = service.spec?.ports?.find(
    ({ targetPort }) => typeof targetPort === 'string' && !named.has(targetPort),
  );
  if (port !== undefined) {
    const answer = `${without} for port ${port.port} because none of its pods has a port named ${port.targetPort}.`;
    return because('port', answer, [selected], "Correct `targetPort`, or name the container's port so.");
  }
  if (pod !== undefined) return through(`${without} because its pods are not ready.`, pod, selected);
  const next = '`kubelab status` shows whether a controller manager runs.';
  return because('controller', `${without} yet, although its pods are ready.`, [selected], next);
}
