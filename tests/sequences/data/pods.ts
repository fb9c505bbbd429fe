/** The pods that write data, their volumes, and the scripts that write and read it. */
import { join } from 'node:path';
import { must } from '@kubelab/component-base';
import { execute, must as succeeded } from '../../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../../support/test-image.ts';
import { membersOf } from '../members.ts';
import type { Session } from '../session.ts';
import { apply, CORE, podSpec } from '../user-actions.ts';
import type { Folder, Model } from './model.ts';
import { type NodeName, pathOf, type PodOptions, typeOf, type Volume } from './sequence.ts';

export const SQLITE = '/usr/bin/sqlite3';
export const MANIFEST = '/etc/kubernetes/manifests/static.json';
export const OWN_FILE = '/etc/own-note';

const SQL = "sqlite3 -bail -cmd '.timeout 30000'";
const CREATE = `create table accounts(id integer primary key, balance, padding);
  insert into accounts select value, 1000, hex(randomblob(3000)) from generate_series(1, 2000)`;
const AUDIT = 'pragma integrity_check; select sum(balance) from accounts';
/** The result of `AUDIT` after any number of whole transactions. */
const BALANCED = 'ok 2000000';
/** Moves money from the start of the file to its end. The small cache forces the first half onto the disk. */
const TRANSFER = `pragma cache_size = 2; begin immediate; update accounts set balance = balance - 7 where id <= 10;
.shell usleep 25000
update accounts set balance = balance + 7 where id > 1990; commit;
.shell usleep 25000`;

export const writeImage = (path: string) => writeTestImage(path, must(findBusybox()), { programs: [SQLITE] });

const nameOf = (volume: Volume) => volume.replaceAll(/\W+/g, '-');
export const inPod = (volume: Volume) => `/volumes/${nameOf(volume)}`;

/** A `hostPath` PersistentVolume has one claim for all nodes, although each node has its own files. */
export function claimName(node: NodeName, volume: Volume): string {
  return /^(standard|local)/.test(volume) ? `${nameOf(volume)}-${node}` : nameOf(volume);
}

/** Replaces the files of the previous text. Like a careful application, it syncs what it has written. */
export function writeScript(folder: string, text: string): string {
  return `cd ${folder}; echo ${text} >note; chown 4321 note; chmod 640 note; ln -sfn files/${text} link
    rm -rf files; mkdir files; echo ${text} >files/${text}; sync note files/${text} files .`;
}

/** Returns when the pod's first transaction is done. */
export function createDatabaseScript(folder: string): string {
  return `cd ${folder}; [ -f db ] || { ${SQL} new '${CREATE}'; mv new db; sync .; }
    first() { ${SQL} db 'select balance from accounts where id = 1'; }
    before=$(first); while [ "$(first)" = "$before" ]; do usleep 200000; done`;
}

/** Prints one line, which `describe` predicts. Nodes may lack SQLite, so only a pod audits the database. */
export function readScript(folder: string, audits: boolean): string {
  const audit = audits ? `${SQL} db '${AUDIT}' 2>&1` : 'echo database';
  return `echo $(cd ${folder} 2>/dev/null || exit 0
    { cat note; stat -c '%u %a' note; readlink link; grep -H . files/*; } 2>/dev/null; [ ! -f db ] || ${audit})`;
}

export function describe(folder: Folder | undefined, audits: boolean): string {
  if (folder === undefined) return '';
  const { text, hasDatabase } = folder;
  const files = `${text} 4321 640 files/${text} files/${text}:${text}`;
  return hasDatabase ? `${files} ${audits ? BALANCED : 'database'}` : files;
}

export async function runInPod(session: Session, name: string, script: string): Promise<string> {
  const words = ['exec', name, '--', 'sh', '-c', script];
  return succeeded(`kubectl exec ${name}`, await session.lab.kubectl(words, { timeoutMs: 60_000 }));
}

/** Runs a script as `kubelab shell` does, but without the cost of a command. */
export async function runOnNode(
  session: Session,
  setup: Model['setup'],
  node: NodeName,
  script: string,
): Promise<string> {
  const pid = must((await membersOf(session, setup)).get(node)?.pid, `${node} is running`);
  // While a node boots, it still sees the host's files.
  const guarded = `[ $(stat -c %d /) != $1 ] || exit 99\n${script}`;
  const hostDevice = succeeded('stat', await execute('stat', ['-c', '%d', '/'])).trim();
  const words = [`--target=${pid}`, '--mount', 'sh', '-c', guarded, 'sh', hostDevice];
  return succeeded(`a script on ${node}`, await execute('nsenter', words));
}

export async function createPod(
  session: Session,
  setup: Model['setup'],
  name: string,
  { node, volumes, hasDatabase, nodeFolder }: PodOptions,
): Promise<void> {
  const mounts = [];
  for (const volume of volumes)
    mounts.push({ path: inPod(volume), source: await createVolume(session, setup, node, volume) });
  if (nodeFolder) mounts.push({ path: '/node', source: { hostPath: { path: nodeFolder } } });

  // The pod writes nothing by itself that could hide a loss when it restarts.
  const db = join(inPod(must(volumes[0])), 'db');
  const loop = hasDatabase ? `[ ! -f ${db} ] || yes '${TRANSFER}' | ${SQL} ${db}; sleep 1` : undefined;
  await apply(session, CORE, 'Pod', name, { spec: { ...specOf(setup, mounts, loop), nodeName: node } });
}

export function specOf(
  setup: Model['setup'],
  mounts: readonly { readonly path: string; readonly source: object }[],
  loop = 'sleep 3600',
): object {
  const container = {
    name: 'main',
    image: TEST_IMAGE,
    command: ['sh', '-c', `trap 'exit 0' TERM; while :; do ${loop}; done & wait`],
    volumeMounts: mounts.map(({ path }, at) => ({ name: `volume-${at}`, mountPath: path })),
  };
  const volumes = mounts.map(({ source }, at) => ({ name: `volume-${at}`, ...source }));
  return { ...podSpec(setup), containers: [container], volumes };
}

/** Creates the claim and the PersistentVolume that the volume needs, and returns its source in a pod. */
async function createVolume(
  session: Session,
  setup: Model['setup'],
  node: NodeName,
  volume: Volume,
): Promise<object> {
  const [type, path, name] = [typeOf(volume), pathOf(volume), claimName(node, volume)];
  const hostPath = { path, type: 'DirectoryOrCreate' };
  if (type === 'pod' || type === 'host') return { hostPath };

  const accessModes = [type === 'shared' ? 'ReadWriteMany' : 'ReadWriteOnce'];
  const storageClassName = path === undefined ? type : 'manual';
  const size = { storage: '10Mi' };
  if (type === 'local') await runOnNode(session, setup, node, `mkdir -p ${path}`);
  if (path !== undefined) {
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }];
    const local = {
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    };
    const spec = {
      accessModes,
      storageClassName,
      capacity: size,
      ...(type === 'local' ? local : { hostPath }),
    };
    await apply(session, '/api/v1', 'PersistentVolume', name, { spec });
  }

  await apply(session, CORE, 'PersistentVolumeClaim', name, {
    metadata: { annotations: type === 'standard' ? { 'volume.kubernetes.io/selected-node': node } : {} },
    spec: { accessModes, storageClassName, resources: { requests: size }, ...(path && { volumeName: name }) },
  });
  return { persistentVolumeClaim: { claimName: name } };
}
