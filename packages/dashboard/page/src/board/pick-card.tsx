import { isNodeReady } from '@kubelab/api/conditions';
import { imageWaitOf } from '@kubelab/inspect/image-wait';
import { podStateText } from '../../../src/core/pod-state.ts';
import { counted } from '../../../src/core/summary.ts';
import { useCan } from '../api/use-can.ts';
import { CardHead } from '../shell/card-head.tsx';
import { Menu } from '../shell/menu.tsx';
import { link } from '../shell/route.ts';
import { Cells } from './cells.tsx';
import { nodeActions, type NodeProps } from './node-box.tsx';
import type { NodeObject, PodObject } from './types.ts';

interface Closable {
  readonly onClose: () => void;
}

/** Details of the pod that was clicked on the board, and links to its pages. */
export function PodCard({ pod, node, onClose }: { pod: PodObject; node: NodeObject | undefined } & Closable) {
  const imageWait = imageWaitOf(pod, node);
  const { name, namespace = '' } = pod.metadata;
  const mayReadLogs = useCan({ verb: 'get', resource: 'pods', subresource: 'log', namespace, name });
  const mayExec = useCan({ verb: 'create', resource: 'pods', subresource: 'exec', namespace, name });
  const to = (tab?: string) => link(['objects', '-', 'v1', 'pods', namespace, name], { tab });
  return (
    <section class="pick card" aria-label={`Pod ${name}`}>
      <CardHead title={name} onClose={onClose} />
      <p>
        {podStateText(pod)} · {namespace}
        {pod.spec?.nodeName === undefined ? '' : ` · ${pod.spec.nodeName}`}
      </p>
      {imageWait !== undefined && <p class="image-wait">Waiting for an image: {imageWait}</p>}
      <div class="links">
        <a class="button" href={to()}>
          Details
        </a>
        {mayReadLogs && (
          <a class="button" href={to('logs')}>
            Logs
          </a>
        )}
        {mayExec && (
          <a class="button" href={to('terminal')}>
            Terminal
          </a>
        )}
        <a class="button" href={to('why')}>
          Scheduling
        </a>
      </div>
    </section>
  );
}

/**
 * Shows the details of one node. The card always lists the node's pods by name, even if the board is too
 * crowded to show pod names.
 */
export function NodeCard(props: NodeProps & Closable) {
  const { node, pods, arePodsKnown, lit, onPick, onClose } = props;
  const { name } = node.metadata;
  return (
    <section class="pick card" aria-label={`Node ${name}`}>
      <CardHead title={name} onClose={onClose} />
      <p>
        {isNodeReady(node) ? 'Ready' : 'NotReady'}
        {node.spec?.unschedulable === true && ',SchedulingDisabled'}
        {arePodsKnown && ` · ${counted(pods.length, 'pod')}`}
      </p>
      <div class="links">
        <a class="button" href={link(['objects', '-', 'v1', 'nodes', '-', name])}>
          Details
        </a>
        <Menu label={`Actions for ${name}`} className="button" items={nodeActions(props)}>
          Actions
        </Menu>
      </div>
      {arePodsKnown && (
        <div class={`pick-pods is-names${lit === undefined ? '' : ' is-lighting'}`}>
          <Cells key={name} pods={pods} node={node} hasNames lit={lit} onPick={onPick} />
        </div>
      )}
    </section>
  );
}
