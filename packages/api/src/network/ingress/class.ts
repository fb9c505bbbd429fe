/** Decides which controller serves an Ingress. */
import type { Ingress, IngressClass, Service } from '../../generated/kinds.ts';
import { isBuiltInClass } from '../../helpers/addons.ts';
import type { DeepReadonly } from '../../helpers/deep-readonly.ts';

export type AnyIngress = DeepReadonly<Ingress>;
type AnyClass = DeepReadonly<IngressClass>;

export const IS_DEFAULT_CLASS = 'ingressclass.kubernetes.io/is-default-class';

export function classNameOf({ metadata, spec }: AnyIngress): string | undefined {
  return spec.ingressClassName ?? metadata.annotations?.['kubernetes.io/ingress.class'];
}

/** Whether the Ingress has the class that most tutorials use, for which the rules of ingress-nginx apply. */
export function isNginx(ingress: AnyIngress): boolean {
  return classNameOf(ingress) === 'nginx';
}

/**
 * Returns the class that the Ingress names, or the default classes if it names none. The built-in classes
 * stand in for `nginx` as long as no IngressClass has that name.
 */
export function classesServing(ingress: AnyIngress, classes: readonly AnyClass[]): AnyClass[] {
  const name = classNameOf(ingress);
  const found = classes.filter(({ metadata }) =>
    name === undefined ? metadata.annotations?.[IS_DEFAULT_CLASS] === 'true' : metadata.name === name,
  );
  return found.length === 0 && isNginx(ingress) ? classes.filter(isBuiltInClass) : found;
}

/** Whether the built-in controller serves the Ingress. */
export function isOurs(ingress: AnyIngress, classes: readonly AnyClass[]): boolean {
  return classesServing(ingress, classes).some(isBuiltInClass);
}

/** Returns the Service port that a backend means. ingress-nginx also accepts a `targetPort`. */
export function backendPortOf(
  ingress: AnyIngress,
  service: DeepReadonly<Service> | undefined,
  wanted: string | number | undefined,
): string | number | undefined {
  if (!isNginx(ingress) || service?.spec.type === 'ExternalName') return wanted;
  const found = service?.spec.ports?.find((each) => [each.name, each.port, each.targetPort].includes(wanted));
  return found === undefined || found.name === wanted ? wanted : found.port;
}
