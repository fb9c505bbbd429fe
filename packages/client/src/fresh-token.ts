/**
 * Provides tokens that change while a process runs, from a token file that is rewritten or from an exec
 * plugin (`users[].user.exec` in a kubeconfig).
 */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type Clock, errorMessage } from '@kubelab/component-base';

/** How long a token file is cached, as in client-go. */
const FILE_TTL_MS = 60_000;
/** A credential is renewed this long before it expires, so that it does not expire during a request. */
const EARLY_MS = 10_000;
const EXEC_TIMEOUT_MS = 60_000;
const OUTPUT_BYTES_MAX = 1 << 20;
const API_GROUP = 'client.authentication.k8s.io';

export interface ExecConfig {
  readonly apiVersion?: string;
  readonly command?: string;
  readonly args?: readonly string[] | null;
  readonly env?: readonly { readonly name: string; readonly value: string }[] | null;
  readonly installHint?: string;
  readonly provideClusterInfo?: boolean;
}

export interface ExecCredential {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  readonly expirationTimestamp?: string;
}

/** Returns a cached credential. After `expire`, the next call gets a new one. */
export type Cached<T> = (() => Promise<T>) & { readonly expire: () => void };

/**
 * Returns a function that reads the token from `file` and caches it for a minute. If the file can no longer
 * be read, the last token is used.
 */
export function tokenOfFile(file: string, clock: Clock): Cached<string | undefined> {
  let token: string | undefined;
  let untilMs = -Infinity;
  const read = async () => {
    if (clock.monotonic() < untilMs) return token;
    untilMs = clock.monotonic() + FILE_TTL_MS;
    try {
      token = (await readFile(file, 'utf8')).trim();
    } catch (error) {
      if (token === undefined) throw error;
    }
    return token;
  };
  return Object.assign(read, { expire: () => void (untilMs = -Infinity) });
}

/**
 * Returns a function that gets a credential from an exec plugin. The plugin is run again when the credential
 * expires, and concurrent requests share one run.
 */
export function credentialOfProgram(
  exec: ExecConfig,
  { folder, cluster, clock }: { readonly folder: string; readonly cluster: object; readonly clock: Clock },
): Cached<ExecCredential> {
  let running: Promise<ExecCredential> | undefined;
  let known: ExecCredential | undefined;
  const get = async () => {
    const expires = known?.expirationTimestamp;
    if (known !== undefined && (expires === undefined || Date.parse(expires) - EARLY_MS > clock.now()))
      return known;
    running ??= run(exec, folder, cluster).finally(() => (running = undefined));
    return (known = await running);
  };
  return Object.assign(get, { expire: () => void (known = undefined) });
}

async function run(exec: ExecConfig, folder: string, cluster: object): Promise<ExecCredential> {
  const { apiVersion = '', command = '', args, env, installHint, provideClusterInfo } = exec;
  if (!apiVersion.startsWith(`${API_GROUP}/`))
    throw new Error(`exec: apiVersion must be in group ${API_GROUP}`);
  const spec = { interactive: false, ...(provideClusterInfo === true ? { cluster } : {}) };
  const info = { apiVersion, kind: 'ExecCredential', spec };
  // A name with a slash is relative to the kubeconfig. Other names are looked up in PATH.
  const program = command.includes('/') ? path.resolve(folder, command) : command;
  const environment = {
    ...process.env,
    ...Object.fromEntries((env ?? []).map(({ name, value }) => [name, value])),
    KUBERNETES_EXEC_INFO: JSON.stringify(info),
  };
  const options = { env: environment, timeout: EXEC_TIMEOUT_MS, maxBuffer: OUTPUT_BYTES_MAX };
  const output = await new Promise<string>((resolve, reject) => {
    execFile(program, args ?? [], options, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      // EACCES can also mean that the program is missing. The search fails with EACCES if PATH includes a
      // folder that the user cannot read, which is common after `su`.
      const isMissing = error.code === 'ENOENT' || (error.code === 'EACCES' && !program.includes('/'));
      const why = isMissing ? `executable ${command} not found` : stderr.trim() || errorMessage(error);
      const hint = isMissing && installHint ? `\n${installHint}` : '';
      reject(new Error(`getting credentials: exec: ${why}${hint}`, { cause: error }));
    });
  });
  return credentialIn(output, apiVersion);
}

function credentialIn(output: string, apiVersion: string): ExecCredential {
  const fail = (why: string) => new Error(`getting credentials: exec plugin: ${why}`);
  let answer: { kind?: string; apiVersion?: string; status?: ExecCredential };
  try {
    answer = JSON.parse(output) as typeof answer;
  } catch (error) {
    throw fail(`decoding stdout: ${errorMessage(error)}`);
  }
  if (answer.apiVersion !== apiVersion)
    throw fail(`configured to use API version ${apiVersion}, plugin returned version ${answer.apiVersion}`);
  const { status } = answer;
  if (!status?.token && !(status?.clientCertificateData && status.clientKeyData))
    throw fail("didn't return a token or cert/key pair");
  return status;
}
