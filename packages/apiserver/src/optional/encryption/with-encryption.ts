import { resources } from '@kubelab/api/server';
import { counter, errorMessage, gauge } from '@kubelab/component-base';
import type { Context } from '../../context.ts';
import { followFile, readText } from '../../flag-files.ts';
import { ReloadMetrics } from '../../reload-metrics.ts';
import type { Store } from '../../store/store.ts';
import { type EncryptionRule, parseEncryptionConfig } from './config.ts';
import { EncryptedStore } from './encrypted-store.ts';
import type { KmsProvider } from './kms.ts';
import { ValueTransformer } from './transformer.ts';

const RELOADS = {
  reloads: counter(
    'apiserver_encryption_config_controller_automatic_reloads_total',
    'Reloads of the encryption configuration.',
    ['apiserver_id_hash', 'status'],
  ),
  last: gauge(
    'apiserver_encryption_config_controller_automatic_reload_last_timestamp_seconds',
    'The time of the last reload.',
    ['apiserver_id_hash', 'status'],
  ),
  info: gauge(
    'apiserver_encryption_config_controller_last_config_info',
    'The hash of the configuration in use.',
    ['apiserver_id_hash', 'hash'],
  ),
};

/**
 * Wraps the store with the encryption that is configured in the file at `path`. Throws a TypeError if the
 * file is invalid.
 */
export async function withEncryption(
  store: Store,
  { path, reloads }: { readonly path: string; readonly reloads: boolean },
  context: Context<unknown>,
): Promise<Store> {
  let plugins: readonly KmsProvider[] = [];
  /**
   * Builds a transformer from the file's content. The previous KMS plugin clients are closed once the new
   * ones have started.
   */
  const transformerOf = async (content: string) => {
    const rules = parseEncryptionConfig(content);
    const started = await startPlugins(rules, context);
    for (const plugin of plugins) plugin.close();
    plugins = started;
    return new ValueTransformer(rules, resources, new Map(started.map((plugin) => [plugin.name, plugin])));
  };
  context.signal.addEventListener('abort', () => plugins.forEach((plugin) => plugin.close()), { once: true });
  let text = '';
  let encrypted: EncryptedStore;
  try {
    text = readText(path);
    encrypted = new EncryptedStore(store, await transformerOf(text), () => plugins);
  } catch (error) {
    throw new TypeError(`--encryption-provider-config ${path}: ${errorMessage(error)}`, { cause: error });
  }

  if (reloads) {
    const metrics = new ReloadMetrics(RELOADS, text, context);
    const apply = async (next: string) => {
      encrypted.useTransformer(await metrics.countingFailure(() => transformerOf(next)));
      metrics.reloaded(next);
    };
    followFile({ path, what: 'encryption configuration', text, apply }, context);
  }
  return encrypted;
}

/** Starts one plugin client for each name. Resources can share a plugin. */
async function startPlugins(
  rules: readonly EncryptionRule[],
  context: Context<unknown>,
): Promise<readonly KmsProvider[]> {
  const settings = rules.flatMap(({ providers }) =>
    providers.flatMap((one) => ('kms' in one ? [one.kms] : [])),
  );
  if (settings.length === 0) return [];
  const { KmsProvider: Plugin } = await import('./kms.ts');
  const byName = new Map(settings.map((one) => [one.name, one]));
  const plugins = [...byName.values()].map((one) => new Plugin(one, context));
  await Promise.all(plugins.map((plugin) => plugin.start()));
  return plugins;
}
