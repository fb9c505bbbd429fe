import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { expecting } from '@kubelab/component-base/errors';
import { seenFromVm } from '../packages/lab/src/core/proxies.ts';
import { engineKind } from '../packages/lab/src/drivers/docker/probe.ts';
import { privateAuthorities } from '../packages/lab/src/folder/authorities.ts';
import { failingWith, NOT_INSTALLED, run } from '../packages/lab/src/run.ts';

/** The settings that npm needs during the image build to reach the same registry as on this machine. */
export interface NpmSettings {
  readonly npmrc: string;
  /** The CA certificates from npm's `ca` and `cafile` settings, in PEM format. */
  readonly authorities: string;
}

const TAKEN = /^(registry|@[^:]+:registry|proxy|https-proxy|noproxy|strict-ssl)$/;

export async function readNpmSettings(): Promise<NpmSettings> {
  const listed = await run(['npm', 'config', 'list', '--json'])
    .catch(failingWith(NOT_INSTALLED))
    .catch(
      (error: Error) => void process.stderr.write(`Warning: npm's settings are not used: ${error.message}\n`),
    );
  const config = JSON.parse(listed ?? '{}') as Record<string, unknown>;
  // Like npm, skip the files that this user may not read.
  const read = async (path: string) =>
    (await readFile(path, 'utf8').catch(expecting('ENOENT', 'EACCES'))) ?? '';
  const textOf = (key: string) => {
    const path = config[key];
    return typeof path === 'string' ? read(path.replace(/^~/, homedir())) : '';
  };
  // `npm config list` hides credentials, so they are read from the files.
  const files = await Promise.all(['globalconfig', 'userconfig'].map(async (key) => textOf(key)));
  const project = await read('.npmrc');
  return {
    npmrc: npmrcForBuild(config, [...files, project], process.env),
    authorities: [await textOf('cafile'), config['ca']]
      .flat()
      .filter((text) => typeof text === 'string')
      .join('\n'),
  };
}

/**
 * Returns an npmrc with the registry and proxy settings, and credentials for only those registries. Has no
 * side effects.
 */
export function npmrcForBuild(
  config: Readonly<Record<string, unknown>>,
  files: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): string {
  const settings = Object.entries(config)
    .filter(([key, value]) => TAKEN.test(key) && value !== null)
    .map(([key, value]) => `${key}=${[value].flat().join(',')}`);
  const hosts = settings.flatMap((line) => /registry=https?:(\/\/[^/]+)/.exec(line)?.[1] ?? []);
  const logins = files
    .flatMap((text) => text.split('\n'))
    .map((line) => line.trim())
    .filter((line) => hosts.some((host) => line.startsWith(`${host}/`)))
    .map((line) => line.replaceAll(/\$\{(\w+)\??\}/g, (_, name: string) => env[name] ?? ''));
  return `${[...settings, ...logins].join('\n')}\n`;
}

/**
 * Writes npm's settings and the private CA certificates to `.cache/machine` in the checkout, so that Compose
 * can use them too. Returns npm's registry and proxy URLs.
 */
export async function writeMachineSettings(): Promise<string[]> {
  const folder = join(import.meta.dirname, '../.cache/machine');
  const { npmrc, authorities } = await readNpmSettings();
  const { isInVm } = await engineKind();
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await writeFile(join(folder, 'npmrc'), isInVm ? seenFromVm(npmrc) : npmrc, { mode: 0o600 });
  await writeFile(join(folder, 'authorities.pem'), privateAuthorities(authorities).join(''));
  return npmrc.match(/(?<=^\S*(?:registry|proxy)=)https?:\S+/gm) ?? [];
}
