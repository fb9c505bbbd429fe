/**
 * Generates objects: valid ones of the built-in kinds with awkward metadata, and custom resources of any
 * shape.
 */
import { must, type Random } from '@kubelab/component-base';
import { SAMPLES } from '../../../packages/apiserver/src/testing/samples.ts';
import { definition } from '../../support/dashboard-lab.ts';

const GROUP = 'example.org';
/** Three of the custom kinds are named like kinds that have special views. */
export const CUSTOM_DEFINITIONS = ['Widget', 'Pod', 'Deployment', 'Node'].map((kind) =>
  definition(GROUP, kind),
);
export const CUSTOM_KINDS = CUSTOM_DEFINITIONS.map(({ metadata }) => metadata.name);
export const BUILT_IN_KINDS = Object.keys(SAMPLES);

/** The kinds whose names follow from their content. */
const FIXED_NAMES: Readonly<Record<string, string>> = {
  'customresourcedefinitions.apiextensions.k8s.io': 'samples.example.com',
  'apiservices.apiregistration.k8s.io': 'v1.g.example.com',
  'ipaddresses.networking.k8s.io': '10.200.0.5',
};

const TEXTS = ['', 'True', '<img src=x>', '100%', '\u0007\u202e', 'constructor', 'long'.repeat(300)];
/** The fields that the dashboard reads in built-in kinds. */
const KEYS =
  'type status reason message name replicas selector template paused nodeName phase containers containerStatuses'.split(
    ' ',
  );

export function objectOf(id: string, random: Random) {
  const oneOf = <T>(items: readonly T[]) => items[random.int(items.length)];
  const some = <T>(make: () => T) => Array.from({ length: 1 + random.int(4) }, make);
  const map = (depth: number): object => Object.fromEntries(some(() => [oneOf(KEYS), value(depth + 1)]));
  const value = (depth: number): unknown => {
    const plain = [() => oneOf(TEXTS), () => random.int(5) - 1, () => true, () => null];
    return must(
      oneOf(depth > 2 ? plain : [...plain, () => map(depth), () => some(() => value(depth + 1))]),
    )();
  };

  const suffix = id.endsWith('.rbac.authorization.k8s.io') ? ' ?#&ü:' : '';
  const metadata = {
    name: FIXED_NAMES[id] ?? `odd-${random.int(1e6)}${suffix}`,
    labels: { 'example.org/empty': '', constructor: 'yes' },
    annotations: { note: some(() => oneOf(TEXTS)).join('\n') },
    // The garbage collector leaves an object alone if the kind of its owner is unknown.
    ownerReferences: [{ apiVersion: 'unknown.example.org/v1', kind: 'Owner', name: 'a', uid: random.uuid() }],
  };
  if (!CUSTOM_KINDS.includes(id)) return { ...SAMPLES[id], metadata };

  const conditions = random.int(4) === 0 ? value(0) : some(() => (random.int(5) === 0 ? value(1) : map(1)));
  return { metadata, spec: value(0), status: random.int(6) === 0 ? value(0) : { ...map(0), conditions } };
}
