import { defaultClassName, type Ingress, IngressClass } from '@kubelab/api';
import { type AdmissionPlugin } from '../contracts/admission.ts';
import type { DefaultClassDeps } from './default-class.ts';

const IS_DEFAULT = 'ingressclass.kubernetes.io/is-default-class';
const CLASS_ANNOTATION = 'kubernetes.io/ingress.class';

/** Assigns the default IngressClass to a new Ingress that does not specify a class. */
export function defaultIngressClass({ lookup, upToDate }: DefaultClassDeps): AdmissionPlugin {
  return {
    name: 'DefaultIngressClass',
    async admit({ operation, subresource, resource, object }) {
      if (resource.group !== 'networking.k8s.io' || resource.resource !== 'ingresses') return;
      if (operation !== 'CREATE' || subresource !== '' || object === undefined) return;
      const ingress = object as Ingress;
      if (ingress.spec?.ingressClassName !== undefined) return;
      if (ingress.metadata.annotations?.[CLASS_ANNOTATION] !== undefined) return;
      await upToDate();
      const found = defaultClassName(lookup.list(IngressClass), [IS_DEFAULT]);
      if (found !== undefined) ingress.spec = { ...ingress.spec, ingressClassName: found };
    },
  };
}
