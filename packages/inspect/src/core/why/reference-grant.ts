/** Explains why a Gateway or a route may not use an object in another namespace. */
import { advise, change } from './changes.ts';
import {
  type AnyObject,
  because,
  type Explanation,
  nameOf,
  shellWords,
  some,
  type Subject,
} from './facts.ts';
import { GRANTS, GROUP, type Reference } from './gateway-api.ts';
import { SECRETS, SERVICES } from './kinds.ts';
import type { Lookup } from './rules.ts';

interface Grant extends AnyObject {
  readonly spec: Readonly<Record<'from' | 'to', readonly Partial<Reference>[]>>;
}

/** Checks that each reference to another namespace has a ReferenceGrant there. `usualKind` is the default for a reference's `kind`. */
export async function checkGrants(
  user: Pick<Subject, 'kind' | 'namespace' | 'name'>,
  references: readonly Reference[],
  usualKind: string,
  look: Lookup,
): Promise<Explanation | undefined> {
  const from = { group: GROUP, kind: user.kind, namespace: user.namespace };
  for (const { group = '', kind = usualKind, namespace = user.namespace, name } of references) {
    if (namespace === user.namespace) continue;
    const grants = await look.in(namespace).list<Grant>(GRANTS);
    const allows = ({ spec }: Grant) =>
      spec.from.some(
        (one) => one.group === GROUP && one.kind === from.kind && one.namespace === from.namespace,
      ) && spec.to.some((one) => one.group === group && one.kind === kind && (one.name ?? name) === name);
    if (grants.some(allows)) continue;
    const known = [SERVICES, SECRETS].find((each) => each.group === group && each.kind === kind);
    const isMissing = known !== undefined && (await look.in(namespace).get(known, name)) === undefined;
    const grant = {
      apiVersion: `${GROUP}/${GRANTS.version}`,
      kind: GRANTS.kind,
      metadata: { namespace, generateName: `from-${user.namespace}-` },
      spec: { from: [from], to: [{ group, kind, name }] },
    };
    const create = change(
      'create-reference-grant',
      `\`${shellWords('echo', JSON.stringify(grant))} | kubectl create -f -\``,
    );
    return because(
      'reference-grant',
      `${user.kind} ${user.name} refers to ${kind} ${name} in namespace ${namespace}, and no ReferenceGrant in that namespace allows it.`,
      [`ReferenceGrants in ${namespace}: ${some(grants.map(nameOf)) || 'none'}`],
      isMissing
        ? `That namespace has no ${kind} ${name}. Correct the reference, or create the ${kind} and a ReferenceGrant.`
        : advise`If the owner of ${namespace} agrees, create one with ${create}.`,
    );
  }
  return undefined;
}
