import { forbidden, required, tooLong } from '../../field-errors.ts';
import type { IngressClass, IngressClassParametersReference } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { ageOf } from '../shared/age.ts';
import { dnsLabel, domainPrefixedPath, type Errors, immutable, oneOf } from '../shared/checks.ts';
import { columns, NONE } from '../shared/table.ts';
import { validateReference } from './ingress.ts';

export const ingressClassRules: KindRules<IngressClass> = {
  applyDefaults: defaultIngressClass,
  desiredState: ({ spec }) => spec,
  validate: validateIngressClass,
  printer: {
    columns: columns('Name', 'Controller', 'Parameters', 'Age'),
    cells: ({ metadata, spec }, nowMs) => {
      const parameters = spec?.parameters;
      const kind = [parameters?.kind, parameters?.apiGroup].filter(Boolean).join('.');
      const isDefault = metadata.annotations?.[IS_DEFAULT_CLASS] === 'true';
      return [
        isDefault ? `${metadata.name} (default)` : metadata.name,
        spec?.controller ?? '',
        parameters === undefined ? NONE : `${kind}/${parameters.name}`,
        ageOf(metadata.creationTimestamp, nowMs),
      ];
    },
  },
};

function defaultIngressClass({ spec }: IngressClass): void {
  if (spec?.parameters !== undefined) spec.parameters.scope ??= 'Cluster';
}

const CONTROLLER_BYTES_MAX = 250;

function* validateIngressClass({ spec }: IngressClass, old?: IngressClass): Errors {
  const { controller, parameters } = spec ?? {};
  if (old !== undefined) yield* immutable('spec.controller', controller, old.spec?.controller);
  if ((controller ?? '').length > CONTROLLER_BYTES_MAX)
    yield tooLong('spec.controller', CONTROLLER_BYTES_MAX);
  yield* domainPrefixedPath('spec.controller', controller);
  if (parameters !== undefined) yield* validateParameters(parameters, 'spec.parameters');
}

function* validateParameters(parameters: IngressClassParametersReference, path: string): Errors {
  const { scope, namespace } = parameters;
  yield* validateReference(parameters, path);
  yield* oneOf(`${path}.scope`, scope, ['Cluster', 'Namespace']);
  const why = `\`parameters.scope\` is set to '${scope ?? ''}'`;
  if (scope === 'Cluster' && namespace !== undefined) yield forbidden(`${path}.namespace`, why);
  if (scope !== 'Namespace') return;
  if (namespace === undefined) yield required(`${path}.namespace`, why);
  else yield* dnsLabel(`${path}.namespace`, namespace);
}

const IS_DEFAULT_CLASS = 'ingressclass.kubernetes.io/is-default-class';
