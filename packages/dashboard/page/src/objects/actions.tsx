/**
 * The buttons of an object's page. Every write names the object's UID, so it cannot hit a newer object of
 * that name.
 */
import { fieldOf } from '@kubelab/inspect/recording';
import { useState } from 'preact/hooks';
import { ApiError, kube, mergePatch } from '../api/http.ts';
import { useCan } from '../api/use-can.ts';
import { Button } from '../shell/button.tsx';
import { Command } from '../shell/command.tsx';
import { confirmAction } from '../shell/dialog.tsx';
import { notifyDone, notifyOnError } from '../shell/notices.tsx';
import { link, route } from '../shell/route.ts';
import { type AnyObject, idOf, kindParts, objectParts } from './kinds.ts';
import { RollBack } from './roll-back.tsx';
import { Scale } from './scale.tsx';
import { type ActionProps, actionOn, kubectl, pathOfTarget, titleOf } from './target.ts';

const RESTARTED_AT = 'kubectl.kubernetes.io/restartedAt';
const RESTARTABLE = new Set(['deployments.apps', 'statefulsets.apps', 'daemonsets.apps']);

/** What else is deleted with an object of these kinds. */
const ALSO_DELETED: Readonly<Record<string, string>> = {
  namespaces: 'Every object in the namespace is deleted with it, including its PersistentVolumeClaims.',
  'customresourcedefinitions.apiextensions.k8s.io':
    'Every object of this kind is deleted with it, in all namespaces.',
  persistentvolumeclaims: 'Unless its volume has the reclaim policy Retain, the data is deleted too.',
  nodes: 'The pods on the node are deleted too.',
};

export function ObjectActions(props: ActionProps) {
  const { target, object } = props;
  const id = idOf(target.kind);
  const mayRollOut = useCan(actionOn(target, 'patch')) === true && RESTARTABLE.has(id);
  const isPaused = fieldOf(object.spec, 'paused') === true;
  return (
    <div class="actions">
      {target.kind.subresources.includes('scale') && <Scale {...props} />}
      {mayRollOut && isPaused && (
        <span class="quiet">Paused. Resume the rollout to restart or roll back.</span>
      )}
      {mayRollOut && <Rollout {...props} verb={isPaused ? 'resume' : 'restart'} />}
      {mayRollOut && !isPaused && id === 'deployments.apps' && <RollBack {...props} />}
      {target.kind.verbs.includes('delete') && <Delete {...props} />}
    </div>
  );
}

function Rollout({ target, object, refresh, verb }: ActionProps & { readonly verb: 'restart' | 'resume' }) {
  const [isSending, setSending] = useState(false);
  const send = async () => {
    const annotations = { [RESTARTED_AT]: new Date().toISOString() };
    const spec = verb === 'resume' ? { paused: null } : { template: { metadata: { annotations } } };
    const result = await mergePatch(pathOfTarget(target), { metadata: { uid: object.metadata.uid }, spec });

    const isPaused = fieldOf(fieldOf(result, 'spec'), 'paused') === true;
    const done =
      verb === 'resume'
        ? 'was resumed'
        : isPaused
          ? 'has been paused, and restarts when it is resumed'
          : 'is restarting';
    notifyDone(`${titleOf(target)} ${done}.`, kubectl(target, `rollout ${verb}`));
    await refresh();
  };
  const onClick = ({ detail }: MouseEvent) => {
    if (isSending || detail > 1) return;
    setSending(true);
    notifyOnError(() => send().finally(() => setSending(false)));
  };
  return (
    <Button aria-busy={isSending} onClick={onClick}>
      {verb === 'resume' ? 'Resume' : 'Restart'}
    </Button>
  );
}

function Delete({ target, object, refresh }: ActionProps) {
  const { kind, namespace, name } = target;
  const mayDelete = useCan(actionOn(target, 'delete'));
  const command = kubectl(target, 'delete');

  const remove = async () => {
    const question = (
      <>
        <p>{ALSO_DELETED[idOf(kind)] ?? 'The objects that it owns are deleted with it.'}</p>
        <Command text={command} />
      </>
    );
    if (!(await confirmAction(`Delete ${titleOf(target)}?`, `Delete ${name}`, question))) return;

    const preconditions = { uid: object.metadata.uid };
    const body = { kind: 'DeleteOptions', apiVersion: 'v1', propagationPolicy: 'Background', preconditions };
    const left = await kube<Partial<AnyObject>>(pathOfTarget(target), { method: 'DELETE', body }).catch(
      (error: unknown) => {
        if (!(error instanceof ApiError) || !/precondition/i.test(error.message)) throw error;
        throw new Error(`${titleOf(target)} was recreated in the meantime. The new object was not deleted.`);
      },
    );

    const isTerminating = left.metadata?.deletionTimestamp !== undefined;
    notifyDone(`${titleOf(target)} ${isTerminating ? 'is being' : 'was'} deleted.`, command);
    // The page of an object with finalizers says what it waits for. The user may also have moved on.
    const isHere = link(route.value.parts) === link(objectParts(kind, namespace, name));
    if (isTerminating && fieldOf(left.metadata, 'finalizers') !== undefined) await refresh();
    else if (isHere) location.hash = link(kindParts(kind));
  };

  return (
    mayDelete === true && (
      <Button class="is-danger" onClick={() => notifyOnError(remove)}>
        Delete
      </Button>
    )
  );
}
