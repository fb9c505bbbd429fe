/** Which steps must succeed in which state. The generator and the shrinker produce no others. Pure. */
import {
  distinct,
  hasApi,
  hasContainers,
  matchEntries,
  type Model,
  type NodeModel,
  nodeOf,
  noLab,
  outcomes,
  settingOf,
} from './model.ts';
import { type Entry, type Sequence, type Step, type Up, VERSION_5 } from './sequence.ts';
import { entriesOf, SETTINGS, type Settings } from './settings.ts';

/** What a user does with a released version before updating. */
const BEFORE_UPDATE = /^(update|stop|kill|save|backup|load|configmap|run pod|scale|expose|label|write .*)$/;
/** After these commands are interrupted, the user may also go on with another one. */
const MAY_BE_ABANDONED = /^(up|start|stop|save|reset|minikube addons)$/;
const MAY_BE_REPEATED = /^(remove|backup|restore|load|down|kill|minikube node (stop|start|delete))$/;

/**
 * Returns the possible states after the step, or undefined if one of the present states does not allow it.
 */
export function advance(models: readonly Model[], step: Step): Model[] | undefined {
  if (!models.every((model) => isAllowed(model, step))) return undefined;

  const next = distinct(models.flatMap((model) => outcomes(model, step)));
  return next.every(hasDistinctPorts) ? next : undefined;
}

export function isValid({ steps, ...setup }: Sequence): boolean {
  if (setup.release === VERSION_5 && setup.isMinikube) return false;

  let models: Model[] | undefined = [noLab(setup)];
  for (const step of steps) models &&= advance(models, step);
  return models !== undefined;
}

function isAllowed(lab: Model, step: Step): boolean {
  const { phase, unfinished, setup } = lab;
  if (step.interruption !== undefined && !mayInterrupt(lab, step)) return false;
  if (setup.release !== undefined && phase !== 'absent' && !BEFORE_UPDATE.test(step.do)) return false;
  if (lab.isOutdated && (!/^(up|start|stop|down)$/.test(step.do) || 'member' in step || step.interruption))
    return false;
  if (step.do === 'down') return phase !== 'absent' || unfinished !== undefined;
  if (step.do === 'update') return phase !== 'absent' && setup.release !== undefined;
  if (phase === 'absent' && unfinished !== undefined) return false;
  if (phase === 'absent')
    return step.do === 'up' ? isValidUp(lab, step) : step.do === 'restore' && canRestore(lab);
  if (step.do === 'reset') return step.name in lab.saves;
  if (unfinished === 'reset') return false;

  // `up` and `start` leave a paused or disconnected member as it is, and wait for it until they time out.
  const faults = Object.values(lab.faults);
  const canStart = faults.every((fault) => fault === 'down');
  if (step.do === 'up') return canStart && isValidUp(lab, step);
  if (step.do === 'start' && step.member === undefined) return canStart;
  if (step.do === 'stop' && step.member === undefined) return !faults.includes('cut');

  return unfinished === undefined && phase === 'running' && isAllowedWhileRunning(lab, step);
}

function isAllowedWhileRunning(lab: Model, step: Step): boolean {
  const { contents, faults, setup } = lab;
  const isHealthy = Object.keys(faults).length === 0;
  const hasImage = lab.hasImage === true || !hasContainers(lab);
  const isRunning = (node: string) => nodeOf(lab, node) !== undefined && !(node in faults);
  const canRemove = (node: string) => nodeOf(lab, node) !== undefined && contents.nodes.length > 1;
  // The control plane of a light lab with the docker driver is one container.
  const hasOwnProcess = (member: string) =>
    nodeOf(lab, member) !== undefined ||
    (/^(etcd|apiserver|lb|scheduler|controller-manager)-1$/.test(member) &&
      !(setup.isLight && setup.driver === 'docker'));

  switch (step.do) {
    case 'stop':
    case 'kill':
    case 'pause':
    case 'cut':
      return hasOwnProcess(step.member ?? '') && !((step.member ?? '') in faults);
    case 'start':
      return faults[step.member ?? ''] === 'down';
    case 'resume':
      return faults[step.member] === 'paused';
    case 'reconnect':
      return faults[step.member] === 'cut';
    case 'write file':
      return hasContainers(lab) && isRunning(step.node);
    case 'edit kubeconfig':
      return true;
    default:
  }

  if (!hasApi(lab) || (step.do.startsWith('minikube') && !setup.isMinikube)) return false;
  switch (step.do) {
    case 'remove':
      // Deleting a claim needs the controllers.
      if (nodeOf(lab, step.node)?.volume !== undefined && !isHealthy) return false;
      return canRemove(step.node) && (step.isForced === true || (faults[step.node] ?? 'down') === 'down');
    case 'minikube node delete':
      return (
        canRemove(step.node) &&
        nodeOf(lab, step.node)?.volume === undefined &&
        (faults[step.node] ?? 'down') === 'down'
      );
    case 'minikube node stop':
      return isRunning(step.node);
    case 'minikube node start':
      return faults[step.node] === 'down';
    case 'minikube node add':
      return isHealthy && isValidUp(lab, { do: 'up', nodes: contents.nodes.length + 1 });
    case 'minikube addons':
      return (
        entriesOf(step.settings).length === 1 &&
        Object.entries(faults).every(([member, fault]) => fault === 'down' && nodeOf(lab, member)) &&
        contents.nodes.some(({ name }) => isRunning(name))
      );
    case 'save':
    case 'backup':
      // With the docker driver, a node's volumes are read through its container.
      return setup.driver !== 'docker' || isHealthy;
    case 'load':
      return isHealthy;
    case 'join':
      return isHealthy && !hasContainers(lab) && lab.guest === undefined;
    case 'leave':
      return isHealthy && lab.guest === 'joined';
    case 'run pod':
      return hasImage && isRunning(step.node) && !(step.name in contents.pods);
    case 'delete pod':
      return step.name in contents.pods;
    case 'scale':
      return hasImage;
    case 'label':
      return nodeOf(lab, step.node) !== undefined;
    case 'write volume':
      return isHealthy && isRunning(step.node) && settingOf(lab, 'storage') === 'true';
    case 'configmap':
      return step.text !== undefined || step.name in contents.configMaps;
    default:
      return step.do === 'expose';
  }
}

function mayInterrupt({ setup }: Model, step: Step): boolean {
  if (setup.release !== undefined) return false;
  return (
    MAY_BE_ABANDONED.test(step.do) ||
    (MAY_BE_REPEATED.test(step.do) && step.interruption?.isRepeated === true)
  );
}

function isValidUp(lab: Model, { flags, file, nodes, apiservers }: Up): boolean {
  const { setup, contents } = lab;
  const entries = file?.nodes ?? [];
  if (!areValidSettings(lab, { ...file?.settings, ...flags })) return false;
  if (entriesOf(file?.settings).some(([name]) => SETTINGS[name].file === undefined)) return false;
  if (file?.nodes !== undefined && (entries.length === 0 || nodes !== undefined)) return false;
  if (!hasContainers(lab) && entries.some(({ mounts, ports }) => mounts ?? ports)) return false;
  if (setup.release === VERSION_5 && entries.some(({ name }) => name !== undefined)) return false;
  // With the default timings, a standby would take over whenever the machine is busy for three seconds.
  if ((apiservers ?? 1) > 1 && (setup.isLight || setup.timings === 'lab')) return false;

  // `up` rejects a request for fewer nodes or API servers than the lab has.
  if ((apiservers ?? Infinity) < lab.apiservers || (nodes ?? Infinity) < contents.nodes.length) return false;
  const matched = matchEntries(contents.nodes, entries).filter(([, node]) => node !== undefined);
  if (entries.length > 0 && matched.length < contents.nodes.length) return false;

  const names = entries.flatMap(({ name }) => name ?? []);
  if (new Set(names).size < names.length) return false;
  return (
    Math.max(nodes ?? 0, entries.length) <= (hasContainers(lab) ? 3 : 4) && isClear(contents.nodes, entries)
  );
}

/** Reports whether the entries have only one reading. That is in doubt only if they add nodes. */
function isClear(nodes: readonly NodeModel[], entries: readonly Entry[]): boolean {
  const matches = matchEntries(nodes, entries);
  const added = matches.flatMap(([entry, node]) => (node === undefined ? entry : []));
  if (added.length === 0) return true;
  if (added.some(({ name }) => name?.startsWith('node-'))) return false;

  // A new name may also be an attempt to rename a node, unless it follows the nodes' entries or those have
  // names.
  const areNamed = matches.every(([{ name }, node]) => name || !node);
  const areLast = matches.findIndex(([, node]) => node === undefined) === nodes.length;
  if (entries.length - added.length < nodes.length || !(areNamed || areLast)) return false;

  // After a removal, the file may still have the entry of the removed node.
  const hasGap = nodes.some(({ index }) => index > nodes.length);
  return !hasGap || (added.length === 1 && areNamed);
}

function areValidSettings(lab: Model, settings: Settings): boolean {
  return entriesOf(settings).every(([name]) => {
    if (SETTINGS[name].addon !== undefined) return lab.setup.release !== VERSION_5;
    if (name === 'proxyMode') return hasContainers(lab);
    // A control plane in containers keeps the flags that it was created with.
    return !name.endsWith('Arg') || lab.setup.driver !== 'docker' || lab.phase === 'absent';
  });
}

/** A restored lab may get other host ports than the ones in the backup. */
function canRestore({ backup }: Model): boolean {
  if (backup === undefined) return false;
  const states = [backup.contents, ...Object.values(backup.saves)];
  return states.every(({ nodes }) => nodes.every(({ ports }) => ports.length === 0));
}

function hasDistinctPorts({ contents }: Model): boolean {
  const ports = contents.nodes.flatMap((node) => node.ports);
  return new Set(ports).size === ports.length;
}
