/**
 * What must become of a lab's data in each step. Pure, and independent of kubelab's code.
 *
 * - A lab's data is whatever pods wrote to volumes, on each node and whether or not the pods still exist, and
 *   the static pod manifests. Saves and backups hold all of it.
 * - The node's own files and the host's `mounts` are not part of it, and no command changes them.
 * - A command either succeeds, or fails and changes nothing. What it reported as done survives a power cut.
 *
 * A step can have several outcomes. A run keeps those that agree with what it observes.
 */
import { isDeepStrictEqual } from 'node:util';
import { must } from '@kubelab/component-base';
import { UNDO } from '../model.ts';
import {
  type DataSequence,
  HOST_VOLUME,
  NODES,
  type NodeName,
  pathOf,
  type PodOptions,
  type Step,
  type Volume,
} from './sequence.ts';

export interface Folder {
  readonly text: string;
  readonly hasDatabase?: boolean;
}

export interface NodeData {
  folders: { [Name in Volume]?: Folder };
  manifest?: string | undefined;
}

/** What a save holds. */
export interface Contents {
  nodes: { [Name in NodeName]?: NodeData };
  shared?: Folder | undefined;
  pods: Record<string, PodOptions>;
}

interface Save extends Contents {
  /** True if an earlier version made the save, which then has only the claims of the built-in classes. */
  readonly isPartial: boolean;
}

export interface Lab {
  contents: Contents;
  saves: Record<string, Save>;
  hasImage?: boolean;
  /** The text of a file in each node's `/etc`, where it is known. */
  ownFiles: { [Name in NodeName]?: string | undefined };
}

export interface Model {
  /** Its `release` is deleted by the step `update`. */
  setup: Omit<DataSequence, 'steps'>;
  lab?: Lab | undefined;
  backups: Record<string, Lab>;
  onHost?: Folder | undefined;
}

export interface Outcome {
  readonly model: Model;
  readonly succeeds: boolean;
}

export const noLab = (setup: Model['setup']): Model => ({ setup, backups: {} });
export const nodesOf = ({ nodes }: Contents) => NODES.filter((name) => name in nodes);

export function folderOf({ lab, onHost }: Model, node: NodeName, volume: Volume): Folder | undefined {
  if (volume === HOST_VOLUME) return onHost;
  return volume === 'shared' ? lab?.contents.shared : lab?.contents.nodes[node]?.folders[volume];
}

export function hasData(node: NodeData | undefined): boolean {
  return node !== undefined && (node.manifest !== undefined || Object.keys(node.folders).length > 0);
}

/** The model must allow the step: see `allowed.ts`. */
export function outcomes(before: Model, step: Step): Outcome[] {
  const failed = { model: before, succeeds: false };
  const { nodes, pods = {} } = before.lab?.contents ?? {};
  // A drain protects pods without a controller, but a node that is down is not drained.
  const hasPod =
    step.fault?.is !== 'second node down' && Object.values(pods).some(({ node }) => node === 'node-2');
  if (step.do === 'remove' && !step.deletesData && (hasPod || hasData(nodes?.['node-2']))) return [failed];

  let after = applied(before, step);
  const isCutShort = step.fault?.is === 'power cut' && step.fault.at !== undefined;
  // The user repeats a reset that was cut short, although it may have done all of its work.
  if (isCutShort && step.do === 'reset') after = [...after, ...after.flatMap((each) => applied(each, step))];

  const succeeded = after.map((model) => ({ model, succeeds: true }));
  return mayFail(step) ? [failed, ...succeeded] : succeeded;
}

function mayFail({ fault, ...step }: Step): boolean {
  const copies = step.do === 'save' || step.do === 'backup';
  if (fault === undefined) return false;
  if (fault.is === 'power cut') return copies && fault.at !== undefined;
  if (fault.is === 'second node down') return copies || (step.do === 'remove' && !step.deletesData);
  return true;
}

function applied(before: Model, step: Step): Model[] {
  const model = structuredClone(before);
  if (step.do === 'down') return [{ ...model, lab: undefined }];
  if (step.do === 'restore') return [{ ...model, lab: structuredClone(must(model.backups[step.name])) }];

  const lab = (model.lab ??= { contents: { nodes: {}, pods: {} }, saves: {}, ownFiles: {} });
  const { contents } = lab;
  const save = (): Save => ({ ...structuredClone(contents), isPartial: model.setup.release !== undefined });

  switch (step.do) {
    case 'up':
      for (const name of NODES.slice(0, step.nodes)) contents.nodes[name] ??= { folders: {} };
      if (before.lab === undefined && !(step.fault && 'at' in step.fault)) lab.saves['first-ready'] = save();
      break;
    case 'load':
      lab.hasImage = true;
      break;
    case 'update': {
      const { release: _, ...setup } = model.setup;
      model.setup = setup;
      break;
    }
    case 'restart':
      if (step.removesContainers) lab.ownFiles = {};
      break;
    case 'save':
      lab.saves[step.name] = save();
      break;
    case 'backup':
      model.backups[step.name] = { ...structuredClone(lab), ownFiles: {} };
      break;
    case 'reset': {
      reset(lab, structuredClone(must(lab.saves[step.name])));
      const withEarlierUndo = structuredClone(model);
      lab.saves[UNDO] = save();
      // If nothing differs, kubelab may keep the earlier undo save.
      return isDeepStrictEqual(contents, lab.contents) ? [withEarlierUndo, model] : [model];
    }
    case 'remove':
      delete contents.nodes['node-2'];
      delete lab.ownFiles['node-2'];
      for (const [name, pod] of Object.entries(contents.pods))
        if (pod.node === 'node-2') delete contents.pods[name];
      break;
    case 'run pod': {
      const { do: _, name, text, fault: __, ...options } = step;
      contents.pods[name] = options;
      write(model, options, text);
      break;
    }
    case 'write':
      write(model, must(contents.pods[step.name]), step.text);
      break;
    case 'delete pod':
      delete contents.pods[step.name];
      break;
    case 'static pod':
      must(contents.nodes[step.node]).manifest = step.text;
      break;
  }
  return [model];
}

function write(model: Model, { node, volumes, hasDatabase }: PodOptions, text: string): void {
  const { contents, ownFiles } = must(model.lab);
  ownFiles[node] = text;

  for (const volume of volumes) {
    const isDatabase = hasDatabase === true && volume === volumes[0];
    const folder = { ...folderOf(model, node, volume), text, ...(isDatabase && { hasDatabase }) };
    if (volume === HOST_VOLUME) model.onHost = folder;
    else if (volume === 'shared') contents.shared = folder;
    else must(contents.nodes[node]).folders[volume] = folder;
  }
}

function reset(lab: Lab, { isPartial, ...saved }: Save): void {
  for (const name of NODES) {
    const [present, wanted] = [lab.contents.nodes[name], saved.nodes[name]];
    if (wanted === undefined) delete lab.ownFiles[name];
    if (!isPartial || wanted === undefined) continue;

    const { standard } = wanted.folders;
    const { standard: _, ...left } = structuredClone(present?.folders ?? {});
    saved.nodes[name] = { ...present, folders: { ...left, ...(standard && { standard }) } };
  }
  lab.contents = saved;
}

/** Returns the folders with data that a reset to this save leaves as they are, and therefore has to name. */
export function leftByReset({ contents, saves }: Lab, name: string): string[] {
  const save = must(saves[name]);
  const nodes = save.isPartial ? nodesOf(save) : [];
  const volumes = nodes.flatMap((node) => Object.keys(contents.nodes[node]?.folders ?? {}) as Volume[]);
  return volumes.flatMap((volume) => pathOf(volume) ?? []);
}
