import { forbidden, invalid, tooLong } from '../../field-errors.ts';
import type { Secret } from '../../generated/kinds.ts';
import type { ConfigMap } from '../../generated/types.ts';
import { semanticEqual } from '../../helpers/semantic-equal.ts';
import type { KindRules } from '../../kind-rules.ts';
import { configMapKeyErrors } from '../../names.ts';
import { COREDNS, COREDNS_CUSTOM } from '../../network/cluster-dns.ts';
import { checkCorefile } from '../../network/corefile-check.ts';
import { because, type Errors } from '../shared/checks.ts';
import { byPlainName } from '../shared/quota.ts';
import { withNameAndAge } from '../shared/table.ts';

export const configMapRules: KindRules<ConfigMap> = {
  applyDefaults: defaultConfigMap,
  validate: validateConfigMap,
  warnings: configMapWarnings,
  quota: byPlainName,
  printer: withNameAndAge(['Name', 'Data', 'Age'], ({ data, binaryData }) => [
    Object.keys(data ?? {}).length + Object.keys(binaryData ?? {}).length,
  ]),
};

/**
 * Removes `data` if it is null. Upstream also defaults `data` to an empty map, but clients never see that.
 */
function defaultConfigMap(map: ConfigMap): void {
  if (map.data === null) delete map.data;
}

const CUSTOM_WARNING =
  'kubelab imports the keys *.server and *.override as k3s does, unless DNS runs in pods. ' +
  'There, and with kubeadm or kind, you must mount and import them yourself';

function configMapWarnings({ metadata, data }: ConfigMap, old: ConfigMap | undefined): string[] {
  if (metadata.namespace !== COREDNS.namespace) return [];
  if (metadata.name === COREDNS_CUSTOM && old === undefined) return [CUSTOM_WARNING];

  const text = data?.['Corefile'];
  const isCorefile = metadata.name === COREDNS.name;
  return isCorefile && text !== undefined && text !== old?.data?.['Corefile'] ? corefileWarnings(text) : [];
}

/**
 * Returns the warnings for a user who writes this Corefile. Only the DNS server knows its files and
 * variables.
 */
function corefileWarnings(text: string): string[] {
  try {
    const { notices } = checkCorefile(text, 'Corefile', (word) => /[/{]/.test(word));
    return notices.map((notice) => `kubelab's DNS server ignores a part of this Corefile: ${notice}`);
  } catch (error) {
    return [`kubelab's DNS server cannot load this Corefile: ${(error as Error).message}`];
  }
}

export const BYTES_MAX = 1024 * 1024;

function* validateConfigMap(map: ConfigMap, old?: ConfigMap): Errors {
  yield* validateFrozen(map, old, ['data', 'binaryData']);
  let bytes = 0;
  for (const [key, value] of Object.entries(map.data ?? {})) {
    yield* because(`data[${key}]`, key, configMapKeyErrors(key));
    if (Object.hasOwn(map.binaryData ?? {}, key))
      yield invalid(`data[${key}]`, key, 'duplicate of key present in binaryData');
    bytes += Buffer.byteLength(value);
  }
  for (const [key, value] of Object.entries(map.binaryData ?? {})) {
    yield* because(`binaryData[${key}]`, key, configMapKeyErrors(key));
    bytes += Buffer.byteLength(value, 'base64');
  }
  if (bytes > BYTES_MAX) yield tooLong('', BYTES_MAX);
}

/** Rejects changes to `immutable` and to `fields` once the stored object has `immutable: true`. */
export function* validateFrozen<T extends ConfigMap | Secret>(
  object: T,
  old: T | undefined,
  fields: (keyof T & string)[],
): Errors {
  if (old?.immutable !== true) return;
  const why = 'field is immutable when `immutable` is set';
  if (object.immutable !== true) yield forbidden('immutable', why);
  for (const field of fields)
    if (!semanticEqual(object[field] ?? {}, old[field] ?? {})) yield forbidden(field, why);
}
