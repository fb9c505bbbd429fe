import type { DeviceClass } from '../../generated/types.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import type { KindRules, ValidationOptions } from '../../kind-rules.ts';
import { qualifiedNameErrors } from '../../names.ts';
import { because, type Errors } from '../shared/checks.ts';
import { agePrinter } from '../shared/table.ts';
import * as check from './checks.ts';
import { CONFIGURATIONS_MAX, validateSelectors } from './requests.ts';

export const deviceClassRules: KindRules<DeviceClass> = {
  desiredState: ({ spec }) => spec,
  validate: validateDeviceClass,
  deletion: { answersWithObject: true },
  printer: agePrinter,
};

function* validateDeviceClass(
  { spec }: DeviceClass,
  old: DeviceClass | undefined,
  _subresource?: string,
  options: ValidationOptions = {},
): Errors {
  const { selectors, config, extendedResourceName: name } = spec ?? {};
  const isStored = (field: 'selectors' | 'config') =>
    old !== undefined && semanticEqual(spec?.[field], old.spec?.[field]);
  // Do not recompile unchanged selectors, because they were validated when they were stored.
  yield* validateSelectors(selectors, 'spec.selectors', isStored('selectors') ? undefined : options);
  yield* check.list(config, 'spec.config', CONFIGURATIONS_MAX, ({ opaque }, at) =>
    check.validateConfiguration(opaque, at, isStored('config')),
  );
  if (name !== undefined) yield* because('spec.extendedResourceName', name, extendedNameErrors(name));
}

function extendedNameErrors(name: string): string[] {
  return [
    ...(name.includes('/') ? [] : ["a name must be a domain-prefixed path, such as 'example.com/my-prop'"]),
    ...(name.includes('kubernetes.io/') ? ['must not have "kubernetes.io/" domain'] : []),
    ...(name.startsWith('requests.') ? ['must not have "requests." prefix'] : []),
    // A ResourceQuota refers to the resource by this name.
    ...qualifiedNameErrors(`requests.${name}`),
  ];
}
