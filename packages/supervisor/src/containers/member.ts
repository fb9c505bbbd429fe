import { rm, writeFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { dirname, join } from 'node:path';
import type { ComponentContext, ComponentOptions } from '@kubelab/component-base';
import { pathExists } from '@kubelab/component-base/path-exists';
import { giveFilesToUser, images, startImageServer } from '@kubelab/images/member';
import { ApiClient, identityOf } from '@kubelab/lab/api';
import { ContainerLab, shownMember, watchContainers } from '@kubelab/lab/docker';
import { giveToOwnerOf } from '@kubelab/lab/folder';
import { NODE_PORTS_MARKER } from '@kubelab/lab/plan';
import { isTurnTaken, SaveFolder, saveWhenReady } from '@kubelab/lab/saves';
import { type Connection, followServices } from '../cluster/follow-list.ts';
import { keepMarks } from '../cluster/nodes.ts';
import { MemberPods } from '../cluster/member-pods.ts';
import { labControl } from '../control/lab-control.ts';
import { serveControl } from '../control/serve.ts';
import { kindControlPlanes, podsOfMember } from '../core/member-pods.ts';
import { serveTunnel } from '../publisher/tunnel.ts';
import { TIMED_KINDS } from '../stopwatch/observe.ts';
import { Stopwatches } from '../stopwatch/stopwatches.ts';

const flags = {
  ...images.flags,
  'member-pods-server': {
    type: 'string',
    description: "the URL of the API server in which the lab's containers are shown as pods",
  },
  'member-pods-nodes': {
    type: 'list',
    default: [],
    description: "the nodes to which the control plane's pods are bound, with kubeadm's resource requests",
  },
  'host-routes': {
    type: 'list',
    default: [],
    description: 'the pod and Service networks that the Docker host routes through a node',
  },
  tunnel: {
    type: 'boolean',
    default: false,
    description:
      "let the host's publisher connect to the lab's network, and tell it when there are node ports",
  },
} as const;

type Context = ComponentContext<typeof flags>;

const CONTROL_PATHS = /^\/(v1\/(lab|members|saves|back)|containerLogs|stats)\b/;

/**
 * The `kubelab images` process, which is both the image server and the supervisor of a container lab.
 *
 * In such a lab, restarting the members is left to the container engine. The remaining supervisor tasks need
 * the engine's socket, and they run here because only the image server has access to it. The control service
 * shares the image server's port.
 */
export const containerSupervisor: ComponentOptions<typeof flags> = {
  ...images,
  flags,
  async start(context) {
    const lab = new ContainerLab(context.flags['images-dir']);
    const control = labControl(lab);
    const imageServer = await startImageServer(context, (request, response) =>
      CONTROL_PATHS.test(request.url ?? '')
        ? serveControl(control, identityOf(request), request, response)
        : undefined,
    );
    const server = context.flags['member-pods-server'];
    if (server === undefined) return;
    const { clock, log, flags } = context;
    const pki = dirname(flags['client-ca-file']);
    const [routes, hosts] = [flags['host-routes'], flags['member-pods-nodes']];
    const stopwatches = new Stopwatches(lab, { api: new ApiClient(pki, 'members'), server, clock, log });
    context.onStop(() => stopwatches.stop());
    stopwatches.start().then(
      () => giveFilesToUser(context),
      (err: unknown) => log.warn('could not start the stopwatch', { err }),
    );
    const onFault = stopwatches.notice.bind(stopwatches);
    context.onStop(showMembers(lab, { server, pki, routes, hosts, clock, log, onFault }));
    if (flags.tunnel) {
      imageServer.on('connect', (request, socket: Socket) => void serveTunnel(request, socket));
      context.onStop(keepMarker({ api: new ApiClient(pki, 'members'), server, clock, log }, lab.images));
    }
    makeFirstSave(lab, context).catch((err: unknown) =>
      context.log.warn("could not save the lab's initial state", { err }),
    );
  },
};

export interface ShowOptions extends Pick<Context, 'clock' | 'log'> {
  readonly server: string;
  readonly pki: string;
  readonly routes: readonly string[];
  readonly hosts?: readonly string[];
  /** Called when a running container has exited or was paused, unless a save or a reset is running. */
  readonly onFault?: (member: string, what: string, happenedMs: number) => void;
}

/**
 * Shows the lab's components as pods, and applies the nodes' labels and taints. Returns a function that stops
 * this.
 */
export function showMembers(
  lab: ContainerLab,
  { server, pki, routes, hosts, clock, log, onFault }: ShowOptions,
): () => Promise<void> {
  const watch = watchContainers(lab, routes, clock, log, async ({ member, kind, state }, happenedMs) => {
    if (!TIMED_KINDS.includes(kind) || (await isTurnTaken(new SaveFolder(lab.images).path))) return;
    onFault?.(member, state === 'paused' ? 'paused' : 'went down', happenedMs);
  });
  const read = async () => {
    const members = (await watch.read()).toSorted((a, b) => (a.member < b.member ? -1 : 1));
    const hasKindObjects = members.some(({ command }) => command.includes('--pod-bound-helpers=true'));
    const kindNodes = hasKindObjects ? kindControlPlanes(members.map(shownMember)) : undefined;
    return {
      server,
      wanted: members.flatMap((each) =>
        podsOfMember(shownMember(each), () => each.command, kindNodes, hosts),
      ),
      processes: members.map(({ member, state, pid, restarts, exitCode }) => ({
        name: member,
        state: state === 'restarting' ? ('waiting' as const) : state,
        pid,
        restarts,
        lastEnd: `exit ${exitCode}`,
      })),
    };
  };
  const pods = new MemberPods({ clock, log, pki, read });
  pods.start();
  const stopMarks = keepMarks({ api: new ApiClient(pki, 'members'), server, clock, log }, () =>
    lab.nodeMarks(),
  );
  return () => {
    stopMarks();
    pods.stop();
    return watch.stop();
  };
}

/**
 * Keeps a file in the images folder while any Service has a node port. The host starts the publisher when it
 * appears.
 */
function keepMarker(connection: Connection, folder: string): () => void {
  const file = join(folder, NODE_PORTS_MARKER);
  return followServices(connection, async (services) => {
    if (!services.some(({ spec }) => spec.ports?.some(({ nodePort }) => nodePort)))
      return rm(file, { force: true });
    if (pathExists(file)) return;
    await writeFile(file, '');
    await giveToOwnerOf(folder, file);
  });
}

async function makeFirstSave(lab: ContainerLab, context: Context): Promise<void> {
  if (!new SaveFolder(lab.images).isFirstDue) return;
  if (!(await lab.isSetUpByCommand())) await saveWhenReady(await lab.site(), context.signal);
  await giveFilesToUser(context);
}
