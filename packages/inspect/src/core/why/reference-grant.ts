/** Explains why a Gateway or a route may not use an object in another namespace. */
import { type Grant, isGranted } from '@kubelab/api/gateway-rules';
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

/**
 * Checks that each reference to another namespace has a ReferenceGrant there. `usualKind` is the default for
 * a reference's `kind`.
 */
export async function checkGrants(
  user: Pick<Subject, 'kind' | 'namespace' | 'name'>,
  references: readonly Reference[],
  usualKind: string,
  look: Lookup,
): Promise<Explanation | undefined> {
  const from = { group: GROUP, kind: user.kind, namespace: user.namespace ?? '' };
  for (const { group = '', kind = usualKind, namespace = from.namespace, name } of references) {
    if (namespace === from.namespace) continue;
    const grants = await look.in(namespace).list<Grant & AnyObject>(GRANTS);
    if (isGranted(grants, from, { group, kind, namespace, name })) continue;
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
