/** A temporary folder that holds every file that a command may change, with one light lab in it. */
import assert from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import type { Node } from '@kubelab/api';
import {
  type DiskOutcome,
  type DiskScenario,
  eachDiskFault,
  runWithDiskFault,
} from '@kubelab/component-base/testing';
import { LabFolder, openFolder } from '@kubelab/lab';
import { createObject, patchObject, readApiText } from '@kubelab/lab/api';
import { freePort, withdrawClaim, writeClaim } from '@kubelab/lab/folder';
import { membersOf } from '@kubelab/lab/plan';
import { bundleMembers } from '@kubelab/lab/processes';
import { SaveFolder } from '@kubelab/lab/saves';

const KUBELAB = join(import.meta.dirname, '../../.cache/members/current/kubelab.js');
const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';
export const UP = ['up', '--light', '--driver=hollow'];

/** These are most of the calls in a new lab. The `pki` package tests them without starting a lab for each. */
export const CERTIFICATES = /^(create|read|write|mkdir|rename) home\/disk\/(pki|members\/)/;
/**
 * One loop makes the same call for every member. Its first round, for etcd, and the nodes' rounds are tested.
 */
const OTHER_MEMBERS = /\/(apiserver|lb|controller-manager|scheduler|dashboard)-1(\.cut|\.log)? #|node-1\.cut/;

export const root = realpathSync(mkdtempSync(join(tmpdir(), 'kubelab-disk-')));
export const folder = new LabFolder('disk', join(root, 'home'));
export const saves = new SaveFolder(folder.images);
export const userFile = (name: string) => join(root, 'user', name);
const volumeFile = join(folder.data('shared-volumes'), 'pvc-1/work');
/** Hollow labs save volume data only on Linux. */
const hasVolumes = process.platform === 'linux';

const env = {
  ...process.env,
  HOME: userFile(''),
  KUBECONFIG: userFile('config'),
  KUBELAB_HOME: dirname(folder.path),
  KUBELAB_CLAIMS: join(root, 'claims'),
  TMPDIR: join(root, 'tmp'),
  DOCKER_HOST: `unix://${root}/no-engine.sock`,
  NODE_COMPILE_CACHE: join(import.meta.dirname, '../../node_modules/.cache/kubelab'),
};
for (const path of [env.HOME, env.TMPDIR]) mkdirSync(path);

// The lab has its own claims folder, so that other labs do not change its calls. To avoid their ports,
// reserve some on the machine, and let a neighbour in the lab's folder claim all the rest.
const ownPorts = await Promise.all(Array.from({ length: 60 }, freePort));
const allPorts = Array.from({ length: 30_000 }, (_, port) => port);
const neighbour = { folder: root, subnet: 0, ports: allPorts.filter((port) => !ownPorts.includes(port)) };
const neighbourFile = join(env.KUBELAB_CLAIMS, 'neighbour.json');
writeFileSync(join(root, 'lab.json'), '');
await writeClaim({ ...neighbour, ports: ownPorts });
await bundleMembers();
after(async () => {
  await discardLab();
  await withdrawClaim(root);
  rmSync(root, { recursive: true });
});

const command = (words: readonly string[]) => ({
  args: ['--v8-pool-size=1', KUBELAB, ...words, '--name', folder.name],
  env,
});

/** Runs a command without a fault. It must succeed, or else fail with the message `alreadyDone`. */
export async function kubelab(words: readonly string[], alreadyDone?: RegExp): Promise<DiskOutcome> {
  const outcome = await runWithDiskFault(command(words), { root: join(root, 'nothing') });
  assert.ok(outcome.ended === 'done' || alreadyDone?.test(outcome.output), `${words[0]}: ${outcome.output}`);
  return outcome;
}

export async function discardLab(): Promise<void> {
  if (existsSync(folder.socket)) {
    const lab = await openFolder(folder);
    await lab.driver.stopAll(lab);
  }
  for (const path of [env.KUBELAB_HOME, env.KUBELAB_CLAIMS])
    rmSync(path, { recursive: true, force: true, maxRetries: 5 });
  mkdirSync(env.KUBELAB_CLAIMS);
  writeFileSync(neighbourFile, JSON.stringify(neighbour));
}

/** Creates a lab whose work is `kept`, with a save of that name. */
export async function createLab(...flags: string[]): Promise<void> {
  await discardLab();
  await kubelab([...UP, ...flags]);
  await createObject(await openFolder(folder), CONFIG_MAPS, { metadata: { name: 'work' } });
  await setWork('kept');
  await kubelab(['save', 'kept']);
}

/** The user's work is a text in both a ConfigMap and a volume. */
export async function setWork(text: string): Promise<void> {
  await patchObject(await openFolder(folder), `${CONFIG_MAPS}/work`, { data: { text } });
  mkdirSync(dirname(volumeFile), { recursive: true });
  writeFileSync(volumeFile, `work: ${text}`);
}

const textOf = (configMap: string) => (JSON.parse(configMap) as { data: { text: string } }).data.text;

export async function assertWork(text: string): Promise<void> {
  assert.equal(textOf(await readApiText(await openFolder(folder), `${CONFIG_MAPS}/work`)), text);
  if (hasVolumes) assert.equal(readFileSync(volumeFile, 'utf8'), `work: ${text}`);
}

/** Checks the nodes in both the API and the lab's plan. */
export async function assertNodes(...names: string[]): Promise<void> {
  const lab = await openFolder(folder);
  const { items } = JSON.parse(await readApiText(lab, '/api/v1/nodes')) as { items: Node[] };
  const lists = [
    items.map(({ metadata }) => metadata.name),
    membersOf(lab.plan, 'node').map(({ name }) => name),
  ];
  assert.deepEqual(lists, [names, names]);
}

/** Validates a save against its checksums, and returns the work in it. */
export async function workIn(name: string): Promise<string | undefined> {
  const save = await saves.read(name);
  const stored = (await saves.objectsOf(save)).get('/registry/configmaps/default/work');
  if (stored === undefined) return undefined;
  const text = textOf(Buffer.from(stored.value, 'base64').toString());
  if (hasVolumes) assert.ok(readFileSync(join(saves.dataOf(save), 'shared.tar')).includes(`work: ${text}`));
  return text;
}

/** Copies a file or folder, and returns the function that puts the copy back. */
export function snapshot(path: string): () => void {
  const copy = join(mkdtempSync(join(root, 'copy-')), 'copy');
  cpSync(path, copy, { recursive: true, filter: (source) => source !== folder.socket });
  return () => {
    rmSync(path, { recursive: true, force: true });
    cpSync(copy, path, { recursive: true });
  };
}

interface CommandScenario extends Pick<DiskScenario, 'prepare'> {
  /** Each matches calls to leave out. */
  readonly except?: readonly RegExp[];
  /** Checks that the user has lost nothing. This must hold however the command ends. */
  readonly kept?: () => unknown;
  /** Checks that the job is done. `output` is what the command with the fault printed. */
  readonly done: (output: string) => unknown;
  /** The default is to run the same command again, which must succeed. */
  readonly repeat?: () => unknown;
  /** Skips the repetition if an earlier fault has left the same files. */
  readonly repeatsOncePerState?: boolean;
}

/** Defines the two tests of a command: one fails each call, and the other kills the command at each write. */
export function testCommand(
  title: string,
  words: readonly string[],
  setUp: () => Promise<CommandScenario>,
): void {
  const seen = new Set<string>();
  for (const effect of ['fail', 'kill'] as const)
    test(`${title}: ${effect === 'fail' ? 'each call fails' : 'killed at each write'}`, async (t) => {
      const { kept, done, repeat = () => kubelab(words), ...scenario } = await setUp();
      const leftOut = [OTHER_MEMBERS, ...(scenario.except ?? [])];
      const except = new RegExp(leftOut.map(({ source }) => source).join('|'));
      const check = async ({ ended, output }: DiskOutcome, call: string | undefined) => {
        await kept?.();
        assert.ok(existsSync(neighbourFile), "another lab's claim was deleted");
        if (ended === 'failed') assertExplains(output, call);
        if (ended !== 'done') {
          if (scenario.repeatsOncePerState === true && !isNewState(seen)) return;
          await repeat();
          await kept?.();
        }
        await done(output);
      };
      t.diagnostic(await eachDiskFault({ ...scenario, except, root, effect, run: command(words), check }));
    });
}

/** Compares the names of the files, and the contents of the state and the lock apart from numbers. */
function isNewState(seen: Set<string>): boolean {
  const names = [env.KUBELAB_HOME, env.KUBELAB_CLAIMS]
    .filter(existsSync)
    .flatMap((path) => readdirSync(path, { recursive: true, encoding: 'utf8' }))
    .map((name) => name.replaceAll(/[\da-f-]{36}|(?<=\.restore-disk\.)\w+/g, '*'));
  const files = [
    join(folder.path, 'lab.json'),
    join(folder.path, 'lab.copy.json'),
    join(saves.path, '.lock'),
  ];
  const contents = files.filter(existsSync).map((file) => readFileSync(file, 'utf8').replaceAll(/\d+/g, '0'));
  const state = JSON.stringify([names.toSorted(), contents]);
  return !seen.has(state) && Boolean(seen.add(state));
}

/** The error must give the cause, a path in the top-level folder of the failed call, and the next step. */
function assertExplains(output: string, call: string | undefined): void {
  const message = /^Error: [^]*EIO[^]*^Hint: .*/m.exec(output)?.[0];
  assert.ok(message !== undefined, 'the error lacks the cause or the next step');
  assert.ok(message.includes(join(root, call?.split(/[ /]/)[1] ?? '')), 'the error lacks the path');
}
