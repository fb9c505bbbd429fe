import { readFileSync } from 'node:fs';
import { dirname, isAbsolute, resolve } from 'node:path';
import { parseConfig } from '@kubelab/api/config-file';
import { checkConfiguration } from '../core/unknown-fields.ts';
import { type WebhookCredentials, webhookCredentialsOf } from '../outbound/credentials.ts';
import { type EventLimit, eventLimitsOf } from './event-rate-limit.ts';
import { type ImagePolicyConfig, imagePolicyConfigOf } from './image-policy-webhook.ts';
import { type LimitedResource, limitedResourcesOf } from './limited-resources.ts';
import { type PodSecurityDefaults, policyOf } from './pod-security/policy.ts';
import { type PodTolerationDefaults, podTolerationDefaultsOf } from './pod-toleration-restriction.ts';

/** Per-plugin configuration from `--admission-control-config-file`. */
export interface AdmissionConfiguration {
  readonly podSecurity?: PodSecurityDefaults | undefined;
  readonly eventLimits?: readonly EventLimit[] | undefined;
  readonly imagePolicy?: ImagePolicyConfig | undefined;
  readonly podTolerations?: PodTolerationDefaults | undefined;
  readonly limitedResources?: readonly LimitedResource[] | undefined;
  readonly mutatingCredentials?: WebhookCredentials | undefined;
  readonly validatingCredentials?: WebhookCredentials | undefined;
  /** The `staticManifestsDir` of each plugin that has one. */
  readonly manifestFolders?: Readonly<Record<string, string>>;
  /** Whether mutating webhooks from files run before, after or among those from the API. */
  readonly staticOrder?: string | undefined;
}

interface WithManifests {
  readonly staticManifestsDir?: string;
  readonly staticOrder?: string;
}

const STATIC_ORDERS = ['ByName', 'StaticFirst', 'StaticLast'];

interface Plugin {
  readonly name?: string;
  readonly path?: string;
  readonly configuration?: unknown;
}

type Read = (value: unknown, readFile: (path: string) => Buffer) => AdmissionConfiguration;

/** Configuration parsers, keyed by plugin name. */
const READERS: Readonly<Record<string, Read>> = {
  EventRateLimit: (value) => ({ eventLimits: eventLimitsOf(value) }),
  ImagePolicyWebhook: (value, readFile) => ({ imagePolicy: imagePolicyConfigOf(value, readFile) }),
  MutatingAdmissionPolicy: policyReader('MutatingAdmissionPolicyConfiguration'),
  MutatingAdmissionWebhook: (value, readFile) => ({
    mutatingCredentials: webhookCredentialsOf(value, readFile),
    staticOrder: staticOrderOf(value ?? {}),
  }),
  PodSecurity: (value) => ({ podSecurity: podSecurityOf(value) }),
  PodTolerationRestriction: (value) => ({ podTolerations: podTolerationDefaultsOf(value) }),
  ResourceQuota: (value) => ({ limitedResources: limitedResourcesOf(value) }),
  ValidatingAdmissionPolicy: policyReader('ValidatingAdmissionPolicyConfiguration'),
  ValidatingAdmissionWebhook(value, readFile) {
    if ((staticOrderOf(value ?? {}) ?? 'StaticFirst') !== 'StaticFirst')
      throw new Error('staticOrder: only "StaticFirst" is supported by ValidatingAdmissionWebhook');
    return { validatingCredentials: webhookCredentialsOf(value, readFile) };
  },
};

/**
 * Reads an AdmissionConfiguration file. Paths in the file are relative to its directory. Throws an Error if
 * the file is invalid or lists a plugin that cannot be configured in kubelab.
 */
export function readAdmissionConfiguration(file: string | undefined): AdmissionConfiguration {
  if (file === undefined) return {};
  const readFile = (path: string) => readFileSync(resolve(dirname(file), path));
  const parse = (content: Buffer) => parseConfig(content, { dropsEmpty: {} });
  const config = parse(readFileSync(file)) as { kind?: string; plugins?: Plugin[] };
  if (config.kind !== 'AdmissionConfiguration')
    throw new Error('expected kind AdmissionConfiguration of apiserver.config.k8s.io/v1');

  const manifestFolders: Record<string, string> = {};
  const read = (config.plugins ?? []).map(({ name = '', path, configuration }) => {
    const reader = Object.hasOwn(READERS, name) ? READERS[name] : undefined;
    if (reader === undefined)
      throw new Error(`plugins: ${JSON.stringify(name)} takes no configuration in kubelab`);
    const value = configuration ?? (path === undefined ? undefined : parse(readFile(path)));
    const { staticManifestsDir: folder }: WithManifests = value ?? {};
    if (folder !== undefined && !isAbsolute(folder))
      throw new Error(`${name}: staticManifestsDir must be an absolute file path`);
    if (folder !== undefined) manifestFolders[name] = folder;
    return reader(value, readFile);
  });
  return Object.assign({ manifestFolders }, ...read) as AdmissionConfiguration;
}

function policyReader(kind: string): Read {
  return (value) => {
    checkConfiguration(value ?? {}, kind, { apiVersion: true, kind: true, staticManifestsDir: true });
    return {};
  };
}

function staticOrderOf({ staticOrder, staticManifestsDir }: WithManifests): string | undefined {
  if (staticOrder === undefined) return undefined;
  if (!STATIC_ORDERS.includes(staticOrder))
    throw new Error(`staticOrder must be one of ${STATIC_ORDERS.join(', ')}`);
  if (staticManifestsDir === undefined)
    throw new Error('staticOrder may only be set when staticManifestsDir is set');
  return staticOrder;
}

function podSecurityOf(value: unknown): PodSecurityDefaults {
  const own = value as
    | {
        kind?: string;
        defaults?: Record<string, string>;
        exemptions?: Partial<PodSecurityDefaults['exemptions']>;
      }
    | undefined;
  if (own?.kind !== 'PodSecurityConfiguration')
    throw new Error('PodSecurity: expected kind PodSecurityConfiguration');
  const labels = Object.fromEntries(
    Object.entries(own.defaults ?? {})
      .filter(([, level]) => Boolean(level))
      .map(([mode, level]) => [`pod-security.kubernetes.io/${mode}`, level]),
  );
  const [error] = policyOf(undefined, labels).errors;
  if (error !== undefined)
    throw new Error(`PodSecurity: invalid default ${JSON.stringify(error.badValue)}: ${error.detail}`);

  const { usernames = [], namespaces = [], runtimeClasses = [] } = own.exemptions ?? {};
  return { labels, exemptions: { usernames, namespaces, runtimeClasses } };
}
