import { invalid, ratcheted, required, validateEach } from '../../field-errors.ts';
import type { APIService } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import {
  dns1035LabelErrors,
  dns1123SubdomainErrors,
  pathSegmentErrors,
  portNumberErrors,
} from '../../names.ts';
import { type Errors, optionalOneOf } from '../shared/checks.ts';
import { finalizerWarnings } from '../shared/metadata.ts';
import { withNameAndAge } from '../shared/table.ts';

const GROUP_PRIORITY_MAX = 20_000;
const VERSION_PRIORITY_MAX = 1000;
const HTTPS_PORT = 443;

export const apiServiceRules: KindRules<APIService> = {
  statusIgnores: CLIENT_METADATA,
  acceptsAnyFinalizer: true,
  allowsUnconditionalUpdate: false,
  applyDefaults: ({ spec }) => {
    if (spec?.service !== undefined) spec.service.port ??= HTTPS_PORT;
  },
  nameErrors: pathSegmentErrors,
  validate: (service) => ratcheted(validateApiService(service)),
  validateStatus: ({ status }) =>
    validateEach(status?.conditions, 'status.conditions', (condition, at) =>
      optionalOneOf(`${at}.status`, condition.status, ['True', 'False', 'Unknown']),
    ),
  warnings: finalizerWarnings,
  printer: withNameAndAge(['Name', 'Service', 'Available', 'Age'], ({ spec, status }) => {
    const service = spec?.service;
    const available = status?.conditions?.find(({ type }) => type === 'Available');
    const isAvailable = available?.status ?? 'Unknown';
    return [
      service === undefined ? 'Local' : `${service.namespace}/${service.name}`,
      isAvailable === 'True' || available?.reason === undefined
        ? isAvailable
        : `${isAvailable} (${available.reason})`,
    ];
  }),
};

function* validateApiService({ metadata, spec }: APIService): Errors {
  if (spec === undefined) return yield required('spec');
  const { group = '', version = '', service, caBundle, insecureSkipTLSVerify } = spec;
  const name = `${version}.${group}`;
  if (metadata.name !== name) {
    yield invalid(
      'metadata.name',
      metadata.name,
      `must be \`spec.version+"."+spec.group\`: ${JSON.stringify(name)}`,
    );
  }
  if (group === '' && version !== 'v1') {
    yield required('spec.group', 'only v1 may have an empty group and it better be legacy kube');
  }
  for (const why of group === '' ? [] : dns1123SubdomainErrors(group))
    yield invalid('spec.group', group, why);
  for (const why of dns1035LabelErrors(version)) yield invalid('spec.version', version, why);
  const priorities = [
    ['groupPriorityMinimum', spec.groupPriorityMinimum, GROUP_PRIORITY_MAX],
    ['versionPriority', spec.versionPriority, VERSION_PRIORITY_MAX],
  ] as const;
  for (const [field, value = 0, max] of priorities) {
    if (value <= 0 || value > max)
      yield invalid(`spec.${field}`, value, `must be positive and less than ${max}`);
  }
  if (service === undefined) {
    if (caBundle)
      yield invalid('spec.caBundle', `${caBundle.length} bytes`, 'local APIServices may not have a caBundle');
    if (insecureSkipTLSVerify === true) {
      yield invalid(
        'spec.insecureSkipTLSVerify',
        true,
        'local APIServices may not have insecureSkipTLSVerify',
      );
    }
    return;
  }
  if (!service.namespace) yield required('spec.service.namespace');
  if (!service.name) yield required('spec.service.name');
  for (const why of portNumberErrors(service.port ?? HTTPS_PORT))
    yield invalid('spec.service.port', service.port, `port is not valid: ${why}`);
  if (insecureSkipTLSVerify === true && caBundle) {
    yield invalid('spec.insecureSkipTLSVerify', true, 'may not be true if caBundle is present');
  }
}
