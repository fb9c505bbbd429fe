import type { Service } from '../../../generated/types.ts';
import type { FieldRules } from '../../../kind-rules.ts';

export const serviceFields: FieldRules<Service> = {
  'spec.clusterIP': (service) => service.spec?.clusterIP,
  'spec.type': (service) => service.spec?.type,
};
