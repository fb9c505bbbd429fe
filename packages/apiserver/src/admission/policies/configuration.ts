import {
  errors,
  type FieldError,
  type MutatingAdmissionPolicy,
  type MutatingAdmissionPolicyBinding,
  type MutatingWebhookConfiguration,
  semanticEqual,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
} from '@kubelab/api';
import { type AdmissionPlugin, shownName } from '../../contracts/admission.ts';
import { webhookErrors } from '../webhooks/validate.ts';
import {
  mutatingBindingErrors,
  mutatingPolicyErrors,
  validatingBindingErrors,
  validatingPolicyErrors,
} from './validate.ts';

/**
 * Validates webhook configurations and admission policies as upstream does. This is separate from the
 * validation of other kinds, because it has to compile CEL expressions.
 */
export const admissionConfiguration: AdmissionPlugin = {
  name: 'AdmissionConfiguration',
  validate(attributes) {
    const { resource, subresource, operation, object, old } = attributes;
    if (resource.group !== 'admissionregistration.k8s.io' || object === undefined || subresource !== '')
      return;
    if (operation !== 'CREATE' && operation !== 'UPDATE') return;
    const found = problemsOf(resource.resource, object);
    // An update is accepted if it has the same errors as the stored object, so that other fields can still be
    // changed.
    const isKept = old !== undefined && semanticEqual(problemsOf(resource.resource, old), found);
    if (found.length > 0 && !isKept) throw errors.invalid(resource, shownName(attributes), found);
  },
};

function problemsOf(resource: string, object: object): FieldError[] {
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
