import type { ServiceAccount } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import type { KubeObject } from '../../meta.ts';
import { agePrinter } from '../shared/table.ts';

export const serviceAccountRules: KindRules<ServiceAccount> = {
  prepareForCreate: keepSecretNames,
  prepareForUpdate: keepSecretNames,
  warnings: accountWarnings,
  deletion: { answersWithObject: true },
  printer: agePrinter,
};

/**
 * Reduces each Secret reference to its name, because a ServiceAccount's Secrets are always in the same
 * namespace.
 */
function keepSecretNames(account: ServiceAccount): void {
  if (account.secrets !== undefined) account.secrets = account.secrets.map(({ name }) => ({ name }));
}

const MOUNTABLE_SECRETS = 'kubernetes.io/enforce-mountable-secrets';

function* accountWarnings({ metadata }: KubeObject, old?: KubeObject): Iterable<string> {
  const isNew = old?.metadata.annotations?.[MOUNTABLE_SECRETS] === undefined;
  if (metadata.annotations?.[MOUNTABLE_SECRETS] === undefined || !isNew) return;
  const why = 'deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets';
  yield `metadata.annotations[${MOUNTABLE_SECRETS}]: ${why}`;
}
