/** Compares a lab's data with the model, both on the nodes and as the pods see it. */
import { join } from 'node:path';
import { must } from '@kubelab/component-base';
import type { Problem } from '../checks.ts';
import type { RunOptions } from '../run.ts';
import type { Session } from '../session.ts';
import { CORE } from '../user-actions.ts';
import { run } from './disk.ts';
import { folderOf, type Model, nodesOf } from './model.ts';
import { claimName, describe, inPod, MANIFEST, OWN_FILE, readScript, runInPod, runOnNode } from './pods.ts';
import { HOST_VOLUME, type NodeName, pathOf, type Volume, VOLUMES } from './sequence.ts';

/** The folder in the user's home that every node mounts. */
export const HOST_FOLDER = 'from-host';
/** The pod that fills the disk. It has no data, and the model does not follow it. */
export const FILLER = 'filler';

interface Pod {
  readonly metadata: { readonly name: string; readonly labels?: { readonly text?: string } };
  readonly status: { readonly containerStatuses?: { readonly state: object }[] };
}

interface PersistentVolume {
  readonly spec: {
    readonly claimRef?: { readonly name: string };
    readonly csi?: { readonly volumeAttributes?: { readonly path?: string } };
  };
}

/** Returns the problems of the first group of checks that has any. The later groups are more expensive. */
export async function problemsOf(
  session: Session,
  model: Model,
  { ignored }: RunOptions,
): Promise<Problem[]> {
  const groups = model.lab ? [checkHost, checkNodes, checkPods, checkPodViews] : [checkHost];
  for (const group of groups) {
    const problems: Problem[] = [];
    for await (const problem of group(session, model)) problems.push(problem);
    if (problems.some(({ check }) => !ignored?.includes(check))) return problems;
  }
  return [];
}

function* compare(check: string, what: string, found: unknown, wanted: string): Generator<Problem> {
  if (found !== wanted) yield { check, detail: `${what}: found "${String(found)}", expected "${wanted}"` };
}

async function* checkHost({ userHome }: Session, { onHost }: Model): AsyncGenerator<Problem> {
  const found = await run('sh', '-c', readScript(join(userHome, HOST_FOLDER), false));
  yield* compare('mounts', "the host's folder", found.trim(), describe(onHost, false));
}

async function* checkNodes(session: Session, model: Model): AsyncGenerator<Problem> {
  const { contents, ownFiles } = must(model.lab);
  const names = (await session.list<Pod>('/api/v1/nodes')).map(({ metadata }) => metadata.name);
  const problems = [...compare('nodes', 'the nodes', names.join(), nodesOf(contents).join())];
  if (problems.length > 0) return yield* problems;

  const persistent = await session.list<PersistentVolume>('/api/v1/persistentvolumes');
  const provisioned = (node: NodeName, volume: Volume) =>
    persistent.find(({ spec }) => spec.claimRef?.name === claimName(node, volume))?.spec.csi
      ?.volumeAttributes;
  const volumes = VOLUMES.filter((volume) => volume !== HOST_VOLUME);

  for (const node of nodesOf(contents)) {
    const paths = volumes.map((volume) => pathOf(volume) ?? provisioned(node, volume)?.path ?? '/none');
    const script = [
      `echo $(grep -so '"text":"[^"]*' ${MANIFEST} | cut -d'"' -f4)`,
      `echo $(cat ${OWN_FILE} 2>/dev/null)`,
      ...paths.map((path) => readScript(path, false)),
    ];
    const [manifest, own, ...lines] = (await runOnNode(session, model.setup, node, script.join('\n'))).split(
      '\n',
    );

    for (const [at, volume] of volumes.entries())
      yield* compare(
        'data',
        `${volume} on ${node}`,
        lines[at],
        describe(folderOf(model, node, volume), false),
      );
    yield* compare('manifests', `the manifest on ${node}`, manifest, contents.nodes[node]?.manifest ?? '');
    if (ownFiles[node]) yield* compare('own files', `${OWN_FILE} on ${node}`, own, ownFiles[node]);
  }
}

async function* checkPods(session: Session, { lab }: Model): AsyncGenerator<Problem> {
  const { contents } = must(lab);
  const pods = (await session.list<Pod>(`${CORE}/pods`)).filter(({ metadata }) => metadata.name !== FILLER);
  const found = pods.map(({ metadata }) =>
    [metadata.name, ...[metadata.labels?.text ?? []].flat()].join(' '),
  );
  const statics = Object.entries(contents.nodes).flatMap(([node, { manifest }]) =>
    manifest === undefined ? [] : `static-${node} ${manifest}`,
  );
  const wanted = [...Object.keys(contents.pods), ...statics];

  for (const problem of compare('pods', 'the pods', found.toSorted().join(), wanted.toSorted().join()))
    yield { ...problem, mayHeal: true };
  for (const { metadata, status } of pods)
    if (!('running' in (status.containerStatuses?.[0]?.state ?? {})))
      yield {
        check: 'pods',
        detail: `${metadata.name} is not running: ${JSON.stringify(status)}`,
        mayHeal: true,
      };
}

/** A pod may still have mounted a folder that a command has replaced. */
async function* checkPodViews(session: Session, model: Model): AsyncGenerator<Problem> {
  for (const [name, { node, volumes }] of Object.entries(must(model.lab).contents.pods)) {
    const script = volumes.map((volume) => readScript(inPod(volume), true)).join('\n');
    const lines = (await runInPod(session, name, script)).split('\n');

    for (const [at, volume] of volumes.entries()) {
      const folder = folderOf(model, node, volume);
      const check = folder?.hasDatabase ? 'database' : 'data';
      yield* compare(check, `${volume} in ${name}`, lines[at], describe(folder, true));
    }
  }
}
