/** Which steps have a known result in which state. The generator and the shrinker produce no others. Pure. */
import { distinct } from '../model.ts';
import { type Lab, type Model, nodesOf, noLab, outcomes } from './model.ts';
import { type DataSequence, HOST_VOLUME, isUserAction, type Step, typeOf } from './sequence.ts';

/** What a user does with a released version. It keeps no record of the volumes of deleted pods. */
const BEFORE_UPDATE = /^(up|load|run pod|write|static pod|save|update)$/;

/**
 * Returns the possible states after the step, or undefined if one of the present states does not allow it.
 */
export function advance(models: readonly Model[], step: Step): Model[] | undefined {
  if (!models.every((model) => isAllowed(model, step) && allowsFault(model, step))) return undefined;
  return distinct(models.flatMap((model) => outcomes(model, step).map((outcome) => outcome.model)));
}

export function isValid({ steps, ...setup }: DataSequence): boolean {
  let models: Model[] | undefined = [noLab(setup)];
  for (const step of steps) models &&= advance(models, step);
  return models !== undefined;
}

function isAllowed({ setup, lab, backups }: Model, step: Step): boolean {
  if (setup.release !== undefined && !BEFORE_UPDATE.test(step.do)) return false;
  if (lab === undefined) return step.do === 'up' || (step.do === 'restore' && step.name in backups);

  const { nodes, pods } = lab.contents;
  switch (step.do) {
    case 'up':
      return step.nodes >= nodesOf(lab.contents).length;
    case 'update':
      return setup.release !== undefined;
    case 'restart':
      return !step.removesContainers || setup.driver === 'docker';
    case 'reset':
      return canReset(lab, step.name);
    case 'backup':
      return !(step.name in backups);
    case 'restore':
      return false;
    case 'remove':
      return 'node-2' in nodes;
    case 'run pod':
      if (step.volumes.length === 0 || (step.hasDatabase && step.volumes[0] === HOST_VOLUME)) return false;
      return lab.hasImage === true && step.node in nodes && !(step.name in pods);
    case 'write':
    case 'delete pod':
      return step.name in pods;
    case 'static pod':
      return lab.hasImage === true && step.node in nodes && step.text !== nodes[step.node]?.manifest;
    default:
      return true;
  }
}

/** A pod cannot start without the folder of its `local` volume, which a partial save does not bring back. */
function canReset({ saves, contents }: Lab, name: string): boolean {
  const save = saves[name];
  if (!save?.isPartial) return save !== undefined;
  return Object.values(save.pods).every(({ node, volumes }) =>
    volumes.every((volume) => typeOf(volume) !== 'local' || contents.nodes[node]?.folders[volume]),
  );
}

function allowsFault({ setup, lab }: Model, step: Step): boolean {
  const { fault } = step;
  if (fault === undefined) return true;
  if (setup.release !== undefined) return false;

  switch (fault.is) {
    case 'power cut':
      return fault.at === undefined || !(isUserAction(step) || step.do === 'restart');
    case 'second node down':
      return /^(save|reset|backup|remove)$/.test(step.do) && lab?.contents.nodes['node-2'] !== undefined;
    case 'disk filled by a pod':
      // The pods of the docker driver write to the engine's disk, which the test must not fill.
      return /^(save|reset|backup)$/.test(step.do) && setup.driver === 'netns' && lab?.hasImage === true;
    case 'disk filled by the host':
      return /^(save|reset|backup)$/.test(step.do);
  }
}
