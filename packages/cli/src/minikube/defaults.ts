/**
 * The defaults that `minikube config` stores. They are in kubelab's home, apart from those of a real
 * minikube.
 */
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { attempt, ifMissing, UsageError } from '@kubelab/component-base';
import { labHome } from '@kubelab/lab';
import { writeUserFile } from '../write-user-file.ts';
import type { Reporter } from '../reporter.ts';
import { readCall } from './core/command-line.ts';
import type { FlagsOf } from './core/commands.ts';
import { startSettings } from './core/start-settings.ts';

/** These are also flags of `start`. */
const KEYS =
  `profile cpus memory driver container-runtime kubernetes-version disk-size feature-gates insecure-registry
  bootstrapper rootless native-ssh host-only-cidr hyperv-virtual-switch disable-driver-mounts iso-url log_dir v`.split(
    /\s+/,
  );

/**
 * These settings tune minikube's reminders, its audit log and its cache, or ask for what a lab always does.
 */
export const UNUSED_KEY = /^(Want\w+|ReminderWaitPeriodInHours|MaxAuditEntries|EmbedCerts|cache)$/;

const asStartCall = (defaults: Defaults) =>
  readCall(['start', ...Object.entries(defaults).map(([key, value]) => `--${key}=${value}`)]);

export type Defaults = Readonly<Record<string, string | undefined>>;

const file = () => join(labHome(), '.minikube.json');

export async function readDefaults(): Promise<Defaults> {
  const text = (await readFile(file(), 'utf8').catch(ifMissing)) ?? '{}';
  const value: unknown = attempt(() => JSON.parse(text) as unknown);
  if (typeof value === 'object' && value !== null) return value as Defaults;
  throw new UsageError(`${file()} is damaged`, 'delete it');
}

/** Returns the stored defaults as flags, and warns about those that are ignored. */
export async function startDefaults(report: Reporter): Promise<FlagsOf<'start'>> {
  const { flags, notices } = asStartCall(await readDefaults());
  for (const notice of notices) report.warn(`warning: ${notice}`);
  return flags;
}

/** Removes the default if `value` is undefined. */
export async function setDefault(key: string, value: string | undefined): Promise<void> {
  if (!KEYS.includes(key))
    throw new UsageError(`the setting "${key}" is not supported`, `use ${KEYS.join(', ')}`);
  // Reject an invalid value now, and not at the next start.
  if (value !== undefined) startSettings(asStartCall({ [key]: value }).flags);

  const defaults = { ...(await readDefaults()), [key]: value };
  await mkdir(labHome(), { recursive: true, mode: 0o700 });
  await writeUserFile(file(), `${JSON.stringify(defaults, undefined, 2)}\n`);
}

export function removeDefaults(): Promise<void> {
  return rm(file(), { force: true });
}
