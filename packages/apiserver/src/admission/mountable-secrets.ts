/** Enforces the annotation with which a ServiceAccount allows its pods only the Secrets that it lists. */
import { type Pod, secretsOf, type ServiceAccount } from '@kubelab/api';

const ENFORCE = 'kubernetes.io/enforce-mountable-secrets';

/**
 * Returns the reason to reject a pod, or undefined if it may use all of its Secrets. `old` is the stored pod
 * when ephemeral containers are added, and only the Secrets that it lacks are checked.
 */
export function unlistedSecret(pod: Pod, account: ServiceAccount, old: Pod | undefined): string | undefined {
  const { name, annotations } = account.metadata;
  if (!/^(1|t|T|true|True|TRUE)$/.test(annotations?.[ENFORCE] ?? '')) return undefined;
  const because = `not allowed because service account ${name} does not reference`;

  const added = old === undefined ? mountedSecrets(pod) : mountedSecrets(pod).difference(mountedSecrets(old));
  const unlisted = [...added.difference(namesOf(account.secrets))].toSorted();
  if (unlisted.length > 0)
    return `pod references secrets [${unlisted.map((one) => `"${one}"`).join(' ')}] which are ${because} them`;
  if (old !== undefined) return undefined;

  const pullSecrets = (pod.spec.imagePullSecrets ?? []).map((secret) => secret.name ?? '');
  const index = pullSecrets.findIndex((secret) => !namesOf(account.imagePullSecrets).has(secret));
  if (index < 0) return undefined;
  return `imagePullSecrets[${index}].name="${pullSecrets[index]}" is ${because} that imagePullSecret`;
}

function mountedSecrets(pod: Pod): Set<string> {
  return secretsOf({ ...pod, spec: { ...pod.spec, imagePullSecrets: [] } });
}

function namesOf(references: readonly { readonly name?: string | undefined }[] = []): Set<string> {
  return new Set(references.map(({ name = '' }) => name));
}
