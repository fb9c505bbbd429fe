/** Explains why a PersistentVolumeClaim is not bound, and why a PersistentVolume cannot be used. */
import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodTemplateSpec,
  StorageClass,
} from '@kubelab/api';
import { isNodeReady } from '@kubelab/api/conditions';
import { formatLabelSelector, labelSelectorMatcher } from '@kubelab/api/labels';
import { nodeSelectorMatcher } from '@kubelab/api/node-affinity';
import { isTerminating } from '@kubelab/api/pods';
import { compareQuantities } from '@kubelab/api/quantity';
import { storageClassOf } from '@kubelab/api/storage-class';
import {
  claimNamesOf,
  isReservedFor,
  NO_PROVISIONER,
  SELECTED_NODE,
  volumeMismatch,
} from '@kubelab/api/volume-match';
import { advise, change } from './changes.ts';
import {
  because,
  CHECK_CONTROLLER,
  conditionText,
  eventText,
  type Explanation,
  type Facts,
  findEvent,
  healthy,
  kubectlIn,
  nameOf,
  patch,
  patchIn,
  said,
  some,
  through,
  title,
  waitThen,
} from './facts.ts';
import { NODES, PODS, STORAGE_CLASSES, VOLUMES } from './kinds.ts';
import { claimsTiedTo, isSilent, isStoredOnNodes, lostNodeStep, whyNotReady } from './node.ts';
import { inTrouble } from './pods.ts';
import { type Known, type Rules, subjectOf } from './rules.ts';
import { whyWorkloadLacksPods, workloadWith } from './workloads.ts';

interface Related {
  classes: readonly StorageClass[];
  volumes: readonly PersistentVolume[];
}
type Claim = Known<PersistentVolumeClaim, Related>;

export const claimRules: Rules<PersistentVolumeClaim, Related> = {
  needsController: true,
  async gather({ metadata, spec, status }, look) {
    if (status?.phase === 'Bound')
      return {
        awaited: look.isAsked
          ? await look.optional(look.cluster.about(VOLUMES, spec?.volumeName))
          : undefined,
      };
    const [classes, volumes, pods] = await Promise.all([
      look.cluster.list<StorageClass>(STORAGE_CLASSES),
      look.cluster.list<PersistentVolume>(VOLUMES),
      look.isAsked ? look.list<Pod>(PODS) : [],
    ]);
    const users = pods.filter((pod) => claimNamesOf(pod).includes(metadata.name));
    const mounts = (template: PodTemplateSpec) =>
      template.spec?.volumes?.some((each) => each.persistentVolumeClaim?.claimName === metadata.name) ===
      true;
    const awaited =
      look.isAsked && users.length === 0
        ? await workloadWith(mounts, look)
        : await look.about(PODS, inTrouble(users));
    return { classes, volumes, awaited };
  },
  explain(facts, awaited) {
    const { spec, status } = facts.object;
    if (status?.phase === 'Bound') {
      if (facts.awaited?.isGone === true)
        return because(
          'claim',
          `${title(facts)} is bound to volume ${spec?.volumeName}, which does not exist.`,
          [],
          'Create a PersistentVolume with that name for the same storage.',
        );
      const volume = facts.awaited?.object;
      const state =
        volume !== undefined && isTerminating(volume) ? 'is marked for deletion' : 'cannot be used';
      if (awaited !== undefined)
        return through(`${title(facts)} is bound, but its volume ${state}.`, awaited);
      return (
        whyNotResized(facts) ??
        healthy(
          `${title(facts)} is bound to volume ${spec?.volumeName}.`,
          'its phase, size and volume, but not the storage behind it',
        )
      );
    }
    const evidence = [`phase ${status?.phase}`, eventText(facts.events[0])];
    if (spec?.volumeName) return whyNotBoundTo(facts, spec.volumeName, evidence);
    if (!waitsForPod(facts)) return whyNoVolume(facts, evidence);
    const workload = whyWorkloadLacksPods(facts, `${title(facts)} has no volume yet`, awaited);
    if (workload !== undefined) return workload;
    const answer = `${title(facts)} gets its volume when a pod that uses it is scheduled.`;
    return awaited === undefined
      ? because('unused', answer, evidence, 'Create a pod that uses the claim.')
      : through(answer, awaited, ...evidence);
  },
};

/** Reports whether this claim prevents the pods that use it from being scheduled. */
export function blocksScheduling(facts: Facts): boolean {
  const claim = facts as Claim;
  return (
    facts.object === undefined ||
    isTerminating(claim.object) ||
    (claim.object.status?.phase !== 'Bound' && !waitsForPod(claim))
  );
}

function classOf({ object, classes }: Claim): StorageClass | undefined {
  return classes?.find(({ metadata }) => metadata.name === storageClassOf(object));
}

function waitsForPod(facts: Claim): boolean {
  const { metadata, spec } = facts.object;
  const hasNode = metadata.annotations?.[SELECTED_NODE] !== undefined;
  if (classOf(facts)?.provisioner === NO_PROVISIONER && nearestVolume(facts) !== undefined) return false;
  return classOf(facts)?.volumeBindingMode === 'WaitForFirstConsumer' && !hasNode && !spec?.volumeName;
}

function whyReserved(
  facts: Claim,
  volume: PersistentVolume,
  evidence: readonly (string | undefined)[],
): Explanation {
  const answer = `${title(facts)} cannot bind to volume ${nameOf(volume)}, which is Released and still reserved for a deleted claim.`;
  const release = patchIn(undefined, `pv/${nameOf(volume)}`, { spec: { claimRef: null } });
  const policy = volume.spec?.persistentVolumeReclaimPolicy;
  const next =
    policy === 'Retain'
      ? advise`Remove the volume's \`claimRef\` with ${change('release-volume', release)}. Its data is kept.`
      : `Use another volume. This one has the reclaim policy ${policy}, so its data may be destroyed at any time.`;
  return because('released', answer, evidence, next);
}

function whyNotBoundTo(facts: Claim, name: string, evidence: readonly (string | undefined)[]): Explanation {
  const volume = facts.volumes?.find((each) => nameOf(each) === name);
  const { namespace, name: other } = volume?.spec?.claimRef ?? {};
  const recreate = 'recreate the claim without `volumeName`';
  if (volume === undefined) {
    const state = facts.object.status?.phase === 'Lost' ? 'has lost its volume' : 'asks for volume';
    return because(
      'claim',
      `${title(facts)} ${state} ${name}, which does not exist.`,
      evidence,
      `Create a PersistentVolume with that name, or ${recreate}.`,
    );
  }
  if (volume.status?.phase === 'Released') return whyReserved(facts, volume, evidence);
  if (other !== undefined && !isReservedFor(volume, facts.object))
    return because(
      'claim',
      `${title(facts)} asks for volume ${name}, which belongs to claim ${namespace}/${other}.`,
      evidence,
      `Use that claim, or ${recreate}.`,
    );
  if (facts.events[0]?.reason !== 'VolumeMismatch')
    return because(
      'starting',
      `${title(facts)} is not bound to volume ${name} yet.`,
      evidence,
      CHECK_CONTROLLER,
    );
  const next =
    "Make the volume's class, size, access modes and volume mode match the claim, or recreate the claim to match the volume.";
  return because(
    'claim',
    `${title(facts)} does not match volume ${name}.`,
    [...evidence, ...differences(volume, facts.object).map((each) => `the volume ${each}`)],
    next,
  );
}

function whyNoVolume(facts: Claim, evidence: readonly (string | undefined)[]): Explanation {
  const {
    object: { metadata },
    classes = [],
    volumes = [],
  } = facts;
  const className = storageClassOf(facts.object);
  const earlier = volumes.find(
    (volume) =>
      volume.status?.phase === 'Released' &&
      storageClassOf(volume) === className &&
      volume.spec?.claimRef?.name === metadata.name &&
      volume.spec.claimRef.namespace === metadata.namespace,
  );
  const provisioner = classOf(facts)?.provisioner;
  const isStatic = provisioner === undefined || provisioner === NO_PROVISIONER;
  if (earlier !== undefined && isStatic) return whyReserved(facts, earlier, evidence);
  const without = `${title(facts)} has no volume because`;
  const existing = `storage classes: ${some(classes.map(nameOf)) || 'none'}`;
  const create = 'a PersistentVolume whose class, size and access modes match the claim';
  const near = isStatic ? nearestVolume(facts) : undefined;
  // A class that only pairs claims with volumes needs no StorageClass object.
  const isClassMissing =
    className !== '' &&
    provisioner === undefined &&
    !volumes.some((each) => storageClassOf(each) === className);
  const useClass = `Recreate the claim with a class that exists, create that class, or create ${create}.`;
  if (near !== undefined && (!isClassMissing || near.differences.length === 1))
    return because(
      'claim',
      `${without} ${isClassMissing ? `StorageClass ${className} does not exist` : 'no available volume matches it'}. ` +
        `The nearest volume, ${near.name}, ${near.differences.join(', and ')}.`,
      isClassMissing ? [existing] : [],
      isClassMissing
        ? useClass
        : 'Create a PersistentVolume that matches the claim, or recreate the claim to match an available volume.',
    );
  if (isClassMissing)
    return because(
      'claim',
      `${without} StorageClass ${className} does not exist.`,
      [...evidence, existing],
      useClass,
    );
  if (isStatic)
    return because(
      'claim',
      `${without} no available volume matches it, and none is provisioned for it.`,
      [...evidence, existing],
      `Create ${create}, or recreate the claim with a class that has a provisioner.`,
    );
  const failure = findEvent(facts, ['ProvisioningFailed']);
  if (failure !== undefined && failure === facts.events[0])
    return because(
      'claim',
      `${without} provisioning has failed.`,
      evidence,
      'Fix the error in the event. Most fields of a claim can only be changed by recreating it.',
    );
  const next = waitThen(
    `install or start the provisioner ${provisioner}, or recreate the claim with another class.`,
  );
  return because(
    'claim',
    `${without} the provisioner ${provisioner} has not created one.`,
    [...evidence, existing],
    next,
  );
}

/** Returns what keeps a volume from being bound to a claim, as clauses about the volume. */
function differences(volume: PersistentVolume, claim: PersistentVolumeClaim): string[] {
  const { capacity, accessModes = [], volumeMode, claimRef } = volume.spec ?? {};
  const { spec } = claim;
  const [size = '0', wanted = '0'] = [capacity?.['storage'], spec.resources?.requests?.['storage']];
  const mode = spec.accessModes?.find((each) => !accessModes.includes(each));
  const holder = claimRef && `${claimRef.namespace}/${claimRef.name}`;
  const isOwn = isReservedFor(volume, claim);
  const found = [
    !isOwn &&
      storageClassOf(volume) !== storageClassOf(claim) &&
      `has the class "${storageClassOf(volume)}" instead of "${storageClassOf(claim)}"`,
    compareQuantities(size, wanted) < 0 && `has ${size} instead of the requested ${wanted}`,
    mode !== undefined && `has the access mode ${accessModes.join(', ')} instead of ${mode}`,
    volumeMode !== spec.volumeMode && `has the volume mode ${volumeMode} instead of ${spec.volumeMode}`,
    !isOwn &&
      !labelSelectorMatcher(spec.selector ?? {}).matches(volume.metadata.labels) &&
      `lacks the selected labels ${formatLabelSelector(spec.selector)}`,
    holder !== undefined &&
      !isOwn &&
      `is ${volume.status?.phase === 'Bound' ? 'already bound to' : 'reserved for'} claim ${holder}`,
  ].filter((each) => each !== false);

  // The clauses above put the usual reasons into words. The binder's rule has further ones.
  const mismatch = volumeMismatch(volume, claim);
  return found.length === 0 && mismatch !== undefined ? [`is unsuitable (${mismatch})`] : found;
}

/**
 * Finds the volume with the fewest differences, preferring the claim's class. Returns undefined if one
 * matches.
 */
function nearestVolume({ object, volumes = [] }: Claim) {
  const isOther = (volume: PersistentVolume) => storageClassOf(volume) !== storageClassOf(object);
  const [best] = volumes
    .filter((volume) => !isOther(volume) || volume.spec?.claimRef === undefined)
    .map((volume) => ({
      name: nameOf(volume),
      differences: differences(volume, object),
      rank: Number(isOther(volume)),
    }))
    .toSorted((a, b) => a.rank - b.rank || a.differences.length - b.differences.length);
  return best?.differences.length === 0 ? undefined : best;
}

function whyNotResized(facts: Claim): Explanation | undefined {
  const { spec, status } = facts.object;
  const [wanted, size] = [spec?.resources?.requests?.['storage'], status?.capacity?.['storage']];
  if (wanted === undefined || size === undefined || compareQuantities(wanted, size) <= 0) return undefined;
  const conditions = (status?.conditions ?? []).filter(({ type }) => type !== 'Unused');
  const next = conditions.some(({ type }) => type === 'FileSystemResizePending')
    ? 'Start or restart a pod that uses the claim, so that its node grows the file system.'
    : waitThen("check that the resizer of the volume's driver is running.");
  return because(
    'resize',
    `${title(facts)} has not grown from ${size} to ${wanted} yet.`,
    [...conditions.map(conditionText), eventText(facts.events[0])],
    next,
  );
}

/** Whether the facts are about a volume that none of the working nodes can reach. */
export function isStranded(facts: Facts): boolean {
  return (facts as Facts & { nodes?: readonly Node[] }).nodes?.some(isNodeReady) === false;
}

export const volumeRules: Rules<PersistentVolume, { nodes: readonly Node[] }> = {
  needsController: true,
  async gather({ spec }, look) {
    const required = spec?.nodeAffinity?.required;
    return required === undefined
      ? {}
      : { nodes: (await look.list<Node>(NODES)).filter(nodeSelectorMatcher(required)) };
  },
  explain(facts) {
    const {
      object: { spec, status },
      nodes,
    } = facts;
    const claim = `${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`;
    const policy = spec?.persistentVolumeReclaimPolicy;
    const evidence = [
      said(`phase ${status?.phase}`, status?.message),
      `reclaim policy ${policy}`,
      eventText(facts.events[0]),
    ];
    const remove = kubectlIn(undefined, 'delete', `pv/${facts.subject.name}`);
    if (status?.phase === 'Released' && policy === 'Retain') {
      const answer = `${title(facts)} is Released: its claim ${claim} was deleted, and no other claim can bind to it.`;
      const release = change('release-volume', patch(facts, { spec: { claimRef: null } }));
      return because(
        'released',
        answer,
        evidence,
        advise`To reuse it with its data, remove its \`claimRef\` with ${release}.`,
      );
    }
    if (status?.phase === 'Released' || status?.phase === 'Failed') {
      const next = advise`Check that its provisioner is running.
          If you no longer need its data, run ${change('delete-volume', remove)} and clean up its storage.`;
      return because(
        'reclaim',
        `${title(facts)} has not been reclaimed since its claim ${claim} was deleted.`,
        evidence,
        next,
      );
    }
    if (nodes?.length === 0)
      return because(
        'node',
        `${title(facts)} is tied to a node that does not exist.`,
        [`nodeAffinity: ${JSON.stringify(spec?.nodeAffinity?.required)}`],
        isStoredOnNodes(facts.object)
          ? advise`Add the node that its \`nodeAffinity\` selects.
              A volume that you create for another node does not have its data.
              ${lostNodeStep(undefined, status?.phase === 'Bound' ? [claim] : [])}`
          : 'Add a node that its `nodeAffinity` selects.',
      );
    const node = isStranded(facts) ? nodes?.[0] : undefined;
    const down = node && whyNotReady(node);
    if (node !== undefined && down !== undefined) {
      const claims = isSilent(node) ? claimsTiedTo(node, [facts.object], nodes ?? []) : [];
      const steps = claims.length === 0 ? down : advise`${down} ${lostNodeStep(node, claims)}`;
      const cause = { ...down, ...steps, culprit: subjectOf(NODES, node) };
      return through(`${title(facts)} is on a node that is down.`, cause);
    }
    if (status?.phase !== 'Bound' && status?.phase !== 'Available')
      return because('starting', `${title(facts)} is not available yet.`, evidence, CHECK_CONTROLLER);
    const state =
      status.phase === 'Bound'
        ? `is bound to claim ${claim}`
        : `is available${spec?.claimRef ? ` for claim ${claim}` : ''}`;
    return healthy(`${title(facts)} ${state}.`, 'its phase and node affinity, but not the storage behind it');
  },
};
