/**
 * Writes data to each kind of volume and to the file system of `node-1`, and checks later that nothing has
 * changed.
 */
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { execute, must, type TestLab } from '../support/lab.ts';
import { claimSpec, object, podSpec } from '../why/objects.ts';

/** Both functions throw on failure, and return the standard output. */
export interface LabTools {
  readonly kubelab: (words: readonly string[]) => Promise<string>;
  readonly kubectl: (words: readonly string[], input?: string) => Promise<string>;
}

export function toolsOf(lab: TestLab): LabTools {
  return {
    kubelab: (words) => lab.ok(words),
    kubectl: (words, input = '') => lab.kubectlOk(words, { input }),
  };
}

/**
 * Writes a `docker` wrapper that runs the shell code `action` instead of the commands that match the pattern.
 * Returns a `PATH` that finds it.
 */
export async function pathWithFault(folder: string, pattern: string, action: string): Promise<string> {
  const real = must('find docker', await execute('sh', ['-c', 'command -v docker'])).trim();
  const script = `#!/bin/sh\ndocker=${real}\ncase "$*" in ${pattern}) ${action}; exit;; esac\nexec "$docker" "$@"\n`;
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, 'docker'), script, { mode: 0o755 });
  return `${folder}:${process.env.PATH}`;
}

/** Makes this process use such a wrapper until the result is disposed of. */
export async function breakDocker(folder: string, pattern: string, action: string): Promise<Disposable> {
  const { PATH } = process.env;
  process.env.PATH = await pathWithFault(join(folder, 'programs'), pattern, action);
  return { [Symbol.dispose]: () => void Object.assign(process.env, { PATH }) };
}

/** Files for the test image. As in the real image, an engine copies them into a node's new volumes. */
export const IMAGE_FILES = [
  'var/lib/dpkg/status',
  'var/cache/old',
  'var/mail/old',
  'root/.profile',
  'home/node/a',
];

/** Every lab keeps these folders. */
const USUAL = [
  '/mnt/data',
  '/data',
  '/opt/local-path-provisioner',
  '/tmp',
  '/var/lib',
  '/srv',
  '/home',
  '/root',
];
/** Compose does not keep these. */
const UNUSUAL = ['', '/opt', '/etc', '/usr/local/bin'];
const WAIT_MS = 240_000;

/** Fills the current folder. One name is too long for a plain tar header, and one is not UTF-8. */
const FILL = `echo "$PWD" >note; chown 1234:5678 note; chmod 4750 note; touch -d '2020-02-02 02:02:02' note
  ln note hard; ln -s /nowhere soft; chown -h 77:88 soft; mkdir -m 1733 empty; mkfifo pipe
  echo long >${'n'.repeat(200)}; echo bytes >"$(printf 'a\\351\\200 b')"; chown 42:43 .; chmod 2770 .`;
const DESCRIBE = `stat -c '%F %a %u:%g %h' . *; stat -c %Y note; ls | od -c; readlink soft; cat note nn* a*`;

const ON_NODE = {
  nodeSelector: { 'kubernetes.io/hostname': 'node-1' },
  tolerations: [{ operator: 'Exists' }],
};

function staticVolume(name: string, source: object): object {
  const onNode = { key: 'kubernetes.io/hostname', operator: 'In', values: ['node-1'] };
  const spec = {
    ...source,
    storageClassName: name,
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Mi' },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
  };
  return object('v1', 'PersistentVolume', name, { spec });
}

/** Returns a Deployment that mounts each kind of volume below `/v`, and the objects that it needs. */
function keeper(folders: readonly string[]): object[] {
  const classes = ['standard', 'shared', 'host', 'local'];
  const volumes = [
    ...classes.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
    ...folders.map((folder, index) => ({
      name: `path-${index}`,
      hostPath: { path: `${folder}/kept-by-pod` },
    })),
  ];
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/v/${name}` }));
  const labels = { app: 'keeper' };
  const template = { metadata: { labels }, spec: podSpec({ volumeMounts }, { ...ON_NODE, volumes }) };
  return [
    staticVolume('host', { hostPath: { path: '/mnt/kept-host' } }),
    staticVolume('local', { local: { path: '/mnt/kept-local' } }),
    ...classes.map((name) =>
      object('v1', 'PersistentVolumeClaim', name, { spec: claimSpec({ storageClassName: name }) }),
    ),
    object('apps/v1', 'Deployment', 'keeper', { spec: { selector: { matchLabels: labels }, template } }),
  ];
}

/**
 * Needs the test image. Returns the function that checks the data. `file` is a text file on this machine,
 * which is copied to the node.
 */
export async function fillNode(
  { kubelab, kubectl }: LabTools,
  file: string,
  { isCompose = false } = {},
): Promise<() => Promise<void>> {
  const folders = isCompose ? USUAL : [...USUAL, ...UNUSUAL];
  const byShell = folders.map((folder) => `${folder}/kept-by-shell`).join(' ');
  const inEach = (paths: string, script: string) => `for each in ${paths}; do cd $each; ${script}; done`;
  const onNode = (script: string) => kubelab(['shell', 'node-1', '--', 'sh', '-ec', script]);
  const inPod = (name: string, script: string) =>
    eventually(
      `${name} runs`,
      () => kubectl(['exec', name, '--', 'sh', '-ec', script]).catch(() => undefined),
      WAIT_MS,
      1000,
    );

  const manifest = JSON.stringify(object('v1', 'Pod', 'static', { spec: podSpec() }));
  await onNode(`mkdir -p /mnt/kept-local ${byShell}; ${inEach(byShell, FILL)}`);
  await onNode(`echo '${manifest}' >/etc/kubernetes/manifests/static.json`);
  await kubelab(['cp', file, 'node-1:/root/kept-by-cp']);
  await kubectl(
    ['create', '-f-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: keeper(folders) }),
  );
  await inPod('deployment/keeper', 'echo running');
  await kubectl(['exec', 'deployment/keeper', '--', 'sh', '-ec', inEach('/v/*', FILL)]);

  const describe = async () => ({
    // A loss must fail the comparison, not the wait for the pod.
    volumes: await inPod('deployment/keeper', `set +e; exec 2>&1; ${inEach('/v/*', DESCRIBE)}; true`),
    files: await onNode(
      `${inEach(byShell, DESCRIBE)}; cat /root/kept-by-cp /etc/kubernetes/manifests/static.json`,
    ),
    staticPod: await inPod('static-node-1', 'hostname'),
  });
  const before = await describe();
  assert.equal(before.volumes.match(/^regular file 4750 1234:5678 2$/gm)?.length, 2 * (folders.length + 4));
  return async () => assert.deepEqual(await describe(), before);
}
