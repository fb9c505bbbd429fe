/**
 * The credentials that are sent to admission webhooks, from the kubeconfig that a
 * `WebhookAdmissionConfiguration` names.
 */
import { dirname, isAbsolute, resolve } from 'node:path';
import { checkFields } from '../core/unknown-fields.ts';
import { type Credentials, credentialsOf, readKubeconfig } from './json-client.ts';

/** Returns the credentials for a webhook's URL, if there are any. */
export type WebhookCredentials = (url: URL) => Credentials | undefined;

/**
 * Each user in the kubeconfig is named after the hosts that it applies to, such as `hook.shop.svc:8443`,
 * `*.shop.svc` or `*`.
 */
export function webhookCredentialsOf(value: unknown, readFile: (path: string) => Buffer): WebhookCredentials {
  const fields = {
    apiVersion: true,
    kind: true,
    kubeConfigFile: true,
    staticManifestsDir: true,
    staticOrder: true,
  } as const;
  checkFields(value, fields);
  const { kubeConfigFile = '' } = (value ?? {}) as { kubeConfigFile?: string };
  if (kubeConfigFile === '') return () => undefined;
  if (!isAbsolute(kubeConfigFile)) throw new Error('kubeConfigFile must be an absolute file path');
  const { users, context } = readKubeconfig(readFile(kubeConfigFile));
  const read = (path: string) => readFile(resolve(dirname(kubeConfigFile), path));
  const byName = new Map(users.map(({ name, user = {} }) => [name, credentialsOf(user, read)]));
  return ({ hostname, port }) => {
    const targets = port === '' ? [`${hostname}:443`, hostname] : [`${hostname}:${port}`];
    const names = [...targets.flatMap(patternsFor), '*', context?.user ?? ''];
    return byName.get(names.find((name) => byName.has(name)) ?? '');
  };
}

/** Returns the names that match a host, from the most to the least specific: `a.b.c`, `*.b.c`, `*.c`. */
function patternsFor(host: string): string[] {
  const labels = host.split('.');
  return labels.map((_, i) => (i === 0 ? host : ['*', ...labels.slice(i)].join('.')));
}
