import {
  errors,
  type FieldError,
  invalid,
  type MutatingAdmissionPolicy,
  type MutatingAdmissionPolicyBinding,
  type MutatingWebhookConfiguration,
  semanticEqual,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
  withPaths,
} from '@kubelab/api';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import { type AdmissionPlugin, shownName, STATIC_SUFFIX } from '../../contracts/admission.ts';
import { webhookErrors } from '../webhooks/validate.ts';
import {
  mutatingBindingErrors,
  mutatingPolicyErrors,
  validatingBindingErrors,
  validatingPolicyErrors,
} from './validate.ts';

const RESERVED =
  `names ending with "${STATIC_SUFFIX}" are reserved for static manifest-based configurations ` +
  'and cannot be managed via the API';
const REVIEWS =
  /^((selfsubject|token)reviews\.authentication|((local|self)?subjectaccess|selfsubjectrules)reviews\.authorization)\.k8s\.io$/;

/**
 * Validates webhook configurations and admission policies as upstream does. This is separate from the
 * validation of other kinds, because it has to compile CEL expressions.
 */
export function admissionConfiguration(features: FeatureGates): AdmissionPlugin {
  return {
    name: 'AdmissionConfiguration',
    validate(attributes) {
      const { resource, subresource, operation, object, old, warn } = attributes;
      if (resource.group !== 'admissionregistration.k8s.io' || object === undefined || subresource !== '')
        return;
      if (operation !== 'CREATE' && operation !== 'UPDATE') return;

      const found = problemsOf(resource.resource, object);
      const { name } = object.metadata;
      if (name.endsWith(STATIC_SUFFIX)) {
        if (old === undefined && features.enabled('ManifestBasedAdmissionControlConfig'))
          found.push(invalid('metadata.name', name, RESERVED));
        else warn(`metadata.name: ${RESERVED}`);
      }

      // An update is accepted if it has the same errors as the stored object, so that other fields can still
      // be changed.
      const isKept = old !== undefined && semanticEqual(problemsOf(resource.resource, old), found);
      if (found.length > 0 && !isKept) throw errors.invalid(resource, shownName(attributes), found);
      if (features.enabled('ExcludeAdmissionWebhookVirtualResources'))
        for (const text of reviewRuleWarnings(object)) warn(text);
    },
  };
}

/** Warns about each rule of a webhook that names a review without using a wildcard. */
function* reviewRuleWarnings({ webhooks }: MutatingWebhookConfiguration): Iterable<string> {
  for (const [{ rules }, webhook] of withPaths(webhooks, 'webhooks')) {
    for (const [{ apiGroups = [], resources = [] }, path] of withPaths(rules, `${webhook}.rules`)) {
      if (resources.includes('*')) continue;
      const named = apiGroups.flatMap((group) => resources.map((resource) => `${resource}.${group}`));
      for (const review of named.filter((one) => REVIEWS.test(one)))
        yield `${path}: ${review} is excluded from admission webhooks; this rule will have no effect`;
    }
  }
}

export function problemsOf(resource: string, object: object): FieldError[] {
  switch (resource) {
    case 'mutatingwebhookconfigurations':
    case 'validatingwebhookconfigurations':
      return [...webhookErrors((object as MutatingWebhookConfiguration).webhooks ?? [])];
    case 'validatingadmissionpolicies':
      return [...validatingPolicyErrors(object as ValidatingAdmissionPolicy)];
    case 'mutatingadmissionpolicies':
      return [...mutatingPolicyErrors(object as MutatingAdmissionPolicy)];
    case 'validatingadmissionpolicybindings':
      return [...validatingBindingErrors(object as ValidatingAdmissionPolicyBinding)];
    case 'mutatingadmissionpolicybindings':
      return [...mutatingBindingErrors(object as MutatingAdmissionPolicyBinding)];
    default:
      return [];
  }
}
