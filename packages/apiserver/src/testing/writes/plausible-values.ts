/**
 * Values that a user might write in a field, chosen by the field's name. Most are valid, so that most writes
 * succeed.
 */
import type { Random } from '@kubelab/component-base';

export function pick<T>(random: Random, choices: readonly T[]): T {
  return choices[random.int(choices.length)] as T;
}

const WORDS = ['a', 'b', 'c', 'web', 'a', 'b', 'example.com/a', 'A_b', ''];

/** The first pattern that matches the name is used. A name is written as `parent.field`. */
const TEXTS: readonly (readonly [RegExp, readonly string[]])[] = [
  [/\.name$/, ['a', 'b', 'c', 'web', 'a', 'b', 'a.example.com', 'A_b']],
  [/\.clusterIPs?$/, ['None', '']],
  [/(cidrs?|Ranges|except)$/i, ['10.1.0.0/24', '10.2.0.0/16', 'fd00::/64', '10.1.0.0/28']],
  [/(\.ip|IPs?|nameservers|addresses|\.address)$/, ['10.1.1.1', '10.1.1.2', 'fd00::1', 'a']],
  [/path$/i, ['/a', '/b', 'a', 'a/b', '../a']],
  [/\.url$/, ['https://hook.invalid/a', 'http://hook.invalid']],
  [/\.apiVersions?$/, ['v1', 'apps/v1', '*']],
  [/\.(apiGroups?|group)$/, ['', 'apps', 'example.com', '*']],
  [/\.kind$/, ['Pod', 'Deployment', 'User', 'ServiceAccount', 'PersistentVolumeClaim', 'ClusterRole']],
  [/\.status$/, ['True', 'False', 'Unknown']],
  [/conditions\.type$/, ['Ready', 'Failed', 'Complete', 'Approved', 'example.com/a']],
  [/\.reason$/, ['Because', 'Other']],
  [/expression$/i, ['true', '1 == 1', '"a"', 'a +']],
  [/\.fieldPath$/, ['metadata.name', 'spec.nodeName', "metadata.labels['a']"]],
  [/\.resource$/, ['limits.cpu', 'pods', 'requests.memory']],
  [/\.finalizers$/, ['example.com/a', 'example.com/b', 'orphan', 'kubernetes']],
  [/\.schedule$/, ['*/5 * * * *', '@daily', 'a']],
  [/\.timeZone$/, ['UTC', 'Europe/Paris', 'a']],
  [/\.restartPolicy$/, ['Always', 'Never', 'OnFailure']],
  [/\.operator$/, ['In', 'NotIn', 'Exists']],
  [/(\.driver|driverName|controller|managedBy|provisioner|Class)$/, ['a.example.com', 'example.com/a', 'a']],
];

export function plausibleText(random: Random, name: string): string {
  return pick(random, TEXTS.find(([pattern]) => pattern.test(name))?.[1] ?? WORDS);
}

export function plausibleInteger(random: Random, name: string): number {
  // Sequences run concurrently, so they cannot ask for a particular node port.
  if (/nodePort$/i.test(name)) return pick(random, [0, 80]);
  if (/port$/i.test(name)) return pick(random, [80, 443, 8080, 53, 0, 70_000]);
  return pick(random, [0, 1, 1, 2, 3, 5, 10, 100, 700, 3600, -1]);
}

export function plausibleKey(random: Random, isResourceList: boolean): string {
  const resources = ['cpu', 'memory', 'cpu', 'memory', 'storage', 'pods', 'example.com/a', 'hugepages-2Mi'];
  return pick(random, isResourceList ? resources : ['a', 'b', 'app', 'example.com/a']);
}

/**
 * The values of the types that the API description does not describe further, by the last part of the type's
 * name.
 */
export const OPAQUE_VALUES: Readonly<Record<string, readonly unknown[]>> = {
  FieldsV1: [{}],
  IntOrString: [0, 1, 80, '25%', 'http'],
  JSON: ['a', 1, { a: 1 }],
  JSONSchemaPropsOrArray: [{ type: 'string' }],
  JSONSchemaPropsOrBool: [true, { type: 'string' }],
  JSONSchemaPropsOrStringArray: [['a']],
  MicroTime: ['2020-01-01T00:00:00.000000Z', '2021-01-01T00:00:00.500000Z'],
  Quantity: ['1', '2', '500m', '1000m', '1Gi', '2Mi', '0', 1],
  RawExtension: [{ a: 1 }, { a: { b: 'c' }, d: [1] }],
  Time: ['2020-01-01T00:00:00Z', '2021-01-01T00:00:00Z'],
};

export const FREE_VALUES: readonly unknown[] = ['a', 1, true, { a: 1 }, { a: { b: 2 } }, [1, 2], {}];
