import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { copyFile, mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Namespace, ServiceAccount } from '@kubelab/api';
import { createClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { execute, ROOT, type TestLab } from './lab.ts';

/**
 * Terminal sessions in a text format that tests replay:
 *
 *     == Objects are counted            a session, which has a namespace and a folder of its own ($NS is the
 *                                       namespace); `(since 1.28)` at the end limits it to that kubectl
 *                                       version and newer
 *     $ kubectl get configmaps \        a command for the shell; `> ` continues it
 *     > -o name | wc -l
 *     1                                 its output, without regard to the width of columns
 *     until $ kubectl get pods          a command that is repeated until its output matches the lines below
 *     web-… Running …                   `…` matches any text; on a line of its own, it matches any number of
 *                                       lines
 *     exit 1                            its exit code, if that is not 0
 */
export interface Session {
  readonly title: string;
  /** The oldest kubectl version that supports this session. */
  readonly since: string | undefined;
  readonly steps: readonly Step[];
}

interface Step {
  readonly command: string;
  readonly isRepeated: boolean;
  readonly expected: readonly string[];
}

/** Parses the sessions from a file in `tests/kubectl`. */
export function sessionsOf(file: string): Session[] {
  return parseSessions(readFileSync(join(ROOT, 'tests/kubectl', file), 'utf8'));
}

const STEP_TIMEOUT_MS = 120_000;

function parseSessions(text: string): Session[] {
  return text
    .split(/^== /m)
    .slice(1)
    .map((part) => {
      const end = part.indexOf('\n');
      const steps = part
        .slice(end + 1)
        .split(/^(?=(?:until )?\$ )/m)
        .filter((step) => step.trim() !== '');
      const title = part.slice(0, end).trim();
      const since = /\(since (1\.\d+)\)$/.exec(title)?.[1];
      return { title, since, steps: steps.map(parseStep) };
    });
}

function parseStep(text: string): Step {
  const [first = '', ...rest] = text.trimEnd().split('\n');
  const isRepeated = first.startsWith('until ');
  const firstOutput = rest.findIndex((line) => !line.startsWith('> '));
  const more = firstOutput < 0 ? rest : rest.slice(0, firstOutput);
  const command = [first.slice(first.indexOf('$ ') + 2), ...more.map((line) => line.slice(2))].join('\n');
  return { command, isRepeated, expected: firstOutput < 0 ? [] : rest.slice(firstOutput) };
}

interface Place {
  readonly kubectl: string;
  readonly namespace: string;
}

/**
 * Replays a session with `place.kubectl`. It runs in a new namespace and a new folder, both named
 * `place.namespace`.
 */
export async function repeatSession(lab: TestLab, session: Session, place: Place): Promise<void> {
  const env = await prepareFolder(lab, place);
  const config = JSON.parse(await readFile(env.KUBECONFIG, 'utf8')) as {
    contexts: { context: { namespace?: string } }[];
  };
  for (const { context } of config.contexts) context.namespace = place.namespace;
  await writeFile(env.KUBECONFIG, JSON.stringify(config));
  await withNamespace(lab, place.namespace, () => runSteps(session, env));
}

/** Creates and deletes the namespace through the API, which costs much less than starting kubectl. */
async function withNamespace(lab: TestLab, name: string, run: () => Promise<void>): Promise<void> {
  const config = await loadKubeconfig(lab.kubeconfig, { userAgent: 'test' });
  const client = createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
  try {
    await client.create(Namespace, { metadata: { name }, spec: {} });
    // Pods are rejected until their service account exists.
    const account = { namespace: name, name: 'default' };
    await eventually('the service account exists', () => client.get(ServiceAccount, account), 60_000);
    await run();
    await client.delete(Namespace, { name });
  } finally {
    client.close();
  }
}

/** Creates a session's folder, and returns the environment for its commands. */
async function prepareFolder(lab: TestLab, { kubectl, namespace }: Place) {
  const folder = join(lab.home, namespace);
  await mkdir(join(folder, 'bin'), { recursive: true });
  await symlink(kubectl, join(folder, 'bin/kubectl'));
  const env = {
    NS: namespace,
    HOME: folder,
    KUBECONFIG: join(folder, 'kubeconfig'),
    KUBECACHEDIR: join(lab.home, 'kube-cache'),
    PATH: `${join(folder, 'bin')}:${process.env['PATH']}`,
  };
  await copyFile(lab.kubeconfig, env.KUBECONFIG);
  return env;
}

async function runSteps(session: Session, env: Readonly<Record<string, string>>): Promise<void> {
  for (const { command, isRepeated, expected } of session.steps) {
    const run = async () => {
      const words = ['-c', `cd "$HOME" && { ${command}\n} 2>&1`];
      const { code, stdout } = await execute('sh', words, { env, timeoutMs: STEP_TIMEOUT_MS });
      return code === 0 ? stdout : `${stdout.trimEnd()}\nexit ${code}`;
    };
    const pattern = patternOf(expected.map((line) => line.replaceAll('$NS', env['NS'] ?? '')));
    let output = await run();
    if (isRepeated && !pattern.test(tidy(output)))
      await eventually(
        command,
        async () => {
          output = await run();
          return pattern.test(tidy(output));
        },
        STEP_TIMEOUT_MS,
        500,
      ).catch(() => undefined);
    assert.ok(pattern.test(tidy(output)), `$ ${command}\n${output}\n--- expected:\n${expected.join('\n')}`);
  }
}

/** Older versions of kubectl read Endpoints to describe a Service, which makes the server send a warning. */
const ENDPOINTS_WARNING = 'Warning: v1 Endpoints is deprecated';
/** kubectl 1.33 may log this if its own `--timeout` ends a watch within a second. */
const SHORT_WATCH_WARNING = 'err="very short watch: ';

/** Removes irrelevant differences, such as column widths and output that depends on the kubectl version. */
const tidy = (output: string): string =>
  output
    .split('\n')
    .map((line) => line.trim().replaceAll(/\s+/g, ' '))
    .filter(
      (line) => line !== '' && !line.startsWith(ENDPOINTS_WARNING) && !line.includes(SHORT_WATCH_WARNING),
    )
    .map((line) => `${line}\n`)
    .join('');

function patternOf(expected: readonly string[]): RegExp {
  const lines = tidy(expected.join('\n')).split('\n').slice(0, -1);
  const patterns = lines.map((line) =>
    line === '…' ? '(?:.*\\n)*?' : `${line.split('…').map(literally).join('.*?')}\\n`,
  );
  return new RegExp(`^${patterns.join('')}$`);
}

const literally = (text: string): string => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/**
 * Whether this kubectl version can replay the session. `version` is, for example, `1.27`, or `installed` if
 * the version is unknown.
 */
export function canRepeat({ since }: Session, version: string): boolean {
  const minor = (text: string) => Number(text.split('.')[1] ?? Infinity);
  return since === undefined || minor(version) >= minor(since);
}
